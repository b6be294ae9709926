// The facts of a timeline, from the rows of ClusterTimeline. Times are microseconds.
import { duration } from './dom.js'

export const parseRows = text => text.split('\n').filter(Boolean).map(line => {
  const [time, kind, actor, subject, block, view, value, since, ...words] = line.split(' ')
  return { time: +time, kind, actor: +actor, subject: +subject, block: +block, view: +view, value: +value, since: +since, words: words.join(' ') }
})

/** The index of the first row after a time. */
export function after(rows, time) {
  let [low, high] = [0, rows.length]
  while (low < high) {
    const middle = low + high >> 1
    if (rows[middle].time > time) high = middle
    else low = middle + 1
  }
  return low
}

export const between = (rows, from, to) => rows.slice(after(rows, from - 1), after(rows, to))
export const shortDigest = row => row.value.toString(16).padStart(8, '0')
export const isArrival = row => row.kind == 'MESSAGE_RECEIVED' || row.kind == 'MESSAGE_LOST'
export const namesBlock = row => ['pre-prepare', 'prepare', 'commit', 'decision', 'block'].includes(row.words)

const subjectOf = row => row.words + (namesBlock(row) ? ` for block ${row.block}` : row.words.includes('view') ? ` for view ${row.view}` : '')

/** What a row's actor does. */
const phrases = {
  MACHINE_STARTED: row => row.words || 'starts',
  MACHINE_DIED: row => row.words == 'killed' ? 'crashes' : `is out: ${row.words}`,
  MACHINE_PAUSED: () => 'is paused',
  MACHINE_RESUMED: () => 'resumes',
  MACHINE_PARTED: row => row.view > 1 ? `is on side ${row.value + 1} of ${row.view}` : 'reaches all others again',
  FAULT_PLANNED: row => `${row.view ? 'Injected fault' : 'End of the fault'}: ${row.words}`,
  EPOCH_ENTERED: row => `enters epoch ${row.value}`,
  VIEW_ENTERED: (row, name) => `enters view ${row.value}, led by ${name(row.subject)}`,
  VIEW_AWAITED: row => `waits for view ${row.value}`,
  LEADER_SUSPECTED: (row, name) => `suspects the leader ${name(row.subject)}: ${row.words}`,
  EVIDENCE_FOUND: (row, name) => `${isNaN(row.actor) ? 'An audit ' : ''}has evidence that ${name(row.subject)} ${row.words}`,
  MISBEHAVED: row => row.words == 'is corrupted' ? 'turns Byzantine' : `is Byzantine, and ${row.words}`,
  TRANSFER_STARTED: row => `fetches the state after block ${row.block}`,
  STATE_INSTALLED: row => `installs the state after block ${row.block}`,
  STATE_RESTORED: row => `loads the state after block ${row.block}`,
  STATE_DIVERGED: () => 'has a wrong or damaged state',
  CHECKPOINT_STABLE: row => `has a stable checkpoint at block ${row.block}`,
  PROPOSAL_ACCEPTED: row => `accepts the proposal of block ${row.block}`,
  PROPOSAL_REFUSED: row => `refuses the proposal of block ${row.block}`,
  PREPARED: row => `has a quorum of prepares for block ${row.block}`,
  DECIDED: row => `decides block ${row.block} with digest ${shortDigest(row)}`,
  EXECUTED: row => `executes block ${row.block}`,
  MESSAGE_SENT: (row, name) => `sends a ${subjectOf(row)} to ${name(row.subject) || 'all'}`,
  MESSAGE_RECEIVED: (row, name) => `receives ${name(row.subject) || 'a peer'}'s ${subjectOf(row)}`,
  MESSAGE_LOST: (row, name) => `doesn't get ${name(row.subject)}'s ${subjectOf(row)}`,
  MESSAGE_REFUSED: row => `drops a message: ${row.words}`,
  REQUEST_RECEIVED: () => "receives a client's request",
  WAIT: row => `${row.words} ${duration((row.until - row.time) / 1000)}`,
  VIOLATION: row => row.words,
}

const troubles = new Set(['FAULT_PLANNED', 'MACHINE_DIED', 'MACHINE_PAUSED', 'LEADER_SUSPECTED', 'MISBEHAVED', 'EVIDENCE_FOUND', 'STATE_DIVERGED', 'PROPOSAL_REFUSED', 'VIEW_ENTERED', 'TRANSFER_STARTED'])

