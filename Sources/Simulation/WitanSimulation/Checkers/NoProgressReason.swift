import Witan

/// The connections between correct machines.
struct Connections: Sendable {
  let members: Membership
  /// The largest group found of running correct members that all reach each other: a quorum if
  /// there is one.
  let core: NodeSet
  /// The voting power of the core.
  let power: VotingPower

  init(in cluster: Cluster, among chosen: NodeSet? = nil) {
    let faulty = cluster.faulty
    var members = cluster.genesis.members
    var epoch: Epoch = 0
    // If all that know of an epoch are down, a quorum of the one before must certify its end again.
    for node in cluster.machines.indices where !faulty.contains(node) && cluster.machines[node].isUp
    {
      guard cluster.machines[node].host.engine.replica.epoch > epoch else { continue }
      epoch = cluster.machines[node].host.engine.replica.epoch
      members = cluster.machines[node].host.engine.replica.currentMembers
    }
    self.members = members
    let live = cluster.machines.indices.filter { node in
      chosen?.contains(node) ?? true && !faulty.contains(node)
        && cluster.machines[node].state == .running
        && !cluster.machines[node].disk.isFull && members.seat(of: cluster.machines[node].id) != nil
    }
    func power(of nodes: some Sequence<Int>) -> VotingPower {
      members.power(of: nodes.map { cluster.machines[$0].id })
    }
    func grown(_ group: [Int]) -> [Int] {
      live.reduce(into: group) { group, node in
        if group.allSatisfy({ $0 != node && cluster.fabric.connects($0, node) }) {
          group.append(node)
        }
      }
    }
    var core: [Int] = []
    var most: VotingPower = 0
    // With cuts between groups, the neighbours of any member of a group are the group.
    for first in live {
      let near = live.filter { $0 == first || cluster.fabric.connects(first, $0) }
      guard power(of: near) > most else { continue }
      let group = grown([first])
      if power(of: group) > most {
        core = group
        most = power(of: group)
      }
      if group.count == live.count { break }
    }
    // With one-way or partial cuts, the greedy search may have chosen the wrong members.
    if !members.quorum.isReached(by: most), members.quorum.isReached(by: power(of: live)) {
      let heard = live.map { node in
        NodeSet(live.filter { $0 == node || cluster.fabric.connects($0, node) })
      }
      let circles = Dictionary(grouping: live.indices) { heard[$0] }.map { heard, indices in
        let nodes = indices.map { live[$0] }
        return QuorumSearch.Circle(nodes: nodes, power: power(of: nodes), heard: heard)
      }
      var search = QuorumSearch(threshold: members.quorum.threshold)
      if let found = search.quorum(of: circles.sorted { $0.nodes[0] < $1.nodes[0] }) {
        core = grown(found.flatMap(\.nodes))
        most = power(of: core)
      }
    }
    self.core = NodeSet(core)
    self.power = most
  }

  /// Whether a quorum of correct members is connected.
  var hasQuorum: Bool { members.quorum.isReached(by: power) }
}

/// The reason why no progress can be demanded.
package enum NoProgressReason: Hashable, Sendable, CustomStringConvertible {
  /// The connected correct members are less than a quorum: without the faulty ones, nothing can be
  /// decided.
  case noQuorum(connected: VotingPower, needed: VotingPower)
  /// The faulty members exceed the fault bound.
  case tooManyFaulty(VotingPower, bound: VotingPower)
  /// So many members have a bug, or have voted for a state that a bug caused, that the others are
  /// less than a quorum. A member votes once for each checkpoint, so only a successor genesis may
  /// help.
  case split

  /// Checks the present state of a cluster; nil if progress can be demanded.
  package init?(for cluster: Cluster) { self.init(for: cluster, Connections(in: cluster)) }

  init?(for cluster: Cluster, _ connections: Connections) {
    let quorum = connections.members.quorum
    let power = connections.members.power(of: Set(cluster.faulty.map(cluster.name(of:))))
    // Members that lost their journal count as faulty until they vote again.
    let voters = connections.core.filter { cluster.machines[$0].isFit }
    // Some have a bug, or are bound to a wrong vote for a checkpoint that none has seen certified.
    let stable = connections.core.map { cluster.replica(at: $0).stableSequence }.max() ?? 0
    let sound = voters.filter {
      cluster.machines[$0].bug == nil && cluster.machines[$0].lastWrongVote <= stable
    }.map(cluster.name(of:))
    let voting = connections.members.power(of: voters.map(cluster.name(of:)))
    if power > quorum.faultBound {
      self = .tooManyFaulty(power, bound: quorum.faultBound)
    } else if !quorum.isReached(by: voting) {
      self = .noQuorum(connected: voting, needed: quorum.threshold)
    } else if !quorum.isReached(by: connections.members.power(of: sound)) {
      self = .split
    } else {
      return nil
    }
  }

  package var description: String {
    switch self {
    case .noQuorum(let connected, let needed):
      "the correct members that run and hear each other weigh \(connected); a quorum weighs \(needed)"
    case .tooManyFaulty(let power, let bound):
      "faulty members weigh \(power); the network tolerates \(bound)"
    case .split: "bugs have left no quorum that can vote for one state"
    }
  }
}
