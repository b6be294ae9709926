/// The kind of an event, as a number. The numbers are part of the file format, and are never reused.
///
/// This module has the kinds of replicas. A study of other nodes adds its own, and names them in an
/// ``EventCatalogue``:
///
/// | numbers | kinds |
/// |---|---|
/// | 0 to 3 | those of any recording |
/// | 4 to 47 | free for a study |
/// | 48 to 55 | free for its messages, which arrive at the subject |
/// | 56 to 63 | free for what its actors find out about a subject |
/// | from 64 | those of replicas |
@frozen
public struct EventKind: Hashable, Sendable {
  public let rawValue: UInt8

  @inlinable public init(_ rawValue: UInt8) { self.rawValue = rawValue }

  /// Whether the event belongs to a PBFT cluster.
  public var isOfReplicas: Bool { rawValue >= 64 }

  // The generic operator is slow in unoptimised builds, and each `case` of a `switch` calls it.
  @inlinable public static func ~= (pattern: Self, kind: Self) -> Bool {
    pattern.rawValue == kind.rawValue
  }
}

extension EventKind {
  public static let simulationStart = EventKind(0)
  public static let simulationEnd = EventKind(1)
  public static let rewardPaid = EventKind(2)
  public static let slashed = EventKind(3)

  public static let networkBegan = EventKind(64)
  public static let machinePresent = EventKind(65)
  public static let machineStarted = EventKind(66)
  public static let machineDied = EventKind(67)
  public static let machinePaused = EventKind(68)
  public static let machineResumed = EventKind(69)
  public static let machineParted = EventKind(70)
  public static let faultPlanned = EventKind(71)
  public static let epochEntered = EventKind(72)
  public static let memberSeated = EventKind(73)
  public static let membersRefused = EventKind(74)
  public static let viewEntered = EventKind(75)
  public static let viewAwaited = EventKind(76)
  public static let leaderSuspected = EventKind(77)
  public static let messageSent = EventKind(78)
  public static let messageReceived = EventKind(79)
  public static let messageLost = EventKind(80)
  public static let messageRefused = EventKind(81)
  public static let requestReceived = EventKind(82)
  public static let timerFired = EventKind(83)
  public static let proposalAccepted = EventKind(84)
  public static let proposalRefused = EventKind(85)
  public static let prepared = EventKind(86)
  public static let decided = EventKind(87)
  public static let decisionSigned = EventKind(88)
  public static let executed = EventKind(89)
  public static let claimsProved = EventKind(90)
  public static let checkpointReached = EventKind(91)
  public static let checkpointStable = EventKind(92)
  public static let transferStarted = EventKind(93)
  public static let stateInstalled = EventKind(94)
  public static let stateRestored = EventKind(95)
  public static let stateDiverged = EventKind(96)
  public static let mempoolChanged = EventKind(97)
  public static let faultProved = EventKind(98)
  public static let evidencePiece = EventKind(99)
  public static let verdictGiven = EventKind(100)
  public static let requestSent = EventKind(101)
  public static let readAsked = EventKind(102)
  public static let replySent = EventKind(103)
  public static let askingEnded = EventKind(104)
  public static let misbehaved = EventKind(105)
  public static let violationFound = EventKind(106)
  public static let runJudged = EventKind(107)
  public static let scenarioRun = EventKind(108)
  public static let textPiece = EventKind(109)
}

