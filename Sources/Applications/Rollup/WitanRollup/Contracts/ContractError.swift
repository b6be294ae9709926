/// The rule that a call violated. A refused call changes nothing. Raw values are part of the format
/// of receipts and events.
public enum ContractError: UInt8, Error, Codable, CaseIterable, CustomStringConvertible {
  // The pending chain
  case notNextNumber = 1
  case slotNotAfterTip = 2
  case slotNotPast = 3
  case notOnTip = 4
  case noCommittee = 5
  case notProposer = 6
  case malformedSignatures = 7
  case tooFewSignatures = 8
  case badSignature = 9
  case headerUnavailable = 10
  case effectsUnavailable = 11
  case wrongArchive = 12
  case unbalancedBlock = 13
  case excessiveFees = 14
  // The proven chain
  case epochRunning = 20
  case notPending = 21
  case provenAlready = 22
  case epochIncomplete = 23
  case notCoordinator = 24
  case badProof = 25
  // The seed
  case notContributor = 27
  case badContribution = 28
  // The registry
  case notYourKey = 40
  case stakedAlready = 41
  case belowMinimum = 42
  case notStaked = 43
  case activeAlready = 44
  case notActive = 45
  case leavingAlready = 46
  case graceRunning = 47
  case aboveMaximum = 48
  case slotClosed = 49
  // Governance
  case notOwner = 50
  case notGovernance = 51
  case noProposal = 52
  case approvedAlready = 53
  case tooFewApprovals = 54
  case executedAlready = 55
  case emptyProposal = 56
  // Rewards and the slasher
  case nothingToPull = 60
  case notSlasher = 61
  case emptyList = 62
  case duplicateKey = 63
  // General
  case insufficient = 70
  case overflow = 71
  case unbalanced = 72
  case unreadable = 73
  case malformed = 74
  case tooLarge = 75

  public var description: String {
    switch self {
    case .notNextNumber: "the block's number must follow the pending tip's"
    case .slotNotAfterTip: "the block's slot must be after the pending tip's"
    case .slotNotPast: "the block's slot must be in the past"
    case .notOnTip: "a block must build on the pending tip"
    case .noCommittee: "no committee was drawn for that epoch"
    case .notProposer: "the sender must be the slot's proposer"
    case .malformedSignatures: "signatures must be from different members, in the order of seats"
    case .tooFewSignatures: "more than two thirds of the committee must have signed"
    case .badSignature: "every signature must be valid for this block"
    case .headerUnavailable: "the proposer must have published the header"
    case .effectsUnavailable: "the proposer must have published the effects"
    case .wrongArchive: "the archive must match the header"
    case .unbalancedBlock: "a block must not change the total value"
    case .excessiveFees: "a block's fees must not exceed those of its transactions"
    case .epochRunning: "an epoch can be proven only after it has ended"
    case .notPending: "the block must be in the pending chain"
    case .provenAlready: "the block is already proven"
    case .epochIncomplete: "all pending blocks of an epoch must be proven together"
    case .notCoordinator:
      "the sender must be the coordinator of the epoch, or of a later one"
    case .badProof: "the proof must be valid for these blocks and signed by its prover"
    case .notContributor: "only the committee's contributors can add to the seed, once each"
    case .badContribution: "the contribution must be the sender's for this epoch"
    case .notYourKey: "only the owner of the key can do this"
    case .stakedAlready: "the key already has a stake"
    case .belowMinimum: "the stake must be at least the minimum"
    case .aboveMaximum: "the stake of one key must be at most 255 times the minimum"
    case .notStaked: "the key has no stake"
    case .activeAlready: "the validator is already active"
    case .notActive: "the key must belong to an active validator"
    case .leavingAlready: "the validator is already leaving"
    case .graceRunning:
      "the stake is held until the grace period and all of its obligations have ended"
    case .slotClosed: "a validator can attest to the tip only once in a slot, and only in time"
    case .notOwner: "only an owner of the governance can do this"
    case .notGovernance: "only the governance can do this"
    case .noProposal: "the proposal doesn't exist"
    case .approvedAlready: "the owner has already approved the proposal"
    case .tooFewApprovals: "more owners must approve the proposal"
    case .executedAlready: "the proposal was already executed"
    case .emptyProposal: "a proposal must contain calls, but no governance calls"
    case .nothingToPull: "there are no rewards to pull"
    case .notSlasher: "only the slasher can do this"
    case .emptyList: "the list is empty"
    case .duplicateKey: "the list contains a key twice"
    case .insufficient: "insufficient funds"
    case .overflow: "the amount exceeds the maximum supply"
    case .unbalanced: "the total value would change"
    case .unreadable: "the state can't be read"
    case .malformed: "the call is malformed"
    case .tooLarge: "the record is too large"
    }
  }
}