export class History {
  waits = []
  faults = []
  /** The digest of each block, as the first correct lane that has it decided it. */
  decisions = new Map()
  #open = new Map()

  constructor({ lanes, rows, leader, violations = [], start = 0, end, gaps = [], isLive = false }) {
    Object.assign(this, { start, end: Math.max(end, start + 1), isLive, gaps: gaps.filter(Boolean) })
    this.rows = typeof rows == 'string' ? parseRows(rows) : rows
    this.lanes = new Map(lanes.map((lane, index) => [lane.id, { ...lane, index, faultySince: lane.byzantine ? 0 : Infinity, spans: [], blocks: [], marks: [], heights: [], views: [], pools: [] }]))
    for (const actor of this.lanes.keys()) this.#add({ time: start, kind: 'VIEW_ENTERED', actor, subject: leader ?? NaN, value: 0 })
    for (const row of this.rows) this.#add(row)
    // The replica that the first violation names comes last, so that its branch is the rival.
    const isNamed = lane => lane.id == violations[0]?.actor
    for (const lane of [...this.lanes.values()].reverse().sort((a, b) => isNamed(b) - isNamed(a))) {
      for (const row of lane.blocks.toReversed()) if (row.kind == 'DECIDED' && row.time < lane.faultySince) this.decisions.set(row.block, row.value)
    }
    // A node also accepts decided blocks again, and skips some.
    if (isLive) this.waits = this.waits.filter(wait => wait.block)
    this.violations = violations.map(violation => ({ ...violation, kind: 'VIOLATION', time: Math.min(violation.time, end) }))
    this.messages = this.rows.filter(row => isArrival(row) && this.lanes.has(row.actor) && this.lanes.has(row.subject))
    this.steps = this.rows.filter(row => Object.hasOwn(phrases, row.kind) && this.lanes.has(row.actor))
    this.longestWait = this.waits.reduce((most, wait) => most.until - most.time >= wait.until - wait.time ? most : wait, this.waits[0])
    /** All that can be selected. The address has an index. */
    this.items = [...this.violations, ...this.waits].concat(this.rows)
  }

