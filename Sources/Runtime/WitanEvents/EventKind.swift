/// The kinds of events. Those of validators are below 64, those of replicas start there. The
/// numbers are part of the file format and are never reused.
@frozen
public enum EventKind: UInt8, Sendable, CaseIterable {
  case simulationStart = 0
  case simulationEnd = 1
  case epochStart = 2
  case epochEnd = 3
  case slotStart = 4
  case slotEnd = 5
  case committeeSelected = 6
  case committeeMember = 7
  case proposerAssigned = 8
  case blockProposed = 9
  case blockReceived = 10
  case attestationCreated = 11
  case attestationReceived = 12
  case attestationOnL1 = 13
  case l1Submission = 14
  case l1Finalized = 15
  case nodeOnline = 16
  case nodeOffline = 17
  case messageDropped = 18
  case pendingBlock = 19
  case provenBlock = 20
  case finalisedBlock = 21
  case callRefused = 22
  case l1Block = 23
  case l1Reorganised = 24
  case transactionSubmitted = 25
  case proofStarted = 26
  case proofFinished = 27
  case worldStateAdvanced = 28
  case blockPrepared = 29
  case blockVerified = 30
  case signaturesCollected = 31
  case rewardPaid = 32
  case slashed = 33
  case equivocationSeen = 34
  case partitionChanged = 35
  case presenceDeclared = 36
  case nodeSynced = 37
  case l1FeePaid = 38
  case meshLink = 39
  case sideTaken = 40
  case validatorKey = 41
  case blockHash = 42

  case networkBegan = 64
  case machinePresent = 65
  case machineStarted = 66
  case machineDied = 67
  case machineHalted = 68
  case machineResumed = 69
  case machineParted = 70
  case faultPlanned = 71
  case epochEntered = 72
  case memberSeated = 73
  case membersRefused = 74
  case viewEntered = 75
  case viewAwaited = 76
  case leaderSuspected = 77
  case messageSent = 78
  case messageReceived = 79
  case messageLost = 80
  case messageRefused = 81
  case requestReceived = 82
  case timerFired = 83
  case proposalAccepted = 84
  case proposalRefused = 85
  case prepared = 86
  case decided = 87
  case decisionSigned = 88
  case executed = 89
  case claimsProved = 90
  case checkpointReached = 91
  case checkpointStable = 92
  case transferStarted = 93
  case stateInstalled = 94
  case stateRestored = 95
  case stateDiverged = 96
  case mempoolChanged = 97
  case faultProved = 98
  case evidencePiece = 99
  case verdictGiven = 100
  case requestSent = 101
  case readAsked = 102
  case replySent = 103
  case askingEnded = 104
  case misbehaved = 105
  case violationFound = 106
  case runJudged = 107
  case scenarioRun = 108
  case textPiece = 109
}

extension EventKind {
  /// The names of an event's fields. A field without a name isn't used by the kind.
  package struct Layout: Hashable, Sendable {
    package let name: String
    package let value: String?
    package let detail: String?
    package let extra: String?

    init(_ name: String, value: String? = nil, detail: String? = nil, extra: String? = nil) {
      self.name = name
      self.value = value
      self.detail = detail
      self.extra = extra
    }
  }

  public var name: String { layout.name }

  package var layout: Layout {
    let number = Int(rawValue)
    return number < Self.firstOfReplicas
      ? Self.layouts[number] : Self.layoutsOfReplicas[number - Self.firstOfReplicas]
  }

  /// Whether the event belongs to a PBFT cluster, and not to a network of validators.
  public var isOfReplicas: Bool { rawValue >= Self.firstOfReplicas }

  private static let firstOfReplicas = 64