extension EventCatalogue {
  /// The kinds of a PBFT cluster. `Documentation/Studies/Experiments.md` explains the columns.
  public static let replicas = EventCatalogue().adding([
    .simulationStart: .init("SIMULATION_START", value: "validators"),
    .simulationEnd: .init("SIMULATION_END", value: "events"),
    .rewardPaid: .init("REWARD_PAID", value: "units", detail: "for"),
    .slashed: .init("SLASHED", value: "units", detail: "for"),
    .networkBegan: .init("NETWORK_BEGAN", value: "power_of_one_vote", extra: "window"),
    .machinePresent: .init("MACHINE_PRESENT", detail: "byzantine"),
    .machineStarted: .init("MACHINE_STARTED", value: "life"),
    .machineDied: .init("MACHINE_DIED", detail: "cause"),
    .machinePaused: .init("MACHINE_PAUSED"),
    .machineResumed: .init("MACHINE_RESUMED"),
    .machineParted: .init("MACHINE_PARTED", value: "part", extra: "parts"),
    .faultPlanned: .init("FAULT_PLANNED", value: "machines", detail: "fault", extra: "begins"),
    .epochEntered: .init("EPOCH_ENTERED", value: "epoch", extra: "members"),
    .memberSeated: .init("MEMBER_SEATED", value: "power", extra: "seat"),
    .membersRefused: .init("MEMBERS_REFUSED"),
    .viewEntered: .init("VIEW_ENTERED", value: "view"),
    .viewAwaited: .init("VIEW_AWAITED", value: "view"),
    .leaderSuspected: .init("LEADER_SUSPECTED", value: "measure", detail: "reason", extra: "view"),
    .messageSent: .init("MESSAGE_SENT", value: "digest", detail: "message", extra: "view"),
    .messageReceived: .init("MESSAGE_RECEIVED", value: "digest", detail: "message", extra: "view"),
    .messageLost: .init("MESSAGE_LOST", value: "digest", detail: "message", extra: "view"),
    .messageRefused: .init("MESSAGE_REFUSED", detail: "reason", extra: "message"),
    .requestReceived: .init("REQUEST_RECEIVED", value: "number"),
    .timerFired: .init("TIMER_FIRED", detail: "timer"),
    .proposalAccepted: .init("PROPOSAL_ACCEPTED", value: "digest", extra: "view"),
    .proposalRefused: .init("PROPOSAL_REFUSED", value: "digest", extra: "code"),
    .prepared: .init("PREPARED", value: "digest", extra: "view"),
    .decided: .init("DECIDED", value: "digest", extra: "view"),
    .decisionSigned: .init("DECISION_SIGNED", value: "seats", extra: "first_seat"),
    .executed: .init("EXECUTED", value: "digest", extra: "requests"),
    .claimsProved: .init("CLAIMS_PROVED", value: "difficulty", extra: "claims"),
    .checkpointReached: .init("CHECKPOINT_REACHED", value: "root"),
    .checkpointStable: .init("CHECKPOINT_STABLE", value: "digest"),
    .transferStarted: .init("TRANSFER_STARTED"),
    .stateInstalled: .init("STATE_INSTALLED", value: "root"),
    .stateRestored: .init("STATE_RESTORED", value: "root"),
    .stateDiverged: .init("STATE_DIVERGED", value: "root"),
    .mempoolChanged: .init("MEMPOOL_CHANGED", value: "requests", extra: "permille"),
    .faultProved: .init("FAULT_PROVED", value: "digest", detail: "fault", extra: "view"),
    .evidencePiece: .init("EVIDENCE_PIECE", value: "bytes", detail: "count"),
    .verdictGiven: .init("VERDICT_GIVEN", value: "claim", detail: "right"),
    .requestSent: .init("REQUEST_SENT", value: "number", detail: "unawaited", extra: "operations"),
    .readAsked: .init("READ_ASKED", value: "since", detail: "read"),
    .replySent: .init("REPLY_SENT", value: "number"),
    .askingEnded: .init("ASKING_ENDED", detail: "outcome"),
    .misbehaved: .init("MISBEHAVED", detail: "act"),
    .violationFound: .init("VIOLATION_FOUND", value: "at_us", detail: "safety"),
    .runJudged: .init("RUN_JUDGED", value: "violations"),
    .scenarioRun: .init("SCENARIO_RUN", detail: "beyond_fault_bound"),
    .textPiece: .init("TEXT_PIECE", value: "bytes", detail: "count"),
  ])
}
