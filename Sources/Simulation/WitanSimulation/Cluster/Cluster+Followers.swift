import Witan

/// Followers are machines like all others. They form a tree below the members.
extension Cluster {
  /// The last block that all running correct followers have executed, or nil without any.
  package var followedByAll: SequenceNumber? {
    fabric.followers.lazy.filter { machines[$0].isUp && machines[$0].isHonest }
      .map { machines[$0].host.engine.replica.executed }.min()
  }

  /// Half of the followers, but at most eight, ask all members in turn. Each of the others has two
  /// sources above it.
  func sources(of replica: Int) -> [ReplicaID] {
    let all = fabric.followers
    guard all.contains(replica) else { return [] }
    let place = replica - all.lowerBound
    let width = min(8, (all.count + 1) / 2)
    guard place >= width else {
      return (0..<configuration.replicas).map {
        ReplicaID(UInt32(($0 + place) % configuration.replicas))
      }
    }
    let parent = (place - width) / width
    return [parent, parent ^ 1].filter { $0 < place }.map { ReplicaID(UInt32(all.lowerBound + $0)) }
  }

  mutating func findSeatedFollowers(knownTo sender: Int) {
    let members = machines[sender].host.engine.replica.currentMembers.members
    fabric.seatedFollowers = members.map { Int($0.id.rawValue) }.filter(fabric.followers.contains)
  }

  /// The admitted followers that a chain of repaired sources links to some
  /// members.
  func followers(fedBy members: NodeSet, among repaired: NodeSet) -> [Int] {
    let faulty = faulty
    let admitted = Set(governance.followers.map(\.id))
    var reached = members
    return fabric.followers.filter { node in
      let isFed = sources(of: node).map { Int($0.rawValue) }.contains {
        reached.contains($0) && hasLineage(at: $0, for: node)
      }
      guard isFed, admitted.contains(name(of: node)), !faulty.contains(node),
        repaired.contains(node), machines[node].isUp
      else { return false }
      reached.insert(node)
      return true
    }
  }

  /// A source that started from a trusted checkpoint can't prove the earlier changes of members.
  private func hasLineage(at source: Int, for follower: Int) -> Bool {
    machines[source].trusted?.certificate.epoch ?? 0 <= machines[follower].host.verifier.latestEpoch
  }

  /// A removed follower must get no later block, unless it has become a member.
  mutating func checkFeed(_ step: Engine.Output, at index: Int) {
    guard case .message(.feed(let feed), let receiver?) = step else { return }
    guard case .decision(let decision) = feed.body.content,
      let removal = administration.removedFollowers[receiver], decision.sequence >= removal
    else { return }
    let verifier = machines[index].host.verifier
    let wasMember = (0...verifier.latestEpoch.rawValue).contains {
      verifier.members(of: Epoch($0)).map { $0.seat(of: receiver) != nil } ?? true
    }
    guard !wasMember else { return }
    let detail =
      "it feeds block \(decision.sequence) to \(receiver), which block \(removal) has removed"
    fabric.emit(.reports, index, .lapsed(detail, kind: .disclosure))
  }

  /// Notes the followers that a machine's state lacks before it executes a block.
  mutating func recordRemovedFollowers(in governance: Governance, before block: SequenceNumber) {
    guard administration.isActive else { return }
    for follower in genesis.followers {
      let removal = administration.removedFollowers[follower.id] ?? block.previous
      if !governance.followers.contains(follower) {
        administration.removedFollowers[follower.id] = removal
      } else if block > removal {
        administration.removedFollowers[follower.id] = nil
      }
    }
  }
}
