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
  public static let executed = EventKind(88)
  public static let claimsProved = EventKind(89)
  public static let checkpointReached = EventKind(90)
  public static let checkpointStable = EventKind(91)
  public static let transferStarted = EventKind(92)
  public static let stateInstalled = EventKind(93)
  public static let stateRestored = EventKind(94)
  public static let stateDiverged = EventKind(95)
  public static let mempoolChanged = EventKind(96)
  public static let evidenceFound = EventKind(97)
  public static let verdictGiven = EventKind(98)
  public static let requestSent = EventKind(99)
  public static let readAsked = EventKind(100)
  public static let replySent = EventKind(101)
  public static let askingEnded = EventKind(102)
  public static let misbehaved = EventKind(103)
  public static let violationFound = EventKind(104)
  public static let runJudged = EventKind(105)
  public static let scenarioRun = EventKind(106)
}

extension EventCatalogue {
  /// The kinds of a PBFT cluster. A study shares the first four, and gives them numbers as named here.
  public static let replicas = EventCatalogue().adding([
    .simulationStart: .init("SIMULATION_START", value: "validators"),
    .simulationEnd: .init("SIMULATION_END", value: "events"),
    .rewardPaid: .init("REWARD_PAID", value: "units", detail: "for"),
    .slashed: .init("SLASHED", value: "units", detail: "for"),
    .networkBegan: .init("NETWORK_BEGAN"),
    .machinePresent: .init("MACHINE_PRESENT"),
    .machineStarted: .init("MACHINE_STARTED"),
    .machineDied: .init("MACHINE_DIED"),
    .machinePaused: .init("MACHINE_PAUSED"),
    .machineResumed: .init("MACHINE_RESUMED"),
    .machineParted: .init("MACHINE_PARTED"),
    .faultPlanned: .init("FAULT_PLANNED"),
    .epochEntered: .init("EPOCH_ENTERED"),
    .memberSeated: .init("MEMBER_SEATED"),
    .membersRefused: .init("MEMBERS_REFUSED"),
    .viewEntered: .init("VIEW_ENTERED"),
    .viewAwaited: .init("VIEW_AWAITED"),
    .leaderSuspected: .init("LEADER_SUSPECTED"),
    .messageSent: .init("MESSAGE_SENT"),
    .messageReceived: .init("MESSAGE_RECEIVED"),
    .messageLost: .init("MESSAGE_LOST"),
    .messageRefused: .init("MESSAGE_REFUSED"),
    .requestReceived: .init("REQUEST_RECEIVED"),
    .timerFired: .init("TIMER_FIRED"),
    .proposalAccepted: .init("PROPOSAL_ACCEPTED"),
    .proposalRefused: .init("PROPOSAL_REFUSED"),
    .prepared: .init("PREPARED"),
    .decided: .init("DECIDED"),
    .executed: .init("EXECUTED"),
    .claimsProved: .init("CLAIMS_PROVED"),
    .checkpointReached: .init("CHECKPOINT_REACHED"),
    .checkpointStable: .init("CHECKPOINT_STABLE"),
    .transferStarted: .init("TRANSFER_STARTED"),
    .stateInstalled: .init("STATE_INSTALLED"),
    .stateRestored: .init("STATE_RESTORED"),
    .stateDiverged: .init("STATE_DIVERGED"),
    .mempoolChanged: .init("MEMPOOL_CHANGED"),
    .evidenceFound: .init("EVIDENCE_FOUND"),
    .verdictGiven: .init("VERDICT_GIVEN"),
    .requestSent: .init("REQUEST_SENT"),
    .readAsked: .init("READ_ASKED"),
    .replySent: .init("REPLY_SENT"),
    .askingEnded: .init("ASKING_ENDED"),
    .misbehaved: .init("MISBEHAVED"),
    .violationFound: .init("VIOLATION_FOUND"),
    .runJudged: .init("RUN_JUDGED"),
    .scenarioRun: .init("SCENARIO_RUN"),
  ])
}
