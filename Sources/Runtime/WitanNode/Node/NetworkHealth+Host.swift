import Witan
import WitanClient

extension NetworkHealth {
  /// The network as a member sees it.
  init(
    seenBy host: borrowing Host, with status: NodeStatus, _ frontier: inout ExecutionFrontier,
    at now: Micros
  ) {
    let replica = host.replica
    let members = replica.currentMembers
    let senders = host.engine.statistics.senders
    let peers = replica.peerStandings.filter { status.connected.contains($0.peer) }
    var executed = [replica.id: replica.executed]
    for peer in peers { executed[peer.peer] = peer.executed }
    frontier.record(executed, among: members, at: now)

    var reports: [ReplicaID: Report] = [:]
    for peer in peers {
      reports[peer.peer] = Report(
        Standing(peer.standing), unheard: peer.unheard,
        clockOffset: senders[.replica(peer.peer)]?.clockOffset ?? .zero,
        lag: frontier.lag(after: peer.executed, at: peer.at))
    }
    let own: Standing =
      status.votes
      ? .voting : status.isRejoining ? .rejoining : status.lacksState ? .lackingState : .notVoting
    let unconnected = members.members.map(\.id).filter {
      $0 != replica.id && !status.connected.contains($0)
    }
    reports[replica.id] = Report(
      own, unheard: unconnected + replica.unheardMembers, clockOffset: .zero,
      lag: frontier.lag(after: replica.executed, at: now))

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