  /// Indexed by raw value.
  private static let layouts: [Layout] = [
    Layout("SIMULATION_START", value: "validators"),
    Layout("SIMULATION_END", value: "events"),
    Layout("EPOCH_START", value: "epoch"),
    Layout("EPOCH_END", value: "epoch"),
    Layout("SLOT_START", value: "duration_us"),
    Layout("SLOT_END", detail: "block_proposed"),
    Layout("COMMITTEE_SELECTED", value: "epoch", extra: "size"),
    Layout("COMMITTEE_MEMBER", value: "seat", detail: "profile"),
    Layout("PROPOSER_ASSIGNED", value: "deadline_us"),
    Layout("BLOCK_PROPOSED", value: "transactions", detail: "fault"),
    Layout("BLOCK_RECEIVED_P2P", value: "relayed_by", extra: "hops"),
    Layout("ATTESTATION_CREATED", value: "delay_us"),
    Layout("ATTESTATION_RECEIVED_P2P", value: "relayed_by", extra: "hops"),
    Layout("ATTESTATION_RECEIVED_L1", value: "l1_block"),
    Layout("L1_SUBMISSION", value: "attestations", detail: "status"),
    Layout("L1_FINALIZED", value: "l1_block", extra: "attestations"),
    Layout("NODE_ONLINE"),
    Layout("NODE_OFFLINE"),
    Layout("MESSAGE_DROPPED", detail: "message"),
    Layout("L2_PENDING_BLOCK_PROCESSED", value: "number", extra: "transactions"),
    Layout("L2_PROVEN_BLOCK_PROCESSED", value: "number"),
    Layout("L2_FINALIZED_BLOCK", value: "number"),
    Layout("CALL_REFUSED", value: "l1_block", detail: "rule"),
    Layout("L1_BLOCK", value: "l1_block", extra: "transactions"),
    Layout("L1_REORGANISED", value: "l1_block", extra: "depth"),
    Layout("TX_SUBMITTED", value: "number", detail: "private"),
    Layout("PROOF_STARTED", value: "block", extra: "running"),
    Layout("PROOF_FINISHED", value: "block", extra: "running"),
    Layout("WORLD_STATE_ADVANCED", value: "duration_us"),
    Layout("BLOCK_PREPARED", value: "duration_us"),
    Layout("BLOCK_VERIFIED", value: "duration_us", detail: "equal"),
    Layout("SIGNATURES_COLLECTED", value: "duration_us", extra: "signatures"),
    Layout("REWARD_PAID", value: "units", detail: "for"),
    Layout("SLASHED", value: "units", detail: "for"),
    Layout("EQUIVOCATION_SEEN", value: "relayed_by", extra: "hops"),
    Layout("PARTITION_CHANGED", value: "largest", extra: "parts"),
    Layout("PRESENCE_DECLARED", value: "epoch"),
    Layout("NODE_SYNCED", value: "duration_us", extra: "blocks"),
    Layout("L1_FEE_PAID", value: "trillionths"),
    Layout("MESH_LINK", value: "delay_us"),
    Layout("SIDE_TAKEN", value: "side"),
    Layout("VALIDATOR_KEY", value: "bytes", detail: "part"),
    Layout("L2_BLOCK_HASH", value: "bytes", detail: "part"),
  ]

  /// Indexed by raw value less 64. `Documentation/Studies/Experiments.md` explains the columns.
  private static let layoutsOfReplicas: [Layout] = [
    Layout("NETWORK_BEGAN", value: "power_of_one_vote", extra: "window"),
    Layout("MACHINE_PRESENT", detail: "byzantine"),
    Layout("MACHINE_STARTED", value: "life"),
    Layout("MACHINE_DIED", detail: "cause"),
    Layout("MACHINE_HALTED"),
    Layout("MACHINE_RESUMED"),
    Layout("MACHINE_PARTED", value: "part", extra: "parts"),
    Layout("FAULT_PLANNED", value: "machines", detail: "fault", extra: "begins"),
    Layout("EPOCH_ENTERED", value: "epoch", extra: "members"),
    Layout("MEMBER_SEATED", value: "power", extra: "seat"),
    Layout("MEMBERS_REFUSED"),
    Layout("VIEW_ENTERED", value: "view"),
    Layout("VIEW_AWAITED", value: "view"),
    Layout("LEADER_SUSPECTED", value: "measure", detail: "reason", extra: "view"),
    Layout("MESSAGE_SENT", value: "digest", detail: "message", extra: "view"),
    Layout("MESSAGE_RECEIVED", value: "digest", detail: "message", extra: "view"),
    Layout("MESSAGE_LOST", value: "digest", detail: "message", extra: "view"),
    Layout("MESSAGE_REFUSED", detail: "reason", extra: "message"),
    Layout("REQUEST_RECEIVED", value: "number"),
    Layout("TIMER_FIRED", detail: "timer"),
    Layout("PROPOSAL_ACCEPTED", value: "digest", extra: "view"),
    Layout("PROPOSAL_REFUSED", value: "digest", extra: "code"),
    Layout("PREPARED", value: "digest", extra: "view"),
    Layout("DECIDED", value: "digest", extra: "view"),
    Layout("DECISION_SIGNED", value: "seats", extra: "first_seat"),
    Layout("EXECUTED", value: "digest", extra: "requests"),
    Layout("CLAIMS_PROVED", value: "difficulty", extra: "claims"),
    Layout("CHECKPOINT_REACHED", value: "root"),
    Layout("CHECKPOINT_STABLE", value: "digest"),
    Layout("TRANSFER_STARTED"),
    Layout("STATE_INSTALLED", value: "root"),
    Layout("STATE_RESTORED", value: "root"),
    Layout("STATE_DIVERGED", value: "root"),
    Layout("MEMPOOL_CHANGED", value: "requests", extra: "permille"),
    Layout("FAULT_PROVED", value: "digest", detail: "fault", extra: "view"),
    Layout("EVIDENCE_PIECE", value: "bytes", detail: "count"),
    Layout("VERDICT_GIVEN", value: "claim", detail: "right"),
    Layout("REQUEST_SENT", value: "number", detail: "unawaited", extra: "operations"),
    Layout("READ_ASKED", value: "since", detail: "read"),
    Layout("REPLY_SENT", value: "number"),
    Layout("ASKING_ENDED", detail: "outcome"),
    Layout("MISBEHAVED", detail: "act"),
    Layout("VIOLATION_FOUND", value: "at_us", detail: "safety"),
    Layout("RUN_JUDGED", value: "violations"),
    Layout("SCENARIO_RUN", detail: "beyond_fault_bound"),
    Layout("TEXT_PIECE", value: "bytes", detail: "count"),
  ]
}
