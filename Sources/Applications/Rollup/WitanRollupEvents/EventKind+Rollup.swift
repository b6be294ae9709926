import WitanEvents

/// The kinds of event in a network of validators.
extension EventKind {
  public static let epochStart = EventKind(4)
  public static let epochEnd = EventKind(5)
  public static let slotStart = EventKind(6)
  public static let slotEnd = EventKind(7)
  public static let committeeSelected = EventKind(8)
  public static let committeeMember = EventKind(9)
  public static let proposerAssigned = EventKind(10)
  public static let blockProposed = EventKind(11)
  public static let attestationCreated = EventKind(12)
  public static let attestationOnL1 = EventKind(13)
  public static let l1Submission = EventKind(14)
  public static let l1Finalized = EventKind(15)
  public static let nodeOnline = EventKind(16)
  public static let nodeOffline = EventKind(17)
  public static let pendingBlock = EventKind(18)
  public static let provenBlock = EventKind(19)
  public static let finalisedBlock = EventKind(20)
  public static let callRefused = EventKind(21)
  public static let l1Block = EventKind(22)
  public static let l1Reorganised = EventKind(23)
  public static let transactionSubmitted = EventKind(24)
  public static let proofStarted = EventKind(25)
  public static let proofFinished = EventKind(26)
  public static let worldStateAdvanced = EventKind(27)
  public static let blockPrepared = EventKind(28)
  public static let signaturesCollected = EventKind(29)
  public static let partitionChanged = EventKind(30)
  public static let presenceDeclared = EventKind(31)
  public static let nodeSynced = EventKind(32)
  public static let l1FeePaid = EventKind(33)
  public static let meshLink = EventKind(34)
  public static let sideTaken = EventKind(35)
  public static let validatorKey = EventKind(36)
  public static let blockHash = EventKind(37)
  public static let committeeNarrowed = EventKind(38)

  // Messages.
  public static let blockReceived = EventKind(48)
  public static let attestationReceived = EventKind(49)
  public static let messageDropped = EventKind(50)

  // Findings.
  public static let blockVerified = EventKind(56)
  public static let equivocationSeen = EventKind(57)

  /// The name of a kind of validators or of replicas.
  public var name: String { EventCatalogue.rollup[self].name }
}

extension EventCatalogue {
  /// The kinds of validators, and those of replicas.
  public static let rollup = replicas.adding([
    .epochStart: .init("EPOCH_START", value: "epoch"),
    .epochEnd: .init("EPOCH_END", value: "epoch"),
    .slotStart: .init("SLOT_START", value: "duration_us"),
    .slotEnd: .init("SLOT_END", detail: "block_proposed"),
    .committeeSelected: .init("COMMITTEE_SELECTED", value: "epoch", extra: "size"),
    .committeeMember: .init("COMMITTEE_MEMBER", value: "seat", detail: "profile"),
    .proposerAssigned: .init("PROPOSER_ASSIGNED", value: "deadline_us"),
    .blockProposed: .init("BLOCK_PROPOSED", value: "transactions", detail: "fault"),
    .attestationCreated: .init("ATTESTATION_CREATED", value: "delay_us"),
    .attestationOnL1: .init("ATTESTATION_RECEIVED_L1", value: "l1_block"),
    .l1Submission: .init("L1_SUBMISSION", value: "attestations", detail: "status"),
    .l1Finalized: .init("L1_FINALIZED", value: "l1_block", extra: "attestations"),
    .nodeOnline: .init("NODE_ONLINE"),
    .nodeOffline: .init("NODE_OFFLINE"),
    .pendingBlock: .init("L2_PENDING_BLOCK_PROCESSED", value: "number", extra: "transactions"),
    .provenBlock: .init("L2_PROVEN_BLOCK_PROCESSED", value: "number"),
    .finalisedBlock: .init("L2_FINALIZED_BLOCK", value: "number"),
    .callRefused: .init("CALL_REFUSED", value: "l1_block", detail: "rule"),
    .l1Block: .init("L1_BLOCK", value: "l1_block", extra: "transactions"),
    .l1Reorganised: .init("L1_REORGANISED", value: "l1_block", extra: "depth"),
    .transactionSubmitted: .init("TX_SUBMITTED", value: "number", detail: "private"),
    .proofStarted: .init("PROOF_STARTED", value: "block", extra: "running"),
    .proofFinished: .init("PROOF_FINISHED", value: "block", extra: "running"),
    .worldStateAdvanced: .init("WORLD_STATE_ADVANCED", value: "duration_us"),
    .blockPrepared: .init("BLOCK_PREPARED", value: "duration_us"),
    .signaturesCollected: .init("SIGNATURES_COLLECTED", value: "duration_us", extra: "signatures"),
    .partitionChanged: .init("PARTITION_CHANGED", value: "largest", extra: "parts"),
    .presenceDeclared: .init("PRESENCE_DECLARED", value: "epoch"),
    .nodeSynced: .init("NODE_SYNCED", value: "duration_us", extra: "blocks"),
    .l1FeePaid: .init("L1_FEE_PAID", value: "trillionths"),
    .meshLink: .init("MESH_LINK", value: "delay_us"),
    .sideTaken: .init("SIDE_TAKEN", value: "side"),
    .validatorKey: .init("VALIDATOR_KEY", value: "bytes", detail: "part"),
    .blockHash: .init("L2_BLOCK_HASH", value: "bytes", detail: "part"),
    .committeeNarrowed: .init("COMMITTEE_NARROWED", value: "epoch"),
    .blockReceived: .init("BLOCK_RECEIVED_P2P", value: "relayed_by", extra: "hops"),
    .attestationReceived: .init("ATTESTATION_RECEIVED_P2P", value: "relayed_by", extra: "hops"),
    .messageDropped: .init("MESSAGE_DROPPED", detail: "message"),
    .blockVerified: .init("BLOCK_VERIFIED", value: "duration_us", detail: "equal"),
    .equivocationSeen: .init("EQUIVOCATION_SEEN", value: "relayed_by", extra: "hops"),
  ])
}

extension EventKinds {
  /// Events that all validators know of: time, assignments and L1.
  public static let known: EventKinds = [
    .simulationStart, .simulationEnd, .epochStart, .epochEnd, .slotStart, .slotEnd,
    .committeeSelected, .proposerAssigned, .pendingBlock, .provenBlock,
    .finalisedBlock, .l1Finalized, .l1Reorganised,
  ]

  /// The stages of a rollup block, from its proposer to L1.
  public static let stagesOfSlot: EventKinds = [
    .proposerAssigned, .blockProposed, .equivocationSeen,
    .signaturesCollected, .l1Submission, .callRefused, .l1Finalized, .pendingBlock,
  ]
}
