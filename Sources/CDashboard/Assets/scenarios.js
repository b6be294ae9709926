// Scenarios: a text with its errors, a timeline of its faults, and its run.
import { capital, download, fill, h, number, remember, svg } from './dom.js'
import { follow, showRun } from './report.js'
import { call, settings } from './rpc.js'
import { figure, problems, table, ticks } from './widgets.js'

const examples = {
  'Crash and partition': `# The leader crashes, then the network splits.
replicas 4
blocks 60
latency uniform:10ms..50ms

1s..3s crash 0
4s..6s partition 0,1 | 2,3
7s..9s pause 2
`,
  'Byzantine leader': `# The first leader signs two blocks for one sequence number.
replicas 7
blocks 30

adversary equivocating-leader on 0
1s..2s crash 5
`,
  'Fork to shrink': `# Two of four replicas are Byzantine: one more than is tolerated.
replicas 4
blocks 10
loss 0.01

adversary equivocating-leader on 0,1
2s..3s pause 3
3s..4s crash 2
`,
}

/** A lane for each replica, with a bar for each fault. Faults that overlap get rows of their own. */
function timeline({ replicas, spans }) {
  const kinds = [...new Set(spans.map(span => span.kind))]
  const times = ticks(0, Math.max(1000, ...spans.map(span => (span.untilMillis ?? span.fromMillis + 500) * 1.05)) / 1000, 6)
  const [left, right, row] = [34, 506, 24]
  const x = millis => left + (right - left) * Math.min(1, (millis ?? Infinity) / 1000 / times.at(-1))
  const marks = []
  let top = 4
  for (let replica = 0; replica < Math.min(replicas, 24); replica++) {
    const ends = []
    for (const span of spans.filter(span => span.replicas.includes(replica)).sort((a, b) => a.fromMillis - b.fromMillis)) {
      const [from, width] = [x(span.fromMillis), Math.max(3, x(span.untilMillis) - x(span.fromMillis))]
      const level = [...ends, 0].findIndex(end => end <= from)
      const [y, colour] = [top + level * row + 4, `s${kinds.indexOf(span.kind) % 7}`]
      ends[level] = from + width
      marks.push(svg('g', {}, svg('title', {}, span.text),
        svg('rect', { x: from, y, width, height: row - 3, rx: 3, class: `area ${colour}` }),
        svg('rect', { x: from, y, width: 3, height: row - 3, class: `fill ${colour}` }),
        width > 7 * span.kind.length + 8 && svg('text', { x: from + 7, y: y + 14, class: 'inside' }, span.kind)))
    }
    marks.push(svg('text', { x: left - 8, y: top + 19, 'text-anchor': 'end' }, `r${replica}`))
    top += Math.max(1, ends.length) * row + 5
    marks.push(svg('line', { x1: left, x2: right, y1: top, y2: top, class: 'grid' }))
  }
  const axis = times.map(time => [
    svg('line', { x1: x(time * 1000), x2: x(time * 1000), y1: 4, y2: top, class: 'grid' }),
    svg('text', { x: x(time * 1000), y: top + 17, 'text-anchor': 'middle' }, `${number(time)} s`)])
  return figure(`Timeline of faults${replicas > 24 ? ', for the first 24 replicas' : ''}`, kinds, [524, top + 24], axis, marks)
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
  const [lines, drawing, result, problem] = [h('div.lines', { 'aria-hidden': true }), h('div'), h('div'), problems()]
  const [mistake, note] = [h('p.notice.bad', { id: 'mistake', role: 'status' }), h('div.row', { role: 'status' })]
  const text = h('textarea', { 'aria-label': 'Scenario', 'aria-describedby': 'mistake', spellcheck: 'false', wrap: 'off' })
  const [runButton, shrinkButton] = [h('button.primary', { onclick: run }, 'Run'), h('button', { onclick: shrink }, 'Shrink')]
  let [timer, wrongLine] = []

  const numberLines = () => fill(lines, text.value.split('\n').map((_, index) => h(index + 1 == wrongLine ? 'div.bad' : 'div', {}, index + 1)))

  const check = () => problem.guard(async () => {
    const asked = text.value
    const answer = await call('lab_checkScenario', [asked])
    if (asked != text.value || !root.isConnected) return
    const { error } = answer
    remember('scenarios', { text: sessionStorage.scenario = asked })
    wrongLine = error?.line
    mistake.textContent = error ? `Line ${error.line}, column ${error.column}: ${error.problem}; ${error.remedy}` : ''
    text.ariaInvalid = runButton.disabled = shrinkButton.disabled = !!error
    numberLines()
    text.onscroll()
    if (!error) fill(drawing, timeline(answer))
  })

  function setText(value) {
    text.value = value
    fill(note)
    return check()
  }

  async function run() {
    const id = await problem.guard(() => call('lab_startRun', { model: 'scenario', text: text.value }))
    if (id) showRun(result, id)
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
    if (!answer) return
    await setText(answer.scenario)
    fill(note, h('p.notice.good.grow', {}, `Shrunk from ${answer.before} to ${answer.statements} statements in ${number(answer.runs)} runs.`),
      h('button', { onclick: () => setText(before) }, 'Undo'))
  }

  text.onscroll = () => { lines.scrollTop = text.scrollTop }
  text.onkeydown = event => { if (event.key == 'Enter' && (event.ctrlKey || event.metaKey)) runButton.click() }
  text.oninput = () => {
    numberLines()
    clearTimeout(timer)
    timer = setTimeout(check, 150)
  }
  const picker = h('input.hidden', { type: 'file', onchange: async () => picker.files[0] && setText(await picker.files[0].text()) })
  fill(root, h('div.page.stack', {},
    h('div.row', {}, h('h1.grow', {}, 'Write a scenario'),
      Object.entries(examples).map(([title, example]) => h('button.chip', { onclick: () => setText(example) }, title))),
    h('div.halves', {},
      h('div.card.stack', {}, h('div.editor', {}, lines, text), mistake,
        h('div.row', {}, runButton, shrinkButton, h('span.grow'), h('label.button', {}, picker, 'Open'),
          h('button', { onclick: () => download('run.scenario', text.value) }, 'Save')),
        note, problem),
      h('div.stack', {}, drawing, reference(language))),
    result))
  await setText(query.get('text') ?? sessionStorage.scenario ?? Object.values(examples)[0])
}
