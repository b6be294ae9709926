// Draws a span of a History on a canvas, and finds the item at a point.
import { duration } from './dom.js'
import { after, between, namesBlock } from './timeline-model.js'

export const gutter = 52
const [axisHeight, waitHeight, faultHeight] = [20, 58, 22]
/** With more messages in sight, none could be told from another. */
const mostMessages = 2500
const markLabels = { EVIDENCE_FOUND: 'convicted', STATE_INSTALLED: 'installs a state', STATE_DIVERGED: 'wrong state', PROPOSAL_REFUSED: 'refuses a block', LEADER_SUSPECTED: 'suspects the leader' }

/** Blocks have cool colours, and their rivals hot ones. */
export const blockColour = (row, history) =>
  history.isRival(row) ? `oklch(.6 .22 ${15 + row.value % 35})` : `oklch(${46 + (row.value >>> 8) % 15}% .12 ${165 + row.value % 135})`

export function clock(time, history, step = 100) {
  const places = Math.max(0, Math.ceil(6 - Math.log10(step)))
  const seconds = (time / 1e6).toFixed(places)
  return history.isLive ? new Date(seconds * 1000).toLocaleTimeString('en-GB') + (places ? seconds.slice(-places - 1) : '') : `${seconds} s`
}

export class Drawing {
  #targets = []
  #labels = []

  constructor(canvas, history, { from, to, at, picked }) {
    const style = getComputedStyle(canvas)
    const names = ['paper', 'ink', 'soft', 'rule', 'axis', 'warning', 's0', 's1', 's2', 's3']
    Object.assign(this, { history, from, to, picked, width: canvas.clientWidth }, Object.fromEntries(names.map(name => [name, style.getPropertyValue(`--${name}`)])))
    const levels = this.#arrangeFaults()
    this.top = axisHeight + waitHeight + faultHeight * levels + 6
    this.lane = Math.max(16, Math.min(64, Math.floor(400 / history.lanes.size)))
    this.height = this.top + this.lane * history.lanes.size + 2
    canvas.style.height = `${this.height}px`
    Object.assign(canvas, { width: this.width * devicePixelRatio, height: this.height * devicePixelRatio })
    this.pen = Object.assign(canvas.getContext('2d'), { font: '12px system-ui, sans-serif', textBaseline: 'middle' })
    this.pen.scale(devicePixelRatio, devicePixelRatio)
    this.#frame()
    this.#violation()
    this.#waits()
    this.#faults()
    for (const lane of history.lanes.values()) this.#spans(lane)
    this.#messages()
    for (const lane of history.lanes.values()) this.#blocks(lane)
    for (const lane of history.lanes.values()) this.#marks(lane)
    this.#line(this.x(at), 0, this.x(at), this.height, this.ink, 1.5)
    for (const { text, left, y, right, colour } of this.#labels) {
      this.#box(left - 2, y - 7, right + 2, y + 7, this.paper, .85)
      this.#text(text, left, y, colour)
    }
  }

  x = time => gutter + (time - this.from) / (this.to - this.from) * (this.width - gutter - 8)
  time = x => this.from + (x - gutter) / (this.width - gutter - 8) * (this.to - this.from)
  #y = id => this.top + this.lane * (this.history.lanes.get(id).index + .5)
  #shown = spans => spans.filter(span => span.until >= this.from && span.time <= this.to)
  #ends = span => [Math.max(gutter, this.x(span.time)), Math.min(this.width, this.x(span.until))]

  /** Of several items, the nearest; spans only if there is no other. */
  itemAt(x, y) {
    let best = { distance: 6 }
    for (const { item, shape: [x1, y1, x2, y2], isLine, penalty = 0 } of this.#targets) {
      const share = Math.max(0, Math.min(1, ((x - x1) * (x2 - x1) + (y - y1) * (y2 - y1)) / ((x2 - x1) ** 2 + (y2 - y1) ** 2)))
      const distance = penalty + (isLine ? Math.hypot(x1 + share * (x2 - x1) - x, y1 + share * (y2 - y1) - y) : Math.max(0, x1 - x, x - x2, y1 - y, y - y2))
      if (distance <= best.distance) best = { item, distance }
    }
    return best.item
  }

  // Shapes

