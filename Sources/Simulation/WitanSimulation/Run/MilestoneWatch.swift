import Witan

/// Collects the milestones that the correct machines of a run reach.
package struct MilestoneWatch: Sendable {
  private struct Position: Sendable {
    var executed: SequenceNumber = 0
    /// The view that the machine has asked for in a view change; nil while it is in an open view.
    var asked: View?
    var isFetching = false
    /// The latest stable checkpoint of any machine at the time when this machine's state transfer
    /// began.
    var stableAtTransfer: SequenceNumber = 0
    var epoch: Epoch = 0
    var stable: SequenceNumber = 0
  }

  package private(set) var reached = Milestones()
  private var positions: [Position]
  private var viewChanges: ViewChangeWatch
  private var proposedIn: [Digest: View] = [:]
  private var members: Membership
  private var stable: SequenceNumber = 0
  private let parameters: Parameters
  /// The highest sequence number that any machine has executed. `sessions` has, for each client,
  /// the last block that contained one of its requests.
  private var frontier: SequenceNumber = 0
  private var sessions: [PublicKey: SequenceNumber] = [:]

  init(of cluster: Cluster) {
    positions = Array(repeating: Position(), count: cluster.machineCount)
    viewChanges = ViewChangeWatch(machines: cluster.machineCount)
    members = cluster.genesis.members
    parameters = cluster.genesis.parameters
  }

  /// The maximum number of entries in `proposedIn`.
  private static let proposalLimit = 4_096

  mutating func record(_ milestone: Milestone) { reached.insert(milestone) }

  /// Processes an observation of a correct machine or a client.
  mutating func observe(_ observation: Observation) {
    let node = observation.node
    if case .finished(let finished) = observation.event {
      if case .failure(.unknown) = finished.result { record(.unknownFate) }
      if case .failure(.unanswered) = finished.result { record(.unanswered) }
    }
    guard positions.indices.contains(node) else { return }
    viewChanges.observe(observation, adding: &reached)
    switch observation.event {
    case .report(let report): observe(report, at: node)
    case .sent(.fetchViewChanges, _): record(.viewChangeFetched)
    case .sent(.fetchBlock, _): record(.blockFetched)
    case .sent(.decision, _): record(.decisionSent)
    case .executed(let execution):
      positions[node].executed = execution.sequence
      record(.decided)
      follow(execution)
    case .diskFull: record(.diskFull)
    case .died:
      record(.crash)
      if positions[node].isFetching { record(.crashInTransfer) }
      if positions[node].asked != nil { record(.crashInViewChange) }
      positions[node].isFetching = false
      positions[node].asked = nil
    case .unfit(.journalDamaged): record(.diskDamaged)
    case .denounced: record(.falseVote)
    case .started(let life) where life > 0: record(.restart)
    case .restored(let sequence, _):
      positions[node].executed = sequence
      if sequence > 0 { record(.restartFromState) }
    case .installed(let summary): positions[node].executed = summary.sequence
    // A request with number 0 is a client's probe for the current sequence number. It is expired on
    // purpose, so its refusal doesn't count.
    case .replied(let reply):
      if reply.body.outcome == .refused(.expired), reply.body.number > 0 { record(.requestExpired) }
    default: break
    }
  }

  private mutating func follow(_ execution: Execution) {
    guard execution.sequence > frontier, !reached.contains(.sessionEvicted) else { return }
    frontier = execution.sequence
    for request in execution.requests { sessions[request.client] = frontier }
    let isIdle = sessions.values.contains { frontier.distance(after: $0) > 2 * parameters.window }
    if isIdle, sessions.count > parameters.sessionLimit { record(.sessionEvicted) }
  }

  private mutating func observe(_ report: Report, at node: Int) {
    switch report {
    case .accepted(let sequence, let digest, let view):
      if sequence > positions[node].executed.next { record(.pipelined) }
      let low = positions[node].stable
      if low > 0, sequence == low.advanced(by: parameters.window) { record(.windowFull) }
      if proposedIn.count < Self.proposalLimit {
        proposedIn[digest] = min(view, proposedIn[digest] ?? view)
      }
    case .prepared(_, let digest, let view):
      if let first = proposedIn[digest], first < view { record(.carriedOver) }
    case .suspected(_, let view, let reason):
      leave(for: view, at: node)
      observe(reason)
    case .turnEnded(_, let view):
      leave(for: view, at: node)
      record(.turnOver)
    case .enteredView(_, let view, _):
      if view > 0 { record(.viewOpened) }
      positions[node].asked = nil
    case .enteredEpoch(let epoch, let members):
      observe(epoch, members, at: node)
      if members.members.contains(where: { $0.power == 0 }) { record(.learner) }
    case .stable(let certificate):
      stable = max(stable, certificate.sequence)
      positions[node].stable = certificate.sequence
      record(.checkpoint)
      if positions[node].asked != nil { record(.checkpointInViewChange) }
    case .transferBegan:
      if !positions[node].isFetching { positions[node].stableAtTransfer = stable }
      positions[node].isFetching = true
      if positions[node].asked != nil { record(.transferInViewChange) }
    case .damaged: record(.stateDamaged)
    case .transferEnded:
      let passed = stable.distance(after: positions[node].stableAtTransfer)
      if passed >= 3 * parameters.checkpointInterval { record(.longTransfer) }
      positions[node].isFetching = false
      record(.stateTransfer)
    case .split: record(.split)
    case .outdated: record(.outdated)
    case .votesAgain: record(.votesAgain)
    case .evidence: record(.evidence)
    case .falseEndorsement: record(.falseEndorsement)
    case .invalidChunk: record(.falseState)
    case .refusedBlock: record(.blockRefused)
    case .rejected(let rejection, _, _): if rejection.impliesFaultySender { record(.refusal) }
    case .decided, .executed, .impossibleMembers, .diverged, .migrating, .failedMigration,
      .failedAlarm,
      .brokenInvariant:
      break
    }
  }

  private mutating func leave(for view: View, at node: Int) {
    if positions[node].asked != nil { record(.viewChangesInARow) }
    positions[node].asked = view
    if positions.contains(where: { $0.asked.map { $0 != view } ?? false }) {
      record(.viewChangesAtOnce)
    }
  }

  private mutating func observe(_ epoch: Epoch, _ members: Membership, at node: Int) {
    guard epoch > positions[node].epoch else { return }
    record(.epoch)
    if positions[node].asked != nil { record(.epochInViewChange) }
    positions[node].asked = nil
    positions[node].epoch = epoch
    if members.members != self.members.members { record(.membersChanged) }
    self.members = members
  }

  private mutating func observe(_ reason: Suspicion) {
    switch reason {
    case .noProgress: record(.leaderIdle)
    case .equivocated: record(.leaderEquivocated)
    case .broke: record(.leaderBroke)
    case .refusedBlock: record(.blockRefused)
    case .joined: record(.viewJoined)
    case .silentLeader: record(.leaderSkipped)
    case .viewNeverOpened, .superseded: break
    }
  }
}
