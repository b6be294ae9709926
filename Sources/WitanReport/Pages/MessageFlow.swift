import WitanEvents
import WitanText
import Witan

/// The messages of a time span as a sequence diagram.
struct MessageFlow: EventView {
  let title: String
  let times: ClosedRange<Micros>
  /// Nil for all sequence numbers.
  private let slot: UInt32?
  private let roster: ReplicaRoster
  /// The machines in the diagram.
  private let machines: [NodeID]
  private var sent: [SentMessage: [(machine: NodeID, time: Micros)]] = [:]
  private var messages: [Message] = []
  private var marks: [(machine: NodeID, time: Micros, text: String)] = []
  private var isFull = false

  /// A sent message, which identifies its copies at the receivers.
  private struct SentMessage: Hashable {
    let author: ReplicaID
    let kind: UInt8
    let view: UInt16
    let slot: UInt32
    let digest: UInt64

    init(_ event: Event, by author: ReplicaID) {
      (self.author, kind, view) = (author, event.detail, event.hops)
      (slot, digest) = (event.slot, event.value)
    }
  }

  private struct Message {
    let from: NodeID
    let to: NodeID
    let sent: Micros
    let arrived: Micros?
    let kind: StatementKind
  }

  /// A larger diagram isn't readable.
  private static let most = (machines: 10, messages: 600)
  /// The messages of the agreement. The others would hide them.
  private static let kinds: [StatementKind] = [
    .prePrepare, .prepare, .commit, .viewChange, .newView,
  ]

  /// - Parameter protagonist: A replica that must be in the diagram.
  init(
    title: String, times: ClosedRange<Micros>, sequence: SequenceNumber? = nil,
    among roster: ReplicaRoster, about protagonist: ReplicaID
  ) {
    (self.title, self.times, self.roster) = (title, times, roster)
    slot = sequence.map(Event.slot)
    let first = NodeID(protagonist)
    let others = roster.machines.filter { $0 != first }.prefix(Self.most.machines - 1)
    machines = ([first] + others).sorted()
  }

  mutating func add(_ event: Event) {
    guard times.contains(event.time), slot == nil || event.slot == slot else { return }
    switch event.kind {
    case .messageSent:
      guard let name = roster.name(of: event.actor) else { return }
      sent[SentMessage(event, by: name), default: []].append((event.actor, event.time))
    case .messageReceived, .messageLost: arrive(event)
    case .decided: record(event, "decided")
    case .leaderSuspected: record(event, "suspects \(event.subject.replica)")
    case .viewEntered: record(event, "enters view \(event.value)")
    case .machineDied: record(event, "stops")
    default: return
    }
  }

  private mutating func arrive(_ event: Event) {
    // Messages can be sent again while earlier copies are in flight.
    let sent = sent[SentMessage(event, by: event.subject.replica)] ?? []
    guard let kind = StatementKind(rawValue: event.detail), Self.kinds.contains(kind),
      let copy = sent.last(where: { $0.time < event.time }) ?? sent.last,
      machines.contains(copy.machine), machines.contains(event.actor)
    else { return }
    isFull = messages.count >= Self.most.messages
    guard !isFull else { return }
    messages.append(
      Message(
        from: copy.machine, to: event.actor, sent: copy.time,
        arrived: event.kind == .messageReceived ? event.time : nil, kind: kind))
  }

  private mutating func record(_ event: Event, _ text: String) {
    guard machines.contains(event.actor), !isFull else { return }
    marks.append((event.actor, event.time, text))
  }

  /// Nil without messages.
  var diagram: SequenceDiagram? {
    guard !messages.isEmpty else { return nil }
    let kinds = Self.kinds.filter { kind in messages.contains { $0.kind == kind } }
    let start = messages.map(\.sent).min() ?? 0
    func millis(_ time: Micros) -> Double { Double((time - start).rawValue) / 1e3 }
    func lane(_ machine: NodeID) -> Int { machines.firstIndex(of: machine) ?? 0 }
    var notes = ["Starts at \(Human.time(start))."]
    if machines.count < roster.machines.count {
      notes.append("Shows \(machines.count) of \(roster.machines.count) replicas.")
    }
    if isFull { notes.append("Shows the first \(messages.count) messages.") }
    if messages.contains(where: { $0.arrived == nil }) {
      notes.append("× marks lost messages.")
    }
    return SequenceDiagram(
      title: title, note: notes.joined(separator: " "), unit: "ms",
      actors: machines.map {
        roster.label(of: $0) + (roster.isByzantine($0) ? " (Byzantine)" : "")
      },
      kinds: kinds.map(\.name),
      messages: messages.map { message in
        .init(
          from: lane(message.from), to: lane(message.to), sent: millis(message.sent),
          arrived: message.arrived.map(millis), kind: kinds.firstIndex(of: message.kind) ?? 0)
      },
      marks: marks.map { .init(who: lane($0.machine), time: millis($0.time), text: $0.text) })
  }
}
