// Simulate: a form that the service's settings generate, the run, and a comparison of runs.
import { capital, fill, h, remember } from './dom.js'
import { runName, showRun, tones } from './report.js'
import { call, calls, settings } from './rpc.js'
import { badge, empty, lineChart, problems, state, table } from './widgets.js'

/** These shares add up to one. */
const shares = ['honest', 'lazy', 'byzantine']

/** The size of a value, to place it on a slider: 50 for normal:50ms,20ms. */
function magnitude(text) {
  const [, digits, unit] = text.match(/([\d.]+)([a-zA-Z]*)/) ?? []
  return (+digits || 0) * ({ us: 1e-3, s: 1e3, m: 6e4, KiB: 2 ** 10, MiB: 2 ** 20 }[unit] ?? 1)
}

function slider(label, stops, change) {
  const input = h('input', { type: 'range', min: 0, max: stops.length - 1, 'aria-label': label, oninput: () => change(stops[input.value]) })
  input.show = text => {
    const distances = stops.map(stop => Math.abs(magnitude(stop) - magnitude(text)))
    input.value = distances.indexOf(Math.min(...distances))
    input.ariaValueText = text || 'not set'
  }
  return input
}

/** Splits a list at the commas that don't belong to a distribution like normal:1s,2s. */
const entries = text => text.split(text.includes(':') ? /,(?=[a-z])/ : ',')

/** Moves the first number of a distribution, and scales the others with it. */
function moved(text, stop) {
  if (!text.includes(':')) return stop
  if (!magnitude(text) || !magnitude(stop)) return `fixed:${stop}`
  const factor = magnitude(stop) / magnitude(text)
  return text.replace(/[\d.]+(us|ms|s|m)\b/g, time => `${Math.max(1, Math.round(magnitude(time) * factor))}ms`)
}

/** The inputs of a setting. `show` sets them to a value. */
function control(setting, value, change) {
  const { name, choices, stops, form } = setting
  const label = name == 'faulty' ? 'Byzantine replicas' : capital(name.replaceAll('-', ' ').replace(/\b(l1|p2p|tps|nat|gst)\b/, word => word.toUpperCase()))
  const common = { id: `setting-${name}`, 'aria-describedby': `help-${name}` }
  let input
  if (String(choices) == 'on,off') {
    input = h('input', { ...common, type: 'checkbox', role: 'switch', onchange: () => change(input.checked ? 'on' : 'off') })
  } else if (choices.length) {
    const options = new Set([setting.default, ...choices, value()])
    input = h('select', { ...common, onchange: () => change(input.value) }, [...options].map(word => h('option', { value: word }, word || 'none')))
  } else {
    input = h('input', { ...common, type: 'text', placeholder: setting.default || 'none', spellcheck: 'false', oninput: () => change(input.value.trim(), input) })
  }
  const kinds = !stops.length ? [] : form == 'H,L,B' ? ['honest', 'lazy', 'Byzantine'] : ['']
  const entry = index => kinds.length > 1 ? entries(value())[index] ?? entries(value())[0] : value()
  const sliders = kinds.map((kind, index) => slider(`${label} slider ${kind}`.trim(), stops, stop =>
    change(kinds.map((_, other) => other == index ? moved(entry(other), stop) : entry(other)).join(','))))
  const isLong = !choices.length && (setting.default.length > 9 || !stops.length && name != 'seed')
  const element = h(isLong ? 'div.setting.long' : 'div.setting', {},
    h('label', { for: common.id }, label), input,
    sliders.map((slider, index) => kinds[index] ? h('div.kind', {}, kinds[index], slider) : slider),
    h('small', { id: common['aria-describedby'] }, capital(setting.help)))
  element.show = edited => {
    if (input.type == 'checkbox') input.checked = value() == 'on'
    else if (input != edited) input.value = value()
    sliders.forEach((slider, index) => slider.show(entry(index)))
    element.classList.toggle('changed', value() != setting.default)
    input.ariaInvalid = null
  }
  return element
}

