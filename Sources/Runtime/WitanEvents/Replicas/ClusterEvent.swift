import Witan

/// What happened at a node of a cluster. Recorders write these, and the monitor, the trace and the
/// timeline read them. An ``Event`` adds the time and the node.
///
/// In a file, each case is a JSON object whose keys are the case's labels. So renaming a case or a
/// label changes the format of recordings.
public enum ClusterEvent: Hashable, Sendable, Codable {
  // MARK: Machines

  /// With stakes, `powerOfOne` is the number of tokens that count as one vote.
  case networkBegan(powerOfOne: UInt64, window: UInt64)
  case machinePresent(name: ReplicaID, isByzantine: Bool)
  case machineStarted(earlierStarts: UInt64)
  case machineDied(cause: DownCause)
  case machinePaused
  case machineResumed
  /// The network is split into `parts` sides, and the machine is on the side `part`.
  case machineParted(part: Int, parts: Int)
  /// A fault of the scenario begins or ends. `text` is the fault as the scenario states it.
  case faultPlanned(fault: PlannedFaultKind, machines: [Int], begins: Bool, text: String)
  case timerFired(timer: String)
  case mempoolChanged(requests: UInt64, permille: Int)

  // MARK: Epochs and views

  case epochEntered(epoch: Epoch, members: Int)
  /// A member of the last recorded epoch. The leader of view 0 comes first.
  case memberSeated(member: ReplicaID, power: VotingPower, seat: Int)
  case membersRefused(sequence: SequenceNumber)
  case viewEntered(view: View, leader: ReplicaID)
  case viewAwaited(view: View)
  case leaderSuspected(leader: ReplicaID, nextView: View, reason: SuspicionReason, text: String)

  // MARK: Messages

  /// The receiver is `.noNode` for a message to all.
  case messageSent(MessageSummary, receiver: NodeID)
  case messageReceived(MessageSummary, signer: NodeID)
  case messageLost(MessageSummary, signer: NodeID)
  case messageRefused(message: StatementKind?, signer: NodeID, reason: RefusalReason)

  // MARK: Blocks

  case proposalAccepted(sequence: SequenceNumber, digest: ShortDigest, view: View)
  case proposalRefused(sequence: SequenceNumber, digest: ShortDigest, code: UInt64)
  case prepared(sequence: SequenceNumber, digest: ShortDigest, view: View)
  /// `seats` are the positions, in the epoch's list of members, of the signers of the commits.
  case decided(
    sequence: SequenceNumber, digest: ShortDigest, view: View, proposer: ReplicaID, seats: [Int])
  case executed(sequence: SequenceNumber, digest: ShortDigest, proposer: ReplicaID, requests: Int)
  case claimsProved(sequence: SequenceNumber, claims: Int, difficulty: UInt64)

  // MARK: States

  case checkpointReached(sequence: SequenceNumber, root: ShortDigest)
  case checkpointStable(sequence: SequenceNumber, digest: ShortDigest)
  case transferStarted(sequence: SequenceNumber)
  case stateInstalled(sequence: SequenceNumber, root: ShortDigest)
  case stateRestored(sequence: SequenceNumber, root: ShortDigest)
  case stateDiverged(sequence: SequenceNumber, root: ShortDigest, isDamaged: Bool)

  // MARK: Faults and rewards

  case misbehaved(act: ByzantineAct)
  /// Only the first event for each culprit and fault has the encoded evidence.
  case evidenceFound(Conviction, evidence: [UInt8]?)
  case verdictGiven(
    sequence: SequenceNumber, validator: ReplicaID, claim: ShortDigest, isRight: Bool)
  case rewardPaid(sequence: SequenceNumber, validator: ReplicaID, units: UInt64)
  case slashed(sequence: SequenceNumber, validator: ReplicaID, units: UInt64, offence: String)

  // MARK: Clients

  case requestSent(number: UInt64, operations: Int, isUnawaited: Bool)
  case requestReceived(number: UInt64, client: NodeID)
  case readAsked(read: ReadKind, since: SequenceNumber)
  case replySent(number: UInt64, client: NodeID)
  case askingEnded(outcome: AskingOutcome, sequence: SequenceNumber?)

  // MARK: Simulations

  case simulationStart(machines: UInt64)
  case simulationEnd(events: UInt64)
  case violationFound(
    sequence: SequenceNumber?, microsecond: Micros, guarantee: Guarantee, text: String,
    story: FailureStory?)
  case runJudged(violations: UInt64)
  case scenarioRun(exceedsFaultBound: Bool, scenario: String)
}

extension ClusterEvent {
  /// The digest of the message, block or state that the event is about.
  package var digest: ShortDigest? {
    switch self {
    case .messageSent(let message, _), .messageReceived(let message, _),
      .messageLost(let message, _):
      message.digest
    case .proposalAccepted(_, let digest, _), .proposalRefused(_, let digest, _),
      .prepared(_, let digest, _), .decided(_, let digest, _, _, _), .executed(_, let digest, _, _),
      .checkpointReached(_, let digest), .checkpointStable(_, let digest),
      .stateInstalled(_, let digest), .stateRestored(_, let digest),
      .stateDiverged(_, let digest, _):
      digest
    default: nil
    }
  }

