import Witan

/// The machines of a cluster with their replicas' names, and which of them are known to be
/// Byzantine.
package struct ReplicaRoster: Sendable {
  struct Entry: Sendable {
    let name: ReplicaID
    var isByzantine: Bool
  }

  private var entries: [NodeID: Entry] = [:]
  /// The number after that of the last machine. Clients are numbered from there.
  package private(set) var end = 0

  package init() {}

  package var machines: [NodeID] { entries.keys.sorted() }

  /// Twins count once.
  package var replicaCount: Int { Set(entries.values.map(\.name)).count }

  package var hasByzantineMachines: Bool { entries.values.contains(where: \.isByzantine) }

  package func isByzantine(_ node: NodeID) -> Bool { entries[node]?.isByzantine == true }

  package func name(of node: NodeID) -> ReplicaID? { entries[node]?.name }

  /// A replica's name, with a prime for the second machine of twins, or a client's number.
  package func label(of node: NodeID) -> String {
    if let name = entries[node]?.name { return name == node.replica ? "\(name)" : "\(name)′" }
    let number = Int(node.rawValue)
    return node == .noNode || number < end ? "c?" : "c\(number - end)"
  }

  package mutating func record(_ event: Event) {
    guard event.kind == .misbehaved || event.kind == .machinePresent else { return }
    switch event.content {
    case .misbehaved(.isCorrupted): entries[event.actor]?.isByzantine = true
    case .machinePresent(let name, let isByzantine) where event.actor != .noNode:
      entries[event.actor] = Entry(name: name, isByzantine: isByzantine)
      end = max(end, Int(event.actor.rawValue) + 1)
    default: break
    }
  }
}

extension NodeID {
  package var replica: ReplicaID { ReplicaID(rawValue) }
}