  /** Begins a span, which lasts until another one with its key begins. Without a list, only ends the last. */
  #span(key, row, list, span) {
    const old = this.#open.get(key)
    if (old) old.until = row.time
    this.#open.set(key, list && Object.assign(span, { time: row.time, until: this.end, row }))
    if (list) list.push(span)
    return old
  }

  #add(row) {
    const lane = this.lanes.get(row.actor)
    if (row.kind == 'FAULT_PLANNED' && !/^(crash|pause) /.test(row.words)) {
      const isMomentary = /^(flip|damage|restart-clients|reconfigure|set)\b/.test(row.words)
      if (row.view) this.faults.push({ label: row.words, time: row.time, until: isMomentary ? row.time : this.end, row })
      else Object.assign(this.faults.find(fault => fault.label == row.words && fault.until == this.end) ?? {}, { until: row.time })
    }
    if (lane && row.words == 'is corrupted') lane.faultySince = row.time
    // A node knows only the time from a proposal to its decision.
    const [first, last, key] = this.isLive ? ['PROPOSAL_ACCEPTED', 'DECIDED', row.block] : ['REQUEST_SENT', 'ASKING_ENDED', row.actor]
    if (row.kind == first && !row.words && !this.#open.get(key)) this.#span(key, row, this.waits, { kind: 'WAIT', words: 'Still no result after' })
    if (row.kind == last) Object.assign(this.#span(key, row) ?? {}, { block: row.block, words: this.isLive ? `Block ${row.block} takes` : 'A request waits' })
    if (row.kind == 'EVIDENCE_FOUND') this.lanes.get(row.subject)?.marks.push(row)
    if (lane) this.#addTo(lane, row)
  }

  #addTo(lane, row) {
    const set = (key, type, label) => this.#span(`${key} ${lane.id}`, row, type && lane.spans, { type, label })
    switch (row.kind) {
      case 'MACHINE_DIED': set('view'); return set('up', 'down', row.words == 'killed' ? 'crashed' : row.words)
      case 'MACHINE_PAUSED': return set('up', 'down', 'paused')
      case 'MACHINE_STARTED': case 'MACHINE_RESUMED': return set('up')
      case 'MACHINE_PARTED': return set('side', row.view > 1 && 'side', `side ${row.value + 1}`)
      case 'VIEW_AWAITED': return set('view', 'change', `waits for view ${row.value}`)
      case 'VIEW_ENTERED':
        lane.views.push(row)
        if (this.isLive) return this.#span('leader', row, this.lanes.get(row.subject)?.spans, { type: 'leader', label: 'leads' })
        return set('view', row.subject == lane.id && 'leader', `leads view ${row.value}`)
      case 'MEMPOOL_CHANGED': return lane.pools.push(row)
      case 'STATE_RESTORED': return lane.heights.push(row)
      case 'STATE_INSTALLED': lane.heights.push(row); return lane.marks.push(row)
      case 'MISBEHAVED': case 'STATE_DIVERGED': case 'PROPOSAL_REFUSED': case 'LEADER_SUSPECTED': return lane.marks.push(row)
      // Of its peers, a node sees the commits.
      case 'MESSAGE_RECEIVED': return this.isLive && row.words == 'commit' && this.lanes.get(row.subject)?.blocks.push(row)
      case 'DECIDED':
        lane.blocks.push(row)
        if (row.block > (lane.heights.at(-1)?.block ?? 0)) lane.heights.push(row)
    }
  }

  name = id => this.lanes.get(id)?.name ?? (isNaN(id) ? '' : `node ${id}`)

  describe(row) {
    const actor = row.kind == 'VIOLATION' ? '' : this.name(row.actor)
    return `${actor} ${phrases[row.kind]?.(row, this.name) ?? row.words}`.trim()
  }

  /** Whether a row is about another block than that of `decisions`. */
  isRival = row => (this.decisions.get(row.block) ?? row.value) != row.value

  stateOf(lane, time) {
    const latest = rows => rows[after(rows, time) - 1]
    const spans = lane.spans.filter(span => span.time <= time && (time < span.until || span.until == this.end))
    const marks = new Set(between(lane.marks, 0, time).map(row => row.kind))
    const words = spans.map(span => span.label).concat(marks.has('EVIDENCE_FOUND') ? 'convicted' : marks.has('MISBEHAVED') || time >= lane.faultySince ? 'Byzantine' : [])
    return { words: words.join(', ') || 'follows', view: latest(lane.views)?.value, block: latest(this.isLive ? lane.blocks : lane.heights), waiting: latest(lane.pools)?.value ?? 0 }
  }

  /** The time from a block's proposal to its decisions, without those of stragglers. */
  roundOf({ block, time }) {
    const rows = this.rows.filter(row => row.block == block && (row.kind == 'DECIDED' || row.kind == 'PROPOSAL_ACCEPTED'))
    const [from, decided] = [rows[0]?.time ?? time, rows.find(row => row.kind == 'DECIDED')?.time ?? time]
    return [Math.min(from, time), Math.max(time, rows.findLast(row => row.time <= 2 * decided - from)?.time ?? time)]
  }

  /** The faults that last during a span, and the reactions to them, each once. */
  causes(from, to) {
    const lasting = this.faults.concat([...this.lanes.values()].flatMap(lane => lane.spans.filter(span => span.type == 'down')))
    const inside = between(this.rows, from, to)
    const rows = lasting.filter(span => span.time < from && span.until > from).map(span => span.row).concat(inside.filter(row => troubles.has(row.kind) && (row.kind != 'VIEW_ENTERED' || row.value > 0)))
    const topic = row => row.kind + ({ VIEW_ENTERED: row.value, LEADER_SUSPECTED: row.view, EVIDENCE_FOUND: row.subject, MISBEHAVED: row.actor + row.words }[row.kind] ?? row.time + this.describe(row))
    return rows.length ? [...Map.groupBy(rows, topic).values()].map(group => group[0]) : inside.filter(row => row.kind == 'MESSAGE_LOST')
  }

  /** The receiver's steps until its next input. */
  effects(message) {
    const found = []
    for (let index = this.rows.indexOf(message) + 1; index < this.rows.length && found.length < 12; index++) {
      const row = this.rows[index]
      if (row.actor != message.actor || row.kind == 'MESSAGE_LOST') continue
      if (['MESSAGE_RECEIVED', 'REQUEST_RECEIVED', 'TIMER_FIRED', 'MACHINE_DIED'].includes(row.kind)) break
      if (Object.hasOwn(phrases, row.kind)) found.push(row)
    }
    return found
  }
}