  #box(left, top, right, bottom, fillStyle, globalAlpha = 1, item, penalty) {
    Object.assign(this.pen, { fillStyle, globalAlpha }).fillRect(left, top, Math.max(1, right - left), bottom - top)
    if (!item) return
    this.#targets.push({ item, shape: [left, top, right, bottom], penalty })
    if (item == this.picked && item.kind != 'VIOLATION') Object.assign(this.pen, { strokeStyle: this.ink, globalAlpha: 1, lineWidth: 2 }).strokeRect(left - 1, top - 1, right - left + 2, bottom - top + 2)
  }

  #line(x1, y1, x2, y2, strokeStyle, lineWidth = 1, dashes = []) {
    const pen = Object.assign(this.pen, { strokeStyle, lineWidth, globalAlpha: 1 })
    pen.setLineDash(dashes)
    pen.beginPath()
    pen.moveTo(x1, y1)
    pen.lineTo(x2, y2)
    pen.stroke()
    pen.setLineDash([])
  }

  #text(text, x, y, fillStyle, textAlign = 'left') {
    Object.assign(this.pen, { fillStyle, textAlign, globalAlpha: 1 }).fillText(text, x, y)
  }

  /** A text above all shapes, unless it would cover an earlier one or needs more room. */
  #label(text, x, y, colour, room = Infinity) {
    if (room < 20 || this.#labels.length > 200) return
    const size = this.pen.measureText(text).width
    const left = Math.max(gutter + 3, Math.min(x, this.width - size - 3))
    if (size > room || this.#labels.some(other => Math.abs(other.y - y) < 13 && other.left < left + size + 6 && left < other.right + 6)) return
    this.#labels.push({ text, left, y, right: left + size, colour })
  }

  // Parts

  #frame() {
    const rough = (this.to - this.from) / Math.max(2, this.width / 100)
    const step = [1, 2, 5, 10].map(factor => factor * 10 ** Math.floor(Math.log10(rough))).find(step => step >= rough)
    for (let index = 0, time; (time = (Math.ceil(this.from / step) + index) * step) <= this.to && index < 50; index++) {
      this.#line(this.x(time), axisHeight - 4, this.x(time), this.height, this.rule)
      if (this.x(time) < this.width - 24) this.#text(clock(time, this.history, step), this.x(time), 8, this.soft, 'center')
    }
    this.#text('latency', 0, axisHeight + waitHeight - 12, this.soft)
    for (const lane of this.history.lanes.values()) {
      this.#text(lane.name, gutter - 12, this.#y(lane.id), lane.byzantine ? this.warning : this.ink, 'right')
      this.#line(gutter, this.#y(lane.id), this.width, this.#y(lane.id), this.axis)
    }
    this.pen.beginPath()
    this.pen.rect(gutter - 6, 0, this.width, this.height)
    this.pen.clip()
    for (const [time, until] of this.history.gaps.filter(([time, until]) => until > this.from && time < this.to)) {
      const [left, right] = this.#ends({ time, until })
      this.#box(left, this.height - 3, right, this.height, this.axis)
      this.#label('details omitted: too many events', left + 4, this.height - 11, this.soft)
    }
  }

  #violation() {
    const [first] = this.history.violations
    if (!first || first.time > this.to) return
    const x = Math.max(0, this.x(first.time))
    this.#box(x, this.top, this.width, this.height, this.warning, .05)
    this.#box(x - 1.5, axisHeight, x + 1.5, this.height, this.warning, 1, first, 3)
    if (x > 0) this.#label(first.words.split(' at ')[0], x + 8, axisHeight + 7, this.warning)
  }

  #waits() {
    const [waits, length, base] = [this.#shown(this.history.waits), wait => wait.until - wait.time, axisHeight + waitHeight - 4]
    const longest = group => group.reduce((most, wait) => length(wait) > length(most) ? wait : most)
    if (!waits.length) return
    const usual = Float64Array.from(this.history.waits, length).sort()[this.history.waits.length >> 1]
    const height = wait => 3 + (waitHeight - 24) * length(wait) / Math.max(1, 3 * usual, length(this.history.longestWait))
    for (const wait of [...Map.groupBy(waits, wait => this.x(wait.time) >> 1).values()].map(longest).sort((a, b) => length(b) - length(a))) {
      const [[left, right], isSpike] = [this.#ends(wait), length(wait) > 4 * usual]
      this.#box(left, base - height(wait), Math.max(left + 2, right - 1), base, isSpike ? this.s1 : this.axis, .8, wait)
      this.#label(duration(length(wait) / 1000), left + 4, base - height(wait) - 9, this.ink, wait == this.history.longestWait || isSpike ? Infinity : right - left - 30)
    }
  }

  /** Gives faults that overlap rows of their own, and returns the number of rows. */
  #arrangeFaults() {
    const ends = []
    for (const fault of this.history.faults) ends[fault.level = Math.min(5, [...ends, -1].findIndex(end => end < fault.time))] = fault.until
    return ends.length
  }

  #faults() {
    for (const fault of this.#shown(this.history.faults)) {
      const [[left, right], top] = [this.#ends(fault), axisHeight + waitHeight + faultHeight * fault.level + 2]
      this.#box(left, top, Math.max(left + 3, right), top + faultHeight - 2, this.s3, .6, fault.row)
      this.#label(fault.label, left + 6, top + faultHeight / 2 - 1, this.ink)
    }
  }

  #spans(lane) {
    const [y, half] = [this.#y(lane.id), this.lane / 2]
    for (const span of this.#shown(lane.spans)) {
      const [left, right] = this.#ends(span)
      const side = [this.s2, this.s3, this.s0, this.s1][span.row.value % 4]
      const [colour, alpha, reach, offset] = { down: [['rejoining', 'lacking state'].includes(span.label) ? this.s3 : this.soft, .4, .6, 0], change: [this.s1, .4, .34, 0], side: [side, .17, 1, .66], leader: [this.s0, .16, .46, -.7] }[span.type]
      this.#box(left, y - half * reach, right, y + half * reach, colour, alpha, span.type != 'leader' && span.row, 5)
      if (offset == 0 || this.lane > 40) this.#label(span.label, left + 6, y + half * offset, this.ink, right - left + ({ leader: 20, down: 60 }[span.type] ?? -8))
    }
  }

  #messages() {
    const { messages, isLive } = this.history
    const [first, last] = [after(messages, this.from), after(messages, this.to)]
    const shown = last - first > mostMessages ? [] : messages.slice(first, last + mostMessages).filter(row => row.since <= this.to)
    const blocks = new Set(shown.filter(row => row.words == 'commit').map(row => row.block))
    this.hidesMessages = last - first > mostMessages || blocks.size > this.width / 110
    const named = new Set()
    for (const row of this.hidesMessages ? [] : shown) {
      const isLost = row.kind == 'MESSAGE_LOST'
      // A node doesn't know when a message left, and most losses are recorded when it does.
      const [x1, y1] = [this.x(row.since) - (isLive ? 12 : 0), this.#y(row.subject)]
      const x2 = Math.max(this.x(row.time), isLost ? x1 + 12 : x1)
      const y2 = this.#y(row.actor) + (isLost ? Math.sign(y1 - this.#y(row.actor)) * this.lane * .3 : 0)
      const colour = row == this.picked ? this.ink : namesBlock(row) ? blockColour(row, this.history) : row.words.includes('view') ? this.s1 : this.axis
      this.#line(x1, y1, x2, y2, colour, row == this.picked ? 3 : row.words == 'status' ? .4 : 1.1, isLost ? [3, 3] : [])
      this.#text(isLost ? '✕' : '•', x2, y2, isLost ? this.warning : colour, 'center')
      this.#targets.push({ item: row, shape: [x1, y1, x2, y2], isLine: true, penalty: 1 })
      if (named.has(row.words + row.block) || x1 < gutter || row.words == 'status') continue
      named.add(row.words + row.block)
      this.#label(row.words, x1 + 8, y1 + Math.sign(y2 - y1) * this.lane / 2, this.ink, namesBlock(row) ? x2 - x1 : Infinity)
    }
  }

  #blocks(lane) {
    const [blocks, y] = [between(lane.blocks, this.from, this.to), this.#y(lane.id)]
    const gaps = Float64Array.from(blocks.slice(1), (row, index) => this.x(row.time) - this.x(blocks[index].time)).filter(gap => gap > 0).sort()
    this.blockWidth ??= blocks.length > 1 ? Math.max(2, Math.min(34, (gaps[gaps.length >> 1] ?? 8) - 2)) : undefined
    const half = Math.min(10, this.lane * .36)
    let drawn = -9
    for (const [index, row] of blocks.entries()) {
      const [x, isRival] = [this.x(row.time), this.history.isRival(row)]
      if (x - drawn < (isRival ? 0 : 1.5) && row != this.picked) continue
      const next = blocks.slice(index + 1, index + 200).find(other => this.x(other.time) - x >= 1.5)
      const width = Math.max(2, Math.min(this.blockWidth ?? 34, next ? this.x(next.time) - x - 1 : 34))
      // A rival also leaves the line, for readers who can't tell the colours apart.
      const middle = y + (isRival ? half : 0)
      this.#box(drawn = x, middle - half, x + width, middle + half, blockColour(row, this.history), row.time >= lane.faultySince ? .45 : 1, row)
      // Blocks that are decided together share a box.
      const text = `${row.block}${next == blocks[index + 1] ? '' : '+'}`
      if (width > 7 * text.length + 1) this.#text(text, x + width / 2, middle + 1, '#fff', 'center')
    }
  }

  #marks(lane) {
    const y = this.#y(lane.id) + this.lane * .3
    // A conviction gets its label first.
    const marks = between(lane.marks, this.from, this.to).sort((a, b) => (b.kind == 'EVIDENCE_FOUND') - (a.kind == 'EVIDENCE_FOUND'))
    for (const [words, rows] of Map.groupBy(marks, row => markLabels[row.kind] ?? row.words)) {
      const colour = { STATE_INSTALLED: this.s2, LEADER_SUSPECTED: this.s1 }[rows[0].kind] ?? this.warning
      for (const [row] of Map.groupBy(rows, row => this.x(row.time) >> 3).values()) {
        this.#text('▲', this.x(row.time), y, colour, 'center')
        this.#box(this.x(row.time) - 5, y - 5, this.x(row.time) + 5, y + 5, colour, 0, row)
      }
      if (this.lane > 30) this.#label(words, this.x(rows[0].time) + 9, y + 1, colour == this.warning ? colour : this.ink)
    }
  }
}