/** The settings of a model. `values` has those that differ from their defaults. */
function form(models, model, values, start) {
  const usual = Object.fromEntries(model.settings.map(setting => [setting.name, setting.default]))
  const value = name => values[name] ?? usual[name]
  const set = (name, text) => { text == usual[name] || text == '' ? delete values[name] : values[name] = text }

  function change(name, text, edited) {
    set(name, text)
    if (shares.includes(name) && text >= 0 && text <= 1) {
      const [filler, kept] = shares.filter(other => other != name)
      set(kept, String(+Math.min(value(kept), 1 - value(name)).toFixed(6)))
      set(filler, String(+Math.max(0, 1 - value(name) - value(kept)).toFixed(6)))
    }
    show(edited)
  }

  const controls = model.settings.map(setting => control(setting, () => value(setting.name), (text, edited) => change(setting.name, text, edited)))
  const groups = [...Map.groupBy(controls, (_, index) => model.settings[index].group)].map(([title, members], index) => {
    const count = h('span')
    return { members, count, element: h('details', { open: index == 0 && innerWidth > 900 }, h('summary', {}, title, count), members) }
  })
  const presets = model.presets.map(preset => h('button.chip', { type: 'button', onclick: () => {
    for (const name of Object.keys(values)) delete values[name]
    Object.assign(values, preset.settings)
    show()
  } }, preset.title))

  function show(edited) {
    const text = settings => String(Object.entries(settings).sort())
    for (const element of controls) element.show(edited)
    for (const { members, count } of groups) {
      const changed = members.filter(member => member.matches('.changed')).length
      fill(count, changed > 0 && badge(`${changed} changed`))
    }
    presets.forEach((chip, index) => { chip.ariaPressed = text(model.presets[index].settings) == text(values) })
    remember('simulate', { model: model.name, ...values })
  }

  function find({ target }) {
    for (const { members, element } of groups) {
      for (const member of members) member.hidden = !member.textContent.toLowerCase().includes(target.value.toLowerCase())
      element.hidden = members.every(member => member.hidden)
      element.open = target.value != ''
    }
  }

  const problem = problems()
  async function submit(event) {
    event.preventDefault()
    const id = await problem.guard(() => call('lab_startRun', { model: model.name, settings: values }))
    if (id) return start(id)
    const culprit = document.getElementById(`setting-${problem.textContent.match(/^--([a-z0-9-]+)/)?.[1]}`)
    if (!culprit) return
    culprit.closest('details').open = culprit.ariaInvalid = true
    culprit.focus()
  }

  show()
  return h('form.settings', { onsubmit: submit, 'aria-label': 'Settings' },
    h('div.head.stack', {},
      h('div.segments', {}, models.map(other =>
        h('button', { type: 'button', 'aria-pressed': other == model, 'data-model': other.name }, other.title))),
      h('div.row', { role: 'group', 'aria-label': 'Presets' }, presets),
      h('input', { type: 'search', placeholder: `Find among ${controls.length} settings`, 'aria-label': 'Find a setting', oninput: find })),
    h('div.groups', {}, groups.map(group => group.element)),
    h('div.actions.stack', {}, problem, h('div.row', {}, h('button.primary', {}, 'Run'))))
}

/** The settings in which runs differ, their figures, and their blocks over time. */
async function comparison(ids, models) {
  const answers = await calls(...ids.map(id => ['lab_getRun', [id]]))
  const usual = (run, name) => models.find(model => model.name == run.model)?.settings.find(setting => setting.name == name)?.default
  const figures = answers.map(({ report }) => new Map(report?.blocks.flatMap(block => block.figures ?? []).map(({ meaning, value }) => [meaning, value])))
  const settings = [...new Set(answers.flatMap(({ run }) => Object.keys(run.settings)))]
    .map(name => [`--${name}`, ...answers.map(({ run }) => run.settings[name] ?? (usual(run, name) || null))])
    .filter(row => new Set(row.slice(1)).size > 1)
  const results = [...new Set(figures.flatMap(map => [...map.keys()]))].map(meaning => [capital(meaning), ...figures.map(map => map.get(meaning))])
  const lines = answers.map(({ run, heights }) => ({
    name: `run ${run.id}`,
    points: [[0, 0], ...heights, ...heights.length ? [] : [[run.endMillis, 0]]].map(([millis, block]) => [millis / 1000, block]),
  }))
  return h('div.halves.wrapping', {},
    table('Comparison', ['setting or figure', ...ids.map(id => `run ${id}`)], [...settings, ...results]),
    lineChart('Blocks over time', 'seconds since the start', lines, { width: 480 }))
}

