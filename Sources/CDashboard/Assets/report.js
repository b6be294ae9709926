// A run with its progress, its verdict and its report.
import { animate } from './charts.js'
import { capital, fill, h, pause } from './dom.js'
import { call } from './rpc.js'
import { badge, problems, table, tabs, tiles } from './widgets.js'

/** The only markup that the page takes from its service. It draws it as for witan report, with all texts escaped. */
export function chart(markup) {
  const holder = h('div')
  holder.innerHTML = markup
  animate(holder)
  for (const plot of holder.querySelectorAll('.wide .plot')) plot.tabIndex = 0
  return holder.firstElementChild
}

function elements(blocks, heading) {
  const result = []
  for (const block of blocks) {
    if (block.chart) {
      if (!result.at(-1)?.matches('.charts')) result.push(h('div.charts'))
      result.at(-1).append(chart(block.chart))
    } else if (block.figures) result.push(tiles(block.figures))
    else if (block.alarm) result.push(h('p.notice.bad', {}, block.alarm))
    else if (block.rows) result.push(table(heading, block.columns, block.rows))
    else result.push(block.code ? h('pre', {}, block.code) : h('p.soft', {}, block.text))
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

/** The checkers' result for a run of a PBFT cluster. */
function verdict(result) {
  if (result?.safe == null) return null
  if (result.safe && result.live) return h('p.notice.good', {}, 'Safe and live: no checker found a violation.')
  const details = [...Map.groupBy(result.violations, violation => violation.kind)].map(([kind, [first, ...others]]) =>
    `\n${capital(kind)}: ${first.detail}${others.length ? ` (and ${others.length} more)` : ''}`)
  return h('p.notice.bad', {}, h('strong', {}, result.safe ? 'Liveness was violated.' : 'Safety was violated.'), details)
}

export const runName = run => `Run ${run.id}: ${run.title}`
export const tones = { done: 'good', failed: 'bad' }

/** Calls `show` with each state of a run, until it ends or `element` leaves the page. Returns the last one. */
export async function follow(id, element, show) {
  for (;;) {
    const began = performance.now()
    const answer = await call('lab_getRun', [id])
    if (!element.isConnected) return null
    show(answer)
    if (answer.run.state != 'running') return answer
    await pause(150 + 2 * (performance.now() - began))
  }
}

/** Shows a run in `place` until it has ended. `tools` returns further tabs for a run that has. */
export function showRun(place, id, tools) {
  const [title, status, summary] = [h('h1', {}, `Run ${id}`), h('span', { role: 'status' }), h('p.soft')]
  const [progress, lead, sections, problem] = [h('progress', { 'aria-label': 'Progress' }), h('div.stack'), tabs('Report'), problems()]
  const cancel = h('button', { onclick: () => problem.guard(() => call('lab_cancelRun', [id])) }, 'Cancel')
  const link = h('a.button', { href: `#/explore?run=${id}`, hidden: true }, 'Explore this run')
  const command = h('details.card', { hidden: true })
  const view = h('section.stack', {},
    h('div', {}, h('div.row', {}, title, status, h('span.grow'), progress, cancel, link), summary), problem, lead, sections, command)
  fill(place, view)
  return problem.guard(() => follow(id, view, ({ run, result, report }) => {
    const isRunning = run.state == 'running'
    const [first, ...rest] = parts(report?.blocks)
    title.textContent = runName(run)
    summary.textContent = report?.summary ?? ''
    if (status.textContent != run.state) fill(status, badge(run.state, tones[run.state]))
    if (run.progress != null) progress.value = run.progress
    progress.hidden = cancel.hidden = !isRunning
    link.hidden = isRunning || !report || !!tools
    fill(lead, run.problem && h('p.notice.bad', {}, run.problem), verdict(result), elements(first.blocks, first.title))
    sections.update([
      ...rest.map(part => ({ title: part.title, content: () => elements(part.blocks, part.title) })),
      ...tools && report && !isRunning ? tools(run) : []])
    command.hidden = !run.command
    if (!command.firstChild) fill(command, h('summary', {}, 'The same run in a terminal'), h('pre', {}, run.command))
  }))
}
