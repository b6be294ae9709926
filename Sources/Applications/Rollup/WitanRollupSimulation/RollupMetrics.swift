import Witan
import WitanRollup

/// Metrics of a run, collected beside its events.
public struct RollupMetrics: Sendable {
  /// The count, total and maximum of durations.
  public struct Spans: Hashable, Sendable {
    public private(set) var count = 0
    public private(set) var total: Micros = 0
    public private(set) var longest: Micros = 0

    public init() {}

    mutating func add(_ span: Micros) {
      count += 1
      total = total + span
      longest = max(longest, span)
    }

    public var mean: Micros? { count == 0 ? nil : total / UInt64(count) }
  }

  /// From a pending block's event to the end of its application by the next proposer.
  public var advance = Spans()
  /// The time to prepare a block.
  public var prepare = Spans()
  /// From a proposal to enough attestations.
  public var collect = Spans()
  /// The time to execute a block for verification.
  public var verify = Spans()
  /// From a block's submission to L1 until it is pending.
  public var submit = Spans()
  /// From a transaction's submission until it is pending.
  public var transactionLatency = Spans()
  /// The interval between pending blocks.
  public var updates = Spans()
  /// The time that a node needs to catch up after an absence.
  public var catchUp = Spans()
  /// The largest number of transactions in proving at a time.
  public var simultaneousProofs = 0
  /// The time for which a block waits in a prover's queue.
  public var proofWait = Spans()
  /// Transactions sent by users.
  public var submittedTransactions: UInt64 = 0
  /// The number of transactions in the largest block that was full.
  public var fullBlocks = 0

  public var proposed = 0
  /// Proposed blocks with a wrong state root.
  public var invalid = 0
  /// Blocks with enough attestations in time.
  public var submitted = 0
  /// Attestations to all blocks.
  public var attestations = 0
  /// Slots without a proposal.
  public var missedSlots = 0
  /// Online validators over all slots.
  public var available = (sum: 0, least: Int.max, most: 0)
  /// Refused L1 calls by rule.
  public var refusals: [ContractError: Int] = [:]
  /// L1 blocks dropped by reorganisations.
  public var takenBack = 0
  /// Slots with two blocks of one proposer.
  public var equivocations = 0
  /// The L1 block and the reason of each penalty.
  var slashes: [(height: UInt64, offence: ContractEvent.Offence)] = []
  /// The number of penalties by reason.
  public var slashings: [ContractEvent.Offence: Int] {
    slashes.reduce(into: [:]) { $0[$1.offence, default: 0] += 1 }
  }
  /// The first epoch whose committee the inactivity rule has restricted to present validators.
  public var firstNarrowedEpoch: Epoch?
  public var slots = 0
  public var lostMessages = 0

  init() {}
}

/// The state of L1 at the end of a run.
public struct RollupResult: Sendable {
  public let tips: ChainTips
  /// Includes proven ones.
  public let pendingTransactions: UInt64
  public let provenTransactions: UInt64
  public let lastProven: Micros
  /// Runs of slots without a block, by length.
  public let gaps: [(length: Int, count: Int)]
  public let rewards: UInt64
  public let slashed: UInt64
  /// Fees in trillionths of a token.
  public let l1Fees: UInt64
  /// The time that a new node needs to apply all pending blocks.
  public let syncTime: Micros
}
