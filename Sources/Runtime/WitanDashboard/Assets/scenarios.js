// Scenarios: the timeline of a run, which one can break at its playhead, and its text.
import { capital, download, fill, h, number, pause, remember } from './dom.js'
import { follow, scenarioOf, showRun } from './report.js'
import { call, settings } from './rpc.js'
import { field, problems, table } from './widgets.js'

const examples = {
  'Leader crashes': `# The leader crashes
blocks 40
application ledger
solver real
latency uniform:15ms..25ms

1s..3s crash 0
`,
  'Healthy': `# Four correct replicas
blocks 20
application ledger
solver real
latency uniform:15ms..25ms
`,
  'Crash and partition': `# The leader crashes, then the network splits.
replicas 4
blocks 60
application ledger
solver real
latency uniform:10ms..50ms

1s..3s crash 0
4s..6s partition 0,1 | 2,3
`,
  'Byzantine leader': `# The first leader signs two blocks for one sequence number.
replicas 4
blocks 30
application ledger
solver real

adversary equivocating-leader on 0
`,
  'Consortium': `# Seven organisations, far apart. One member is down, and another one lies.
# Three organisations make small calls through their members, and two outside clients expensive ones.
replicas 7
blocks 60
clients 14
gateways 4,4,4
through 3,4,5
operations 100
unit-times 150us
solver simulated
solver-time lognormal:50ms,2.5
latency uniform:40ms..150ms
loss 0.01

0s.. crash 2
adversary censoring-leader on 0
`,
  'Fork to shrink': `# Two of four replicas are Byzantine: one more than is tolerated.
replicas 4
blocks 10
application ledger
solver real
loss 0.01

adversary equivocating-leader on 0,1
2s..3s pause 3
3s..4s crash 2
`,
}

/** Raw delimiters that the text doesn't contain keep it from ending the literal. */
function swiftTest(text) {
  let fence = '#'
  while (text.includes(`"${fence}`) || text.includes(`\\${fence}`)) fence += '#'
  const lines = text.trim().replace(/^/gm, '    ')
  return `import Testing\nimport WitanLedgerSimulation\nimport WitanSimulation\n\n@Test func scenario() throws {
  let text = ${fence}"""\n${lines}\n    """${fence}\n  #expect(try Trial(of: Scenario(parsing: text)).violations == [])\n}\n`
}

/** A scenario with further lines, and with enough blocks after `height` for an effect, unless its clients have stopped by then. */
function extended(text, lines, height) {
  const pattern = /^\s*?blocks +(\d+)/m
  const old = +(text.match(pattern)?.[1] ?? 20)
  const blocks = `blocks ${height < old ? Math.max(old, height + 15) : old}`
  return [...pattern.test(text) ? [text.replace(pattern, blocks).trimEnd()] : [text.trimEnd(), blocks], ...lines.filter(line => !text.split('\n').includes(line)), ''].join('\n')
}

function reference({ faults, models }) {
  const code = text => ({ text, mono: true })
  const statements = [
    ...faults.map(fault => [code(`TIME ${fault.name} ${fault.example}`), capital(fault.help)]),
    ...models.find(model => model.name == 'simulate').settings.flatMap(({ name, group, form, help, choices }) =>
      name == 'adversary' ? choices.map(choice => [code(`adversary ${choice} on 0`), 'A Byzantine replica'])
        : group == 'Faults' ? [] : [[code(`${name} ${form}`), capital(help)]])]
  return h('details.card', {}, h('summary', {}, 'The scenario language'),
    h('p.soft', {}, 'One statement per line; # starts a comment. TIME is an instant like 3s, or a span like 1s..3s or 1s.. without an end.'),
    table('Statements', ['statement', 'meaning'], statements))
}

