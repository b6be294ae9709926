// The timeline of a cluster with its controls: in the dashboard, in Watch and in reports.
import { duration, fill, h } from './dom.js'
import { blockColour, clock, Drawing } from './timeline-canvas.js'
import { after, History, isArrival, namesBlock, shortDigest } from './timeline-model.js'

/** The heading of a selected item's related rows, and these rows. */
function related(history, item) {
  const decisions = () => history.rows.filter(row => row.kind == 'DECIDED' && row.block == item.block)
  if (item.kind == 'WAIT') return ['Causes', history.causes(item.time, item.until), 'No fault occurs meanwhile.']
  if (item.kind == 'VIOLATION') return [item.heading ?? '', item.story.map(line => ({ ...line, kind: 'STORY' }))]
  if (item.kind == 'MESSAGE_RECEIVED') return [`What ${history.name(item.actor)} does next`, history.effects(item), 'Nothing, until its next input.']
  return item.kind == 'DECIDED' ? ['All decisions of this block', decisions()] : ['', []]
}

function contentOf(message, history) {
  const flight = message.time > message.since && `sent at ${clock(message.since, history)}, ${duration((message.time - message.since) / 1000)} under way`
  return [`view ${message.view}`, message.block && `sequence number ${message.block}`, message.value && `digest ${shortDigest(message)}`, flight].filter(Boolean).join(' · ')
}

/**
 * `show` takes the data, again and again for a live network. `tools` returns further controls for a lane.
 * The visible span, the playhead and the selection are kept in the page's address.
 */