export default async function (root, query) {
  const { models } = await settings()
  const [result, compared, problem] = [h('div'), h('div.stack'), problems()]
  const list = table('Runs', ['compare', 'name', 'settings', 'state', 'actions'], [], { tools: false })
  const chosen = new Set()
  const compare = () => problem.guard(async () => fill(compared, chosen.size > 1 && await comparison([...chosen].sort((a, b) => a - b), models)))

  async function listRuns() {
    const runs = (await call('lab_getRuns')).filter(run => run.model != 'shrink').reverse()
    for (const id of chosen) if (!runs.some(run => run.id == id)) chosen.delete(id)
    list.hidden = !runs.length
    list.update(runs.map(run => [
      { element: h('input', { type: 'checkbox', 'aria-label': `Compare run ${run.id}`, checked: chosen.has(run.id), onchange: ({ target }) => {
        chosen[target.checked ? 'add' : 'delete'](run.id)
        compare()
      } }) },
      runName(run), { text: Object.entries(run.settings).map(pair => pair.join(' ')).join(', ') || (models.some(model => model.name == run.model) ? 'defaults' : '–'), mono: true },
      state(run.state, tones[run.state]),
      { element: h('span.row', {},
        h('button', { 'aria-label': `Show run ${run.id}`, onclick: () => start(run.id) }, 'Show'),
        h('button', { 'aria-label': `Delete run ${run.id}`, onclick: () => problem.guard(() => call('lab_deleteRun', [run.id]).then(listRuns).then(compare)) }, 'Delete')) }]))
    return runs
  }

  async function start(id) {
    // The span and the playhead of another run mean nothing in this one.
    history.replaceState(null, '', location.hash.split('&from=')[0])
    const shown = showRun(result, id)
    if (result.getBoundingClientRect().top < 0 || innerWidth <= 900) result.parentNode.scrollIntoView()
    await shown
    if (root.isConnected) problem.guard(listRuns)
  }

  const layout = h('div.split', {}, h('form'), h('div.page.stack', {}, result, problem, list, compared))
  function choose(name, given) {
    const model = models.find(model => model.name == name) ?? models[0]
    const own = given?.filter(([name]) => model.settings.some(setting => setting.name == name))
    const values = own ? Object.fromEntries(own) : { ...model.presets[0].settings }
    const element = form(models, model, values, start)
    element.querySelector('.segments').onclick = ({ target }) => target.dataset.model && choose(target.dataset.model).querySelector('[aria-pressed=true]').focus()
    layout.firstChild.replaceWith(element)
    return element
  }

  if (!root.isConnected) return
  choose(query.get('model'), [...query])
  list.hidden = true
  fill(result, empty('Simulate a network',
    'Choose a preset or change any setting, then press Run. Results appear while the simulation runs, and the same settings always give the same results.',
    "The address of this page has all settings, so you can share it. Tick two or more runs to compare them."))
  fill(root, layout)
  let id = (await listRuns()).find(run => run.model == (query.get('model') ?? models[0].name))?.id
  // A link to a moment needs the run of its own settings.
  if (query.has('at')) {
    const { model, from, to, at, pick, ...given } = Object.fromEntries(query)
    remember('simulate', query)
    id = await problem.guard(() => call('lab_startRun', { model, settings: given }))
  }
  if (id) showRun(result, id).then(() => problem.guard(listRuns))
}
