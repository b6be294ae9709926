import Witan

/// What happened at a node of a cluster. Recorders write these, and the monitor, the trace and the
/// timeline read them. An ``Event`` adds the time and the node, and stores them without loss.
///
/// Blocks, state roots and claims appear as the first eight bytes of their digests.
public enum ClusterEvent: Hashable, Sendable {
  // MARK: Machines

  /// With stakes, `powerOfOne` is the number of tokens that count as one vote.
  case networkBegan(powerOfOne: UInt64, window: UInt64)
  case machinePresent(name: ReplicaID, isByzantine: Bool)
  case machineStarted(earlierStarts: UInt64)
  case machineDied(DownCause)
  case machinePaused
  case machineResumed
  case machineParted(part: UInt64, parts: Int)
  /// `machines` has a bit for each of the first 64.
  case faultPlanned(PlannedFaultKind, machines: UInt64, begins: Bool)
  case timerFired(UInt8)
  case mempoolChanged(requests: UInt64, permille: Int)

  // MARK: Epochs and views

  case epochEntered(Epoch, members: Int)
  /// A member of the last recorded epoch. The leader of view 0 comes first.
  case memberSeated(ReplicaID, power: VotingPower, seat: Int)
  case membersRefused(SequenceNumber)
  case viewEntered(View, leader: ReplicaID)
  case viewAwaited(View)
  case leaderSuspected(ReplicaID, nextView: View, SuspicionReason, measure: UInt64)

  // MARK: Messages

  /// The receiver is `.noNode` for a message to all.
  case messageSent(MessageSummary, receiver: NodeID)
  case messageReceived(MessageSummary, signer: NodeID)
  case messageLost(MessageSummary, signer: NodeID)
  case messageRefused(StatementKind?, signer: NodeID, RefusalReason)

  // MARK: Blocks

  case proposalAccepted(SequenceNumber, block: UInt64, View)
  case proposalRefused(SequenceNumber, block: UInt64, code: UInt64)
  case prepared(SequenceNumber, block: UInt64, View)
  case decided(SequenceNumber, block: UInt64, View, proposer: ReplicaID)
  /// `seats` has a bit for each of 64 seats.
  case decisionSigned(SequenceNumber, seats: UInt64, firstSeat: Int)
  case executed(SequenceNumber, block: UInt64, proposer: ReplicaID, requests: Int)
  case claimsProved(SequenceNumber, claims: Int, difficulty: UInt64)

  // MARK: States

  case checkpointReached(SequenceNumber, root: UInt64)
  case checkpointStable(SequenceNumber, block: UInt64)
  case transferStarted(SequenceNumber)
  case stateInstalled(SequenceNumber, root: UInt64)
  case stateRestored(SequenceNumber, root: UInt64)
  case stateDiverged(SequenceNumber, root: UInt64, isDamaged: Bool)

  // MARK: Faults and rewards

  case misbehaved(ByzantineAct)
  case faultProved(Conviction)
  /// Up to eight bytes of the proof of the last fault.
  case evidencePiece([UInt8], culprit: ReplicaID)
  case verdictGiven(SequenceNumber, validator: ReplicaID, claim: UInt64, isRight: Bool)
  case rewardPaid(SequenceNumber, validator: ReplicaID, units: UInt64)
  case slashed(SequenceNumber, validator: ReplicaID, units: UInt64, offence: UInt8)

  // MARK: Clients

  case requestSent(number: UInt64, operations: Int, isUnawaited: Bool)
  case requestReceived(number: UInt64, client: NodeID)
  case readAsked(ReadKind, since: SequenceNumber)
  case replySent(number: UInt64, client: NodeID)
  case askingEnded(AskingOutcome, SequenceNumber?)

  // MARK: Simulations

  case simulationStart(machines: UInt64)
  case simulationEnd(events: UInt64)
  case violationFound(SequenceNumber?, instant: Micros, of: Guarantee)
  case runJudged(violations: UInt64)
  case scenarioRun(exceedsFaultBound: Bool)
  /// Up to eight bytes of a text that belongs to the last other event.
  case textPiece([UInt8])
}

/// The part of a message that events keep.
public struct MessageSummary: Hashable, Sendable {
  /// Nil for a forwarded request.
  public var kind: StatementKind?
  public var view: View = 0
  public var sequence: SequenceNumber?
  /// The first eight bytes of its digest.
  public var digest: UInt64
}

extension MessageSummary {
  init(_ statement: Statement) {
    self.init(
      kind: statement.kind, view: statement.view,
      sequence: statement.sequence == 0 ? nil : statement.sequence, digest: statement.digest.mark)
  }
}

/// A proved fault, with the place and digest of one of the statements that prove it.
public struct Conviction: Hashable, Sendable {
  public let culprit: ReplicaID
  public let fault: ProvedFault
  public let view: View
  public let sequence: SequenceNumber?
  public let digest: UInt64
}

/// The part of a run's verdict that a violation concerns.
public enum Guarantee: UInt8, Sendable {
  case liveness, safety
  /// Memory stays within its bounds, and queues become empty.
  case resources
}