  /// The kind, the block and the other node of the event, by which filters select it.
  var index: (kind: EventKind, sequence: SequenceNumber?, subject: NodeID) {
    switch self {
    case .networkBegan: (.networkBegan, nil, .noNode)
    case .machinePresent(let name, _): (.machinePresent, nil, NodeID(name))
    case .machineStarted: (.machineStarted, nil, .noNode)
    case .machineDied: (.machineDied, nil, .noNode)
    case .machinePaused: (.machinePaused, nil, .noNode)
    case .machineResumed: (.machineResumed, nil, .noNode)
    case .machineParted: (.machineParted, nil, .noNode)
    case .faultPlanned: (.faultPlanned, nil, .noNode)
    case .timerFired: (.timerFired, nil, .noNode)
    case .mempoolChanged: (.mempoolChanged, nil, .noNode)
    case .epochEntered: (.epochEntered, nil, .noNode)
    case .memberSeated(let member, _, _): (.memberSeated, nil, NodeID(member))
    case .membersRefused(let block): (.membersRefused, block, .noNode)
    case .viewEntered(_, let leader): (.viewEntered, nil, NodeID(leader))
    case .viewAwaited: (.viewAwaited, nil, .noNode)
    case .leaderSuspected(let leader, _, _, _): (.leaderSuspected, nil, NodeID(leader))
    case .messageSent(let message, let receiver): (.messageSent, message.sequence, receiver)
    case .messageReceived(let message, let signer): (.messageReceived, message.sequence, signer)
    case .messageLost(let message, let signer): (.messageLost, message.sequence, signer)
    case .messageRefused(_, let signer, _): (.messageRefused, nil, signer)
    case .proposalAccepted(let block, _, _): (.proposalAccepted, block, .noNode)
    case .proposalRefused(let block, _, _): (.proposalRefused, block, .noNode)
    case .prepared(let block, _, _): (.prepared, block, .noNode)
    case .decided(let block, _, _, let proposer, _): (.decided, block, NodeID(proposer))
    case .executed(let block, _, let proposer, _): (.executed, block, NodeID(proposer))
    case .claimsProved(let block, _, _): (.claimsProved, block, .noNode)
    case .checkpointReached(let block, _): (.checkpointReached, block, .noNode)
    case .checkpointStable(let block, _): (.checkpointStable, block, .noNode)
    case .transferStarted(let block): (.transferStarted, block, .noNode)
    case .stateInstalled(let block, _): (.stateInstalled, block, .noNode)
    case .stateRestored(let block, _): (.stateRestored, block, .noNode)
    case .stateDiverged(let block, _, _): (.stateDiverged, block, .noNode)
    case .misbehaved: (.misbehaved, nil, .noNode)
    case .evidenceFound(let fault, _): (.evidenceFound, fault.sequence, NodeID(fault.culprit))
    case .verdictGiven(let block, let validator, _, _): (.verdictGiven, block, NodeID(validator))
    case .rewardPaid(let block, let validator, _): (.rewardPaid, block, NodeID(validator))
    case .slashed(let block, let validator, _, _): (.slashed, block, NodeID(validator))
    case .requestSent: (.requestSent, nil, .noNode)
    case .requestReceived(_, let client): (.requestReceived, nil, client)
    case .readAsked: (.readAsked, nil, .noNode)
    case .replySent(_, let client): (.replySent, nil, client)
    case .askingEnded(_, let block): (.askingEnded, block, .noNode)
    case .simulationStart: (.simulationStart, nil, .noNode)
    case .simulationEnd: (.simulationEnd, nil, .noNode)
    case .violationFound(let block, _, _, _, _): (.violationFound, block, .noNode)
    case .runJudged: (.runJudged, nil, .noNode)
    case .scenarioRun: (.scenarioRun, nil, .noNode)
    }
  }
}

/// The first eight bytes of a digest, which identify a block, a state or a claim in events.
public struct ShortDigest: Hashable, Sendable, Codable, CustomStringConvertible {
  public let rawValue: UInt64

  public init(rawValue: UInt64) { self.rawValue = rawValue }

  /// Sixteen hexadecimal digits.
  public var description: String {
    let digits = String(rawValue, radix: 16)
    return String(repeating: "0", count: 16 - digits.utf8.count) + digits
  }
}

extension Digest {
  /// The digest as events record it.
  public var shortened: ShortDigest {
    ShortDigest(rawValue: withBytes { UInt64(bigEndian: $0.loadUnaligned(as: UInt64.self)) })
  }
}

/// The part of a message that events keep.
public struct MessageSummary: Hashable, Sendable, Codable {
  /// Nil for a forwarded request.
  public var kind: StatementKind?
  public var view: View = 0
  public var sequence: SequenceNumber?
  public var digest: ShortDigest

  private enum CodingKeys: String, CodingKey {
    case kind = "message"
    case view, sequence, digest
  }
}

extension MessageSummary {
  init(_ statement: Statement) {
    self.init(
      kind: statement.kind, view: statement.view,
      sequence: statement.sequence == 0 || statement.kind == .endorsement
        ? nil : statement.sequence,
      digest: statement.digest.shortened)
  }
}

/// An offence, with the place and digest of one of the statements that show it.
public struct Conviction: Hashable, Sendable, Codable {
  public let culprit: ReplicaID
  public let fault: EvidenceKind
  public let view: View
  public let sequence: SequenceNumber?
  public let digest: ShortDigest
}

/// The part of a run's verdict that a violation concerns.
public enum Guarantee: String, Sendable, Codable {
  case liveness, safety
  /// Memory stays within its bounds, and queues become empty.
  case resources
}
