import Witan
import WitanText

/// The data that `timeline.js` draws, for a simulated cluster or a live one.
package struct ClusterTimeline: EventView {
  private struct Row: Sendable {
    let number: Int
    var event: Event
    /// The time at which a message was sent.
    var since: Micros?
  }

  /// The first and the last rows of a kind, if there are too many.
  private struct Excerpt: Sendable {
    var first: [Row] = []
    var last = History<Row>(limit: 60_000)

    mutating func append(_ row: Row) {
      first.count < last.limit ? first.append(row) : last.append(row)
    }

    var gap: JSON {
      guard last.total > last.limit, let from = first.last, let to = last.first else { return nil }
      return [.unsigned(from.event.time.rawValue), .unsigned(to.event.time.rawValue)]
    }
  }

  package private(set) var verdict = RecordedJudgement()
  package private(set) var messages = MessageTracker()
  /// Faults and views, blocks and requests, and messages. The frequent kinds don't displace the
  /// rare ones.
  private var excerpts = [Excerpt(), Excerpt(), Excerpt()]
  private var count = 0
  private var end = Micros(0)
  private var firstLeader: NodeID?

  private static let laneLimit = 64

  package init() {}

  package mutating func add(_ event: Event) {
    verdict.add(event)
    count += 1
    end = event.time
    var row = Row(number: count, event: event)
    if let sent = messages.add(event) {
      row.event.subject = sent.actor
      row.since = sent.time
    }
    if case .memberSeated(let member, _, _) = event.content {
      firstLeader = firstLeader ?? NodeID(member)
    }
    let isHidden =
      event.actor.rawValue >= Self.laneLimit && event.actor.rawValue < messages.roster.end
    if !isHidden, let tier = Self.tiers[event.kind] { excerpts[tier].append(row) }
  }

  private static let tiers: [EventKind: Int] = [
    .machineStarted: 0, .machineDied: 0, .machinePaused: 0, .machineResumed: 0, .machineParted: 0,
    .faultPlanned: 0, .epochEntered: 0, .viewEntered: 0, .viewAwaited: 0, .leaderSuspected: 0,
    .evidenceFound: 0, .transferStarted: 0, .stateInstalled: 0, .stateRestored: 0,
    .stateDiverged: 0,
    .proposalRefused: 0, .decided: 1, .requestSent: 1, .askingEnded: 1, .checkpointStable: 1,
    .misbehaved: 2, .messageSent: 2, .messageReceived: 2, .messageLost: 2, .messageRefused: 2,
    .requestReceived: 2, .timerFired: 2, .proposalAccepted: 2, .prepared: 2, .executed: 2,
    .mempoolChanged: 2,
  ]

  /// A line for each row: time, kind, actor, subject, block, view or count, value, sending time,
  /// words.
  package var rows: String {
    excerpts.flatMap { $0.first + $0.last }.sorted { $0.number < $1.number }.map { row in
      let event = row.event
      let name = EventCatalogue.replicas[event.kind].name
      let (view, value) = event.content.map(Self.numbers) ?? (0, 0)
      return "\(event.time.rawValue) \(name) \(event.actor) \(event.subject) "
        + "\(event.sequence ?? 0) \(view) \(value) \((row.since ?? event.time).rawValue) "
        + (event.content?.words ?? "")
    }.joined(separator: "\n")
  }

  /// The two numbers that `timeline-model.js` reads as `view` and `value`. A digest is cut to 32
  /// bits, which JavaScript's numbers hold exactly.
  private static func numbers(of event: ClusterEvent) -> (view: UInt64, value: UInt64) {
    let digest = (event.digest?.rawValue ?? 0) >> 32
    return switch event {
    case .messageSent(let message, _), .messageReceived(let message, _),
      .messageLost(let message, _):
      (message.view.rawValue, digest)
    case .proposalAccepted(_, _, let view), .prepared(_, _, let view),
      .decided(_, _, let view, _, _):
      (view.rawValue, digest)
    case .leaderSuspected(_, let view, _, _): (view.rawValue, 0)
    case .viewEntered(let view, _), .viewAwaited(let view): (0, view.rawValue)
    case .epochEntered(let epoch, _): (0, epoch.rawValue)
    case .mempoolChanged(let requests, _): (0, requests)
    case .machineParted(let part, let parts): (UInt64(clamping: parts), UInt64(clamping: part))
    case .faultPlanned(_, _, let begins, _): (begins ? 1 : 0, 0)
    default: (0, digest)
    }
  }

  package var json: JSON {
    let roster = messages.roster
    let lanes = JSON.list(Array(roster.machines.prefix(Self.laneLimit))) {
      [
        "id": .count($0.rawValue), "name": .string(roster.label(of: $0)),
        "byzantine": .bool(roster.isByzantine($0)),
      ]
    }
    let violations = JSON.list(verdict.violations) {
      [
        "time": .unsigned($0.time.rawValue), "actor": .count($0.node.rawValue),
        "block": .unsigned($0.block?.rawValue ?? 0), "words": .string($0.text),
        "heading": .optional($0.story?.heading, JSON.string),
        "story": .list($0.story?.lines ?? []) {
          [
            "time": .unsigned($0.time.rawValue), "when": .string(Human.time($0.time)),
            "words": .string($0.words),
          ]
        },
      ]
    }
    return [
      "lanes": lanes, "machines": .count(roster.machines.count), "end": .unsigned(end.rawValue),
      "leader": .optional(firstLeader) { .count($0.rawValue) }, "violations": violations,
      "scenario": .optional(verdict.scenario, JSON.string), "gaps": .list(excerpts, \.gap),
      "rows": .string(rows),
    ]
  }
}
