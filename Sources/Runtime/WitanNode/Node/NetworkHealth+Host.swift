import Witan
import WitanClient

extension NetworkHealth {
  /// The network as a member sees it.
  init(seenBy host: borrowing Host, with status: NodeStatus) {
    let replica = host.replica
    let members = replica.currentMembers
    let senders = host.engine.statistics.senders
    var reports: [ReplicaID: Report] = [:]
    for (peer, standing, unheard) in replica.peerStandings where status.connected.contains(peer) {
      reports[peer] = Report(
        Standing(standing), unheard: unheard,
        clockOffset: senders[.replica(peer)]?.clockOffset ?? .zero)
    }
    let own: Standing =
      status.votes
      ? .voting : status.isRejoining ? .rejoining : status.lacksState ? .lackingState : .notVoting
    let unconnected = members.members.map(\.id).filter {
      $0 != replica.id && !status.connected.contains($0)
    }
    reports[replica.id] = Report(
      own, unheard: unconnected + replica.unheardMembers, clockOffset: .zero)

    // A member whose key was replaced is trusted again.
    let convicted = replica.gatheredEvidence.filter { proof in
      let key = replica.verifier.members(of: proof.epoch)?.members.first { $0.id == proof.culprit }?
        .key
      return members.members.contains { $0.key == key }
    }
    self.init(of: members, reports: reports, convicted: Set(convicted.map(\.culprit)).sorted())
  }
}

extension NetworkHealth.Standing {
  fileprivate init(_ reported: StatusBody.Standing) {
    switch reported {
    case .voting: self = .voting
    case .rejoining: self = .rejoining
    case .lackingState: self = .lackingState
    }
  }
}
