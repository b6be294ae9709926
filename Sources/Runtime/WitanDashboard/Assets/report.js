// A run with its progress, its verdict and its report.
import { animate } from './charts.js'
import { fill, h, pause } from './dom.js'
import { call, settings } from './rpc.js'
import { timeline } from './timeline.js'
import { badge, field, lineChart, problems, question, table, tabs, tiles } from './widgets.js'

/** The only markup that the page takes from its service. It draws it as for witan report, with all texts escaped. */
function chart(markup) {
  const holder = h('div')
  holder.innerHTML = markup
  animate(holder)
  for (const plot of holder.querySelectorAll('.wide .plot')) plot.tabIndex = 0
  return holder.firstElementChild
}

function elements(blocks, heading, breakers) {
  const result = []
  for (const block of blocks) {
    if (block.chart) {
      if (!result.at(-1)?.matches('.charts')) result.push(h('div.charts'))
      result.at(-1).append(chart(block.chart))
    } else if (block.figures) result.push(tiles(block.figures))
    else if (block.timeline) result.push(timeline({ tools: breakers }).show(block.timeline))
    else if (block.warning) result.push(h('p.notice.bad', {}, block.warning))
    else if (block.rows) result.push(table(heading, block.columns, block.rows))
    else result.push(block.code ? h('pre', {}, block.code) : h(block.text.startsWith('Safe and live') ? 'p.notice.good' : 'p.soft', {}, block.text))
  }
  return result
}

/** The blocks of a report by their headings. The first part has none. */
function parts(blocks = []) {
  const result = [{ title: 'Summary', blocks: [] }]
  for (const block of blocks) {
    if (block.heading) result.push({ title: block.heading, blocks: [] })
    else result.at(-1).blocks.push(block)
  }
  return result
}

/** The slashing models with their controls. The service applies them to the run's events again. */
function slashing(run, models) {
  const node = h('input', { type: 'number', min: 0, value: 0 })
  const inputs = models.filter(model => model.number).map(({ name, number: { unit, usual, least, most } }) =>
    field(`${name}: ${unit}`, h('input', { type: 'number', name, min: least, max: most, value: usual })))
  return question([field('Trusted validator', node), ...inputs], async () =>
    elements(await call('lab_getSlashing', [run.id, +node.value, Object.fromEntries(inputs.map(({ control }) => [control.name, +control.value]))]), 'Slashing'))
}

/** The course of a run of Fernet's economy. */
function economy(history) {
  const line = (name, value) => ({ name, points: history.map(step => [step.end, value(step)]) })
  return h('div.charts.live', {},
    lineChart('Blocks', 'L1 blocks', [line('proved blocks', step => step.height)]),
    lineChart('Tokens', 'L1 blocks', ['issued', 'burnt', 'staked'].map(name => line(name, step => step.supply[name]))),
    lineChart('Gas price', 'L1 blocks', [line('gwei', step => step.gasPrice)]))
}

export const runName = run => `Run ${run.id}: ${run.title}`
export const tones = { failed: 'bad' }

/** Calls `show` with each state of a run, until it ends or `element` leaves the page. Returns the last one. */
export async function follow(id, element, show) {
  for (;;) {
    const began = performance.now()
    const answer = await call('lab_getRun', [id])
    if (!element.isConnected) return null
    show(answer)
    if (answer.run.state != 'running') return answer
    await pause(40 + 2 * (performance.now() - began))
  }
}

/**
 * Shows a run in `place`, and returns it when it has ended. `tools` returns further tabs for it, `breakers` are those of
 * its timeline, and `editor` follows that.
 */
export async function showRun(place, id, { tools, breakers, editor } = {}) {
  const [title, status, summary] = [h('h1', {}, `Run ${id}`), h('span', { role: 'status' }), h('p.soft')]
  const [progress, lead, sections, problem] = [h('progress', { 'aria-label': 'Progress' }), h('div.stack'), tabs('Report'), problems()]
  const cancel = h('button', { onclick: () => problem.guard(() => call('lab_cancelRun', [id])) }, 'Cancel')
  const link = h('a.button', { href: `#/explore?run=${id}`, hidden: true }, 'Explore this run')
  const edit = h('a.button', { hidden: true }, 'Break this run')
  const view = h('section.stack', {},
    h('div', {}, h('div.row', {}, title, status, h('span.grow'), progress, cancel, edit, link), summary), problem, lead, editor, sections)
  fill(place, view)
  const models = (await settings()).slashing
  return problem.guard(() => follow(id, view, ({ run, result, report }) => {
    const isRunning = run.state == 'running'
    const [first, ...rest] = parts(report?.blocks)
    const text = scenarioOf(report)
    title.textContent = runName(run)
    fill(summary, report?.summary, run.command && !editor && [' Made by ', h('code', {}, run.command)])
    if (status.textContent != run.state) fill(status, badge(run.state, tones[run.state]))
    if (run.progress != null) progress.value = run.progress
    progress.hidden = cancel.hidden = !isRunning
    link.hidden = isRunning || !run.endMillis || !!tools
    Object.assign(edit, { hidden: text == null || !!editor, href: `#/scenarios?${new URLSearchParams({ text })}` })
    fill(lead, run.problem && h('p.notice.bad', {}, run.problem), result?.history && economy(result.history), elements(first.blocks, first.title, breakers))
    const content = part => part.title == 'Slashing' && !isRunning ? slashing(run, models) : elements(part.blocks, part.title)
    sections.update([
      ...rest.map(part => ({ title: part.title, content: () => content(part) })),
      ...text != null && !editor ? [{ title: 'Scenario', content: () => h('pre', {}, text || '# All settings have their defaults.') }] : [],
      ...tools && run.endMillis && !isRunning ? tools(run) : []])
  }))
}

export const scenarioOf = report => report?.blocks.find(block => block.timeline)?.timeline.scenario
