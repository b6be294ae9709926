import Witan
import WitanCrypto

/// Collects the milestones that the correct machines of a run reach.
public struct MilestoneWatch: Sendable {
  private struct Place: Sendable {
    var executed: SequenceNumber = 0
    /// The view that it asked for; nil in an open view.
    var asked: View?
    var isFetching = false
    var epoch: Epoch = 0
  }

  public private(set) var reached = Milestones()
  private var places: [Place]
  private var proposedIn: [Digest: View] = [:]
  private var members: Membership
  private let horizon: UInt64
  /// The highest executed sequence number, and the last one at which each client's request ran.
  private var frontier: SequenceNumber = 0
  private var sessions: [PublicKey: SequenceNumber] = [:]

  init(of cluster: Cluster) {
    places = Array(repeating: Place(), count: cluster.machineCount)
    members = cluster.genesis.members
    horizon = cluster.genesis.parameters.sessionHorizon
  }

  /// The number of proposals remembered.
  private static let proposalLimit = 4_096

  mutating func note(_ milestone: Milestone) { reached.insert(milestone) }

  /// Processes an observation of a correct machine or a client.
  mutating func observe(_ observation: Observation) {
    let node = observation.node
    if case .finished(let finished) = observation.event { return observe(finished.completion) }
    guard places.indices.contains(node) else { return }
    switch observation.event {
    case .report(let report): observe(report, at: node)
    case .executed(let execution):
      places[node].executed = execution.sequence
      note(.decided)
      follow(execution)
    case .diskFull: note(.diskFull)
    case .died:
      note(.crash)
      if places[node].isFetching { note(.crashInTransfer) }
      if places[node].asked != nil { note(.crashInViewChange) }
      places[node].isFetching = false
      places[node].asked = nil
    case .unfit: note(.diskDamaged)
    case .denounced: note(.falseVote)
    case .started(let life) where life > 0: note(.restart)
    case .restored(let sequence, _):
      places[node].executed = sequence
      if sequence > 0 { note(.restartFromState) }
    case .installed(let summary): places[node].executed = summary.sequence
    // Requests with number 0 only query the network's sequence number, and are expired on purpose.
    case .replied(let reply):
      if reply.body.outcome == .refused(.expired), reply.body.number > 0 { note(.requestExpired) }
    default: break
    }
  }

  private mutating func follow(_ execution: Execution) {
    guard execution.sequence > frontier, !reached.contains(.sessionForgotten) else { return }
    frontier = execution.sequence
    for request in execution.requests { sessions[request.client] = frontier }
    let isForgotten = sessions.values.contains { frontier.distance(after: $0) > horizon }
    if isForgotten { note(.sessionForgotten) }
  }

  private mutating func observe(_ completion: ClientSession.Completion) {
    switch completion {
    case .unknown: note(.unknownFate)
    case .unanswered: note(.unanswered)
    default: break
    }
  }

  private mutating func observe(_ report: Report, at node: Int) {
    switch report {
    case .accepted(let sequence, let digest, let view):
      if sequence > places[node].executed.next { note(.pipelined) }
      if proposedIn.count < Self.proposalLimit {
        proposedIn[digest] = min(view, proposedIn[digest] ?? view)
      }
    case .prepared(_, let digest, let view):
      if let first = proposedIn[digest], first < view { note(.carriedOver) }
    case .suspected(_, let view, let reason):
      leave(for: view, at: node)
      observe(reason)
    case .turnEnded(_, let view):
      leave(for: view, at: node)
      note(.turnOver)
    case .enteredView(_, let view, _):
      if view > 0 { note(.viewOpened) }
      places[node].asked = nil
    case .enteredEpoch(let epoch, let members): observe(epoch, members, at: node)
    case .stable:
      note(.checkpoint)
      if places[node].asked != nil { note(.checkpointInViewChange) }
    case .transferBegan:
      places[node].isFetching = true
      if places[node].asked != nil { note(.transferInViewChange) }
    case .transferEnded:
      places[node].isFetching = false
      note(.stateTransfer)
    case .votesAgain: note(.votesAgain)
    case .evidence: note(.evidence)
    case .invalidChunk: note(.stateLie)
    case .refusedBlock: note(.blockRefused)
    case .rejected(let rejection, _, _): if rejection.provesFault { note(.refusal) }
    case .decided, .executed, .impossibleMembers, .diverged: break
    }
  }

  private mutating func leave(for view: View, at node: Int) {
    if places[node].asked != nil { note(.viewChangesInARow) }
    places[node].asked = view
    if places.contains(where: { $0.asked.map { $0 != view } ?? false }) {
      note(.viewChangesAtOnce)
    }
  }

  private mutating func observe(_ epoch: Epoch, _ members: Membership, at node: Int) {
    guard epoch > places[node].epoch else { return }
    note(.epoch)
    if places[node].asked != nil { note(.epochInViewChange) }
    places[node].asked = nil
    places[node].epoch = epoch
    if members.members != self.members.members { note(.membersChanged) }
    self.members = members
  }

  private mutating func observe(_ reason: Suspicion) {
    switch reason {
    case .noProgress: note(.leaderIdle)
    case .equivocated: note(.leaderEquivocated)
    case .broke: note(.leaderBroke)
    case .refusedBlock: note(.blockRefused)
    case .viewNeverOpened, .joined, .superseded: break
    }
  }
}