export default async function (root, query) {
  const language = await settings()
  const [lines, result, problem] = [h('div.lines', { 'aria-hidden': true }), h('div'), problems()]
  const [mistake, note] = [h('p.notice.bad', { id: 'mistake', role: 'status' }), h('div.row', { role: 'status' })]
  const text = h('textarea', { 'aria-label': 'Scenario', 'aria-describedby': 'mistake', spellcheck: 'false', wrap: 'off' })
  const [runButton, shrinkButton] = [h('button.primary', { onclick: () => run() }, 'Run'), h('button', { onclick: shrink }, 'Shrink')]
  const adversaries = language.models[0].settings.find(setting => setting.name == 'adversary').choices.filter(name => name != 'twins')
  const behaviour = h('select', {}, adversaries.map(name => h('option', { selected: name == 'equivocating-leader' }, name)))
  const span = h('select', {}, [500, 2000, 10_000, ''].map(value => h('option', { value, selected: value == 2000 }, value ? `${value / 1000} s` : 'until the end')))
  const stale = h('p.notice', { hidden: true }, 'The timeline is that of an earlier text. Press Run.')
  let [timer, wrongLine, shown, latest] = []

  const numberLines = () => fill(lines, text.value.split('\n').map((_, index) => h(index + 1 == wrongLine ? 'div.bad' : 'div', {}, index + 1)))

  const check = () => problem.guard(async () => {
    const asked = text.value
    const answer = await call('lab_checkScenario', [asked])
    if (asked != text.value || !root.isConnected) return
    const { error } = answer
    stale.hidden = shown == null || asked == shown
    wrongLine = error?.line
    mistake.textContent = error ? `Line ${error.line}, column ${error.column}: ${error.problem}; ${error.remedy}` : ''
    text.ariaInvalid = runButton.disabled = shrinkButton.disabled = !!error
    numberLines()
    text.onscroll()
    return !error
  })

  async function setText(value, moment) {
    text.value = value
    fill(note)
    if (await check()) await run(moment)
  }

  /** `moment` has the timeline's parameters for the address. */
  async function run(moment = {}) {
    const [asked, focus] = [text.value, document.activeElement]
    if (latest) await call('lab_cancelRun', [latest]).catch(() => {})
    const id = latest = await problem.guard(() => call('lab_startRun', { model: 'scenario', text: asked }))
    if (!id) return
    // The old timeline stays for a moment, so that a short run replaces it without a flicker.
    const placeholder = root.appendChild(h('span'))
    await Promise.race([follow(id, placeholder, () => {}), pause(1000)])
    placeholder.remove()
    if (id != latest || !root.isConnected) return
    remember('scenarios', { ...moment, text: shown = sessionStorage.scenario = asked })
    stale.hidden = shown == text.value
    result.style.minHeight = `${result.offsetHeight}px`
    await showRun(result, id, { breakers, editor })
    result.style.minHeight = ''
    const again = focus.isConnected ? focus : [...result.querySelectorAll('td > *')].find(control => control.ariaLabel == focus.ariaLabel)
    if (document.activeElement == document.body) again?.focus({ preventScroll: true })
  }

  async function replace(value, news, moment) {
    const before = text.value
    await setText(value, moment)
    fill(note, h('p.notice.grow', {}, news), h('button', { onclick: () => setText(before, moment) }, 'Undo'))
  }

  /** The controls that break a replica at the playhead. Runs are deterministic, so the past stays as it was. */
  function breakers({ id, name }, history, playhead) {
    const add = linesFor => {
      const [at, millis] = [Math.round(playhead()), Math.floor(playhead() / 1000) + 1]
      const lines = linesFor(`${millis}ms..${span.value && `${millis + +span.value}ms`}`, `${millis}ms`)
      const height = Math.max(...[...history.lanes.values()].map(lane => history.stateOf(lane, at).block?.block ?? 0))
      replace(extended(text.value, lines, height), `Added: ${lines.join('; ')}`, { at })
    }
    const others = [...history.lanes.values()].filter(lane => lane.id != id && lane.name == `r${lane.id}`)
    const cut = h('select', { 'aria-label': `Cut a link of ${name}`, onchange: () => add(when => [`${when} cut ${id} -> ${cut.value}`, `${when} cut ${cut.value} -> ${id}`]) },
      h('option', { hidden: true }, 'Cut link'), others.map(lane => h('option', { value: lane.id }, `to ${lane.name}`)), h('option', { value: others.map(lane => lane.id) }, 'to all'))
    // In a closed list, an arrow key would choose at once.
    cut.onkeydown = event => {
      if (!event.key.startsWith('Arrow')) return
      event.preventDefault()
      cut.showPicker?.()
    }
    return name == `r${id}` && [
      h('button', { 'aria-label': `Crash ${name}`, onclick: () => add(when => [`${when} crash ${id}`]) }, 'Crash'), cut,
      h('button', { 'aria-label': `Make ${name} Byzantine`, onclick: () => add((_, from) => [`adversary ${behaviour.value} on ${id} corrupted at ${from}`]) }, 'Byzantine')]
  }

  async function copy() {
    const code = swiftTest(text.value)
    const isCopied = await navigator.clipboard?.writeText(code).then(() => true, () => false)
    fill(note, h('p.soft', {}, isCopied ? 'Copied:' : 'Copy this:'), h('pre.grow', {}, code))
  }

  async function shrink() {
    const before = text.value
    const answer = await problem.guard(async () => {
      const id = await call('lab_startRun', { model: 'shrink', text: before })
      fill(note, h('progress', { 'aria-label': 'Shrinking' }), 'Shrinking', h('button', { onclick: () => call('lab_cancelRun', [id]) }, 'Cancel'))
      const answer = await follow(id, root, () => {}).finally(() => fill(note))
      await call('lab_deleteRun', [id])
      if (answer?.run.problem) throw new Error(answer.run.problem)
      return answer?.result
    })
    if (answer) await replace(answer.scenario, `Shrunk from ${answer.before} to ${answer.statements} statements in ${number(answer.runs)} runs.`)
  }

  text.onscroll = () => { lines.scrollTop = text.scrollTop }
  text.onkeydown = event => { if (event.key == 'Enter' && (event.ctrlKey || event.metaKey)) runButton.click() }
  text.oninput = () => {
    numberLines()
    clearTimeout(timer)
    timer = setTimeout(check, 150)
  }
  const picker = h('input.hidden', { type: 'file', onchange: async () => picker.files[0] && setText(await picker.files[0].text()) })
  const editor = h('div.halves', {},
    h('div.card.stack', {}, h('div.editor', {}, lines, text), mistake, stale,
      h('div.row', {}, runButton, shrinkButton, h('span.grow'), h('label.button', {}, picker, 'Open'),
        h('button', { onclick: () => download('run.scenario', text.value) }, 'Save'), h('button', { onclick: copy }, 'Copy as a Swift test')),
      note, problem),
    h('div.stack', {}, h('div.card.row.fields', {}, field('New crashes and cuts last', span), field('New Byzantine replicas play', behaviour)), reference(language)))
  fill(root, h('div.page.stack', {},
    h('div.row', {}, Object.entries(examples).map(([title, example]) => h('button.chip', { onclick: () => setText(example) }, title))), fill(result, editor)))
  if (!query.has('run')) return setText(query.get('text') ?? sessionStorage.scenario ?? examples['Leader crashes'], Object.fromEntries(query))
  // The scenario that witan dashboard was given.
  shown = text.value = scenarioOf((await showRun(result, +query.get('run'), { breakers, editor }))?.report) ?? ''
  if (root.isConnected) remember('scenarios', { text: shown })
  await check()
}