export function timeline({ tools } = {}) {
  const view = {}
  let history, drawing, states, frame, saving, playedAt, isFollowing = true
  const button = (text, label, onclick) => h('button', { type: 'button', 'aria-label': label, title: label, onclick }, text)
  const canvas = h('canvas', { tabindex: 0, role: 'img', 'aria-label': 'Timeline' })
  const playhead = h('input', { type: 'range', step: 'any', 'aria-label': 'Playhead', oninput: () => change({ at: +playhead.value }) })
  const [now, hint, body, details] = [h('output', { 'aria-live': 'off' }), h('span'), h('tbody'), h('div.details', { role: 'region', 'aria-label': 'Selection' })]
  const play = button('Play', null, () => {
    playedAt = playedAt ? null : performance.now()
    change(view.at >= history.end ? { at: view.from } : {})
  })
  const [whole, slowest] = [button('', null, showAll), button('Longest wait', null, () => open(history.longestWait))]
  const violation = button('First violation', null, () => open(history.violations[0]))
  const element = h('section.timeline', {},
    h('div.bar', {}, play, button('‹', 'Previous event', () => step(-1)), button('›', 'Next event', () => step(1)), now,
      violation, slowest, button('+', 'Zoom in', () => zoom(.5)), button('−', 'Zoom out', () => zoom(2)), whole),
    playhead, canvas, h('p.hint', {}, hint, 'Drag to pan, and click to inspect. Then the wheel, + and − zoom, ← and → step, and Space plays.'),
    h('div.panels', {}, h('div.states', { tabindex: 0, role: 'region', 'aria-label': 'Replicas at the playhead' },
      h('table', {}, h('thead', {}, h('tr', {}, ['', 'At the playhead', 'View', 'Last block', 'Mempool', tools && 'Break it here'].map(text => text != null && h('td', {}, text)))), body)), details))

  function change(next, follows = false) {
    const { start, end } = history
    Object.assign(view, next)
    const limit = end + (end - start) * .03
    const length = Math.min(Math.max(view.to - view.from, 100), limit - start)
    view.from = Math.max(start, Math.min(view.from, limit - length))
    Object.assign(view, { to: view.from + length, at: Math.max(start, Math.min(view.at, end)) })
    isFollowing = follows
    if ('picked' in next) explain(view.picked)
    redraw()
    clearTimeout(saving)
    if (!history.isLive) saving = setTimeout(save, 150)
  }

  const address = () => new URLSearchParams(location.hash.split('?')[1])

  function save() {
    const query = address()
    for (const name of ['from', 'to', 'at']) query.set(name, Math.round(view[name]))
    query.set('pick', history.items.indexOf(view.picked))
    if (element.isConnected) window.history.replaceState(null, '', `${location.hash.split('?')[0] || '#'}?${query}`)
  }

  function redraw() {
    frame ??= requestAnimationFrame(() => {
      frame = null
      if (!history || !canvas.clientWidth) return
      if (playedAt) advance()
      drawing = new Drawing(canvas, history, view)
      Object.assign(playhead, { min: view.from, max: view.to, value: view.at, ariaValueText: now.value = clock(view.at, history) })
      play.textContent = playedAt ? 'Pause' : 'Play'
      whole.textContent = !history.isLive ? 'Whole run' : isFollowing ? 'Live' : 'Back to live'
      hint.textContent = `${history.isLive ? "Boxes are this node's decisions and its peers' commits" : 'Boxes are decided blocks'}, coloured by digest. ${drawing.hidesMessages ? 'Zoom in for messages. ' : ''}`
      for (const update of states) update()
    })
  }

  /** The playhead crosses the visible span in eight seconds. */
  function advance() {
    const elapsed = performance.now() - playedAt
    playedAt = view.at < history.end ? performance.now() : null
    moveTo(view.at + (view.to - view.from) * elapsed / 8000)
  }

  function moveTo(at, more) {
    const length = view.to - view.from
    change({ at, ...more, ...(at < view.from || at > view.to) && { from: at - length / 4, to: at + length * 3 / 4 } })
  }

  function step(sign) {
    const index = view.picked?.time == view.at ? history.steps.indexOf(view.picked) : -1
    const picked = history.steps[index < 0 ? after(history.steps, view.at) - (sign < 0) : index + sign]
    if (picked) moveTo(picked.time, { picked })
  }

  function zoom(factor, centre = view.at >= view.from && view.at <= view.to ? view.at : (view.from + view.to) / 2) {
    change({ from: centre - (centre - view.from) * factor, to: centre + (view.to - centre) * factor })
  }

  const pan = span => change({ from: view.from + span, to: view.to + span })

  function showAll() {
    change({ from: 0, to: Infinity, ...history.isLive && { at: history.end } }, true)
  }

  /** Selects an item. For a wait, a block or a violation, zooms to its round. A line of a story only moves the playhead. */
  function open(picked) {
    if (picked.kind == 'STORY') return moveTo(picked.time)
    if (!['WAIT', 'DECIDED', 'VIOLATION'].includes(picked.kind)) return moveTo(picked.time, { picked })
    const [from, to] = picked.kind == 'WAIT' ? [picked.time, picked.until] : history.roundOf(picked)
    const margin = (to - from) * .12 || 500_000
    change({ from: from - margin, to: to + margin, at: picked.time, picked })
  }

  function explain(item) {
    const [heading, rows, none] = item ? related(history, item) : ['Faults and view changes', history.causes(history.start, history.end), 'None.']
    const hadFocus = details.contains(document.activeElement)
    fill(details, item && h('p', {}, h('strong', {}, item.kind == 'VIOLATION' ? item.words : history.describe(item))),
      item && isArrival(item) && h('p', {}, contentOf(item, history)), h('p.hint', {}, heading),
      rows.length ? rows.slice(0, 40).map(row => button([h('time', {}, row.when ?? clock(row.time, history, 1000)), row.kind == 'STORY' ? row.words : history.describe(row)], null, () => open(row))) : none)
    if (hadFocus) canvas.focus({ preventScroll: true })
  }

  /** Adds a lane's row to the table, and returns the function that updates it. */
  function stateRow(lane) {
    const [cells, chip] = [[h('td'), h('td'), h('td'), h('td')], h('i')]
    body.append(h('tr', {}, h('td', {}, lane.name), cells, tools && h('td', {}, tools(lane, history, () => view.at))))
    return () => {
      const { words, view: number, block, waiting } = history.stateOf(lane, view.at)
      const hasDigest = block && (block.kind == 'DECIDED' || namesBlock(block))
      if (hasDigest) chip.style.background = blockColour(block, history)
      const texts = [words, history.isLive ? block?.view ?? '–' : number, hasDigest ? [chip, `${block.block} `, h('code', {}, shortDigest(block))] : block?.block || '–', lane.pools.length ? waiting : '–']
      cells.forEach((cell, index) => fill(cell, texts[index]))
    }
  }

  let drag
  canvas.onpointerdown = event => {
    canvas.setPointerCapture(event.pointerId)
    drag = { x: event.offsetX, holdsPlayhead: event.offsetY < 20 || Math.abs(drawing.x(view.at) - event.offsetX) < 5 }
  }
  canvas.onpointermove = ({ offsetX: x, offsetY: y }) => {
    const item = !drag && drawing?.itemAt(x, y)
    canvas.title = item ? history.describe(item) : ''
    canvas.style.cursor = item ? 'pointer' : 'grab'
    if (!drag || !drag.hasMoved && Math.abs(x - drag.x) < 4) return
    if (drag.holdsPlayhead) change({ at: drawing.time(x) })
    else pan(drawing.time(drag.x) - drawing.time(x))
    Object.assign(drag, { x, hasMoved: true })
  }
  canvas.onpointerup = ({ offsetX: x, offsetY: y }) => {
    if (!drag || drag.hasMoved) return
    const item = drawing.itemAt(x, y)
    if (item) open(item)
    else change({ at: drawing.time(x), picked: null })
  }
  canvas.onlostpointercapture = () => { drag = null }
  // Without the focus, the wheel scrolls the page.
  canvas.onwheel = event => {
    if (document.activeElement != canvas && !event.ctrlKey) return
    event.preventDefault()
    pan(drawing.time(event.deltaX) - drawing.time(0))
    zoom(1.003 ** event.deltaY, drawing.time(event.offsetX))
  }
  canvas.onkeydown = event => {
    const move = sign => () => event.shiftKey ? pan(sign * (view.to - view.from) / 4) : step(sign)
    const keys = { ArrowLeft: move(-1), ArrowRight: move(1), '+': () => zoom(.5), '=': () => zoom(.5), '-': () => zoom(2), 0: showAll, ' ': play.onclick, Enter: () => view.picked && open(view.picked), Escape: () => change({ picked: null }) }
    if (!keys[event.key] || event.ctrlKey || event.metaKey || event.altKey) return
    event.preventDefault()
    keys[event.key]()
  }
  new ResizeObserver(redraw).observe(canvas)
  // The style sheet gives the canvas a transition, so that a change of the theme is an event.
  canvas.ontransitionend = redraw

  element.show = data => {
    // A live network holds still while it is inspected.
    if (history && !isFollowing) return element
    history = new History(data)
    fill(body)
    states = [...history.lanes.values()].map(stateRow)
    if (data.machines > history.lanes.size) body.prepend(h('tr', {}, h('td', { colspan: 5 }, `Shows the first ${history.lanes.size} of ${data.machines} replicas.`)))
    const [first] = history.violations
    const given = (name, usual) => !data.isLive && /^-?\d+$/.test(address().get(name)) ? +address().get(name) : usual
    const at = data.isLive ? history.end : first?.time ?? history.waits[2]?.time ?? 0
    violation.hidden = !first
    slowest.hidden = !history.longestWait
    change({ from: given('from', 0), to: given('to', Infinity), at: given('at', at), picked: history.items[given('pick', first ? 0 : -1)] }, true)
    return element
  }
  return element
}
