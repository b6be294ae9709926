import Witan

/// Relates each arrival or loss of a message to its sending. A message to all is a copy for each
/// receiver.
package struct MessageTracker: Sendable {
  package struct Counts: Equatable, Sendable {
    package var sent = 0, received = 0, lost = 0
    /// Further arrivals and losses of a copy that the network has repeated.
    package var duplicates = 0
    package var pending: Int { sent - received - lost }
  }

  private struct Sending: Sendable {
    let event: Event
    let copies: Int
    var reached: Set<NodeID> = []
  }

  /// By `StatementKind`, with forwarded requests at 0.
  package private(set) var counts = [Counts](repeating: Counts(), count: 256)
  package private(set) var roster = ReplicaRoster()
  /// The number of machines of each replica.
  private var homes: [NodeID: Int] = [:]
  /// Sendings with copies under way, by their sender's name and their content.
  private var open: [Key: [Sending]] = [:]

  private struct Key: Hashable {
    let sender: NodeID
    let message: MessageSummary
  }

  /// For an arrival or a loss, returns the event of its sending.
  mutating func add(_ event: Event) -> Event? {
    roster.record(event)
    switch event.content {
    case .machinePresent(let name, _): homes[NodeID(name), default: 0] += 1
    case .messageSent(let message, let receiver):
      let own = name(of: event.actor)
      let copies = receiver == .noNode ? roster.end - (homes[own] ?? 0) : homes[receiver] ?? 0
      guard copies > 0, receiver != own else { break }
      counts[Int(message.kind?.rawValue ?? 0)].sent += copies
      open[Key(sender: own, message: message), default: []].append(
        Sending(event: event, copies: copies))
    case .messageReceived(let message, let signer), .messageLost(let message, let signer):
      // Any member may have forwarded the message.
      var sending = settle(message, event, from: name(of: signer))
      for other in 0..<min(roster.end, 64) where sending == nil {
        sending = settle(message, event, from: NodeID(other), isForwarded: true)
      }
      let fate = event.kind == .messageLost ? \Counts.lost : \.received
      counts[Int(message.kind?.rawValue ?? 0)][keyPath: sending == nil ? \.duplicates : fate] += 1
      return sending
    default: break
    }
    return nil
  }

  private mutating func settle(
    _ message: MessageSummary, _ event: Event, from sender: NodeID, isForwarded: Bool = false
  ) -> Event? {
    let key = Key(sender: sender, message: message)
    let receiver = name(of: event.actor)
    guard sender != receiver, var sendings = open.removeValue(forKey: key) else { return nil }
    defer { open[key] = sendings.isEmpty ? nil : sendings }
    // A correct member's broadcasts are its own.
    let mayBeToAll = !isForwarded || roster.isByzantine(sender)
    let matches = sendings.indices.suffix(256).filter { index in
      let target = sendings[index].event.subject
      return (target == receiver || target == .noNode && mayBeToAll)
        && !sendings[index].reached.contains(event.actor)
    }
    // Most losses are recorded at once.
    let isInstant = { sendings[$0].event.time == event.time && event.kind == .messageLost }
    guard let index = matches.last(where: isInstant) ?? matches.first else { return nil }
    sendings[index].reached.insert(event.actor)
    let isSettled = sendings[index].reached.count == sendings[index].copies
    return isSettled ? sendings.remove(at: index).event : sendings[index].event
  }

  private func name(of node: NodeID) -> NodeID { roster.name(of: node).map { NodeID($0) } ?? node }
}
