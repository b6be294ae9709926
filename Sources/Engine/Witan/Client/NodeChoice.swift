/// Chooses the node that forwards the calls of clients which share their connections.
///
/// Calls go to the present node. A client whose call stalls repeats that call through the next node, and
/// then through the one after that. The node that brings the result becomes the present one. A call
/// that is merely slow thus doesn't move the other calls to a node that may not work.
///
/// Only what a client has verified ends a stall, because a faulty node may pass on some responses,
/// or those of some clients, and withhold the rest.
package struct NodeChoice<Client: Hashable & Sendable>: Sendable {
  package let nodes: [ReplicaID]
  private var index = 0
  /// The node that each stalled session of a client tries, and since when.
  private var attempts: [Client: [Int: (index: Int, since: Micros)]] = [:]

  /// `nodes` must not be empty. Calls begin with the first.
  package init(_ nodes: [ReplicaID]) { self.nodes = nodes }

  package var current: ReplicaID { nodes[index] }

  /// Returns the node to which a client sends its next frame. `waitingSince` is the value of
  /// `ClientEngine.waitingSince(in:)`.
  package mutating func node(
    for client: Client, session: Int = 0, waitingSince: Micros?, at now: Micros
  ) -> ReplicaID {
    guard let waitingSince else { return current }
    // A call can begin before the progress of the previous one is recorded, and follows that one.
    let attempt = attempts[client]?[session] ?? (index: index, since: waitingSince)
    guard now - max(attempt.since, waitingSince) >= AdmissionLimits.nodeTimeout else {
      return nodes[attempt.index]
    }
    let next = (attempt.index + 1) % nodes.count
    attempts[client, default: [:]][session] = (next, now)
    return nodes[next]
  }

  /// Call this when a response from this node has changed a session's `waitingSince`.
  package mutating func recordProgress(of client: Client, session: Int = 0, through node: ReplicaID)
  {
    if attempts[client]?.removeValue(forKey: session) != nil {
      index = nodes.firstIndex(of: node) ?? index
    }
  }

  /// Moves on to the next node, if this is the present one.
  package mutating func switchAway(from node: ReplicaID) {
    if node == current { index = (index + 1) % nodes.count }
  }

  package mutating func forgetAttempt(of client: Client) { attempts[client] = nil }
}
