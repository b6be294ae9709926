import Witan
import WitanLedger

/// The calls and tables of the contracts. Their client is an `ApplicationClient<L1>`.
public struct L1: ReplicatedApplication {
  public typealias Failure = ContractError

  public static let clock = Row<L1Block>("clock", .public)
  public static let head = Row<ChainHead>("head", .public)
  public static let treasury = Row<Treasury>("treasury", .public)
  public static let registry = Row<Registry>("registry", .public)
  static let seed = Row<NextSeed>("seed", .public)
  public static let accounts = Table<PublicKey, L1Account>("accounts", .public)
  public static let stakes = Table<PublicKey, StakeRecord>("stakes", .public)
  public static let seats = Table<UInt64, PublicKey>("seats", .public)
  public static let committees = Table<Epoch, Committee>("committees", .public)
  public static let blocks = Table<BlockNumber, PendingBlock>("blocks", .public)
  /// The blocks that aren't proven, without their effects: those of a long epoch would exceed a
  /// call's budget.
  static let unproven = Table<BlockNumber, PendingBlock>("unproven", .public)
  static let verifications = Table<PublicKey, BlockVerification>("verifications", .public)
  static let lastProposals = Table<PublicKey, BlockNumber>("last proposals", .public)
  static let publications = Table<PublicKey, Publications>("publications", .public)
  static let data = Table<Pair<PublicKey, Digest>, [UInt8]>("data", .public)
  static let proposals = Table<UInt64, Proposal>("proposals", .public)
  /// A refused call pays nothing for the signatures and proofs that it had verified.
  public static let settings = Settings(
    name: "rollup",
    tables: [
      clock, head, treasury, registry, seed, accounts, stakes, seats, committees, blocks,
      unproven, verifications, lastProposals, publications, data, proposals,
    ], sharesRequests: false, keepsCommandOrder: true)

  let rules: RollupRules
  let genesis: Contracts.Genesis
  let network: Contracts.Network

  public func apply(
    _ call: ContractCall, in tx: inout Transaction
  ) throws -> Done {
    try run(in: &tx) { draft in
      try draft.perform(call, from: draft.tx.sender)
    }
    return Done()
  }

  public func mayReceive(_ event: ContractEvent, by reader: PublicKey, in state: Snapshot) -> Bool {
    true
  }

  public func answer(
    _ validator: PublicKey, for reader: PublicKey, in state: Snapshot
  ) throws -> L1Status {
    guard let clock = try state[L1.clock], let head = try state[L1.head],
      let seed = try state[L1.seed],
      let committee = try state[L1.committees[head.nextEpoch.previous]]
    else { throw ContractError.unreadable }
    return try L1Status(
      clock: clock, head: head, committee: committee, stake: state[L1.stakes[validator]],
      hasContributed: seed.contributors.contains(validator))
  }

  /// Throws if the total value would change.
  func run(
    in tx: inout Transaction, _ body: (inout ContractDraft) throws -> Void
  ) throws {
    var draft = ContractDraft(tx: tx, rules: rules, network: network)
    try body(&draft)
    guard draft.gain == 0 else { throw ContractError.unbalanced }
    tx = draft.tx
  }
}

/// The state of the contracts, as far as one validator needs it in each slot.
public struct L1Status: Codable, Sendable {
  public let clock: L1Block
  public let head: ChainHead
  /// The latest committee.
  public let committee: Committee
  public let stake: StakeRecord?
  public let hasContributed: Bool
}

/// A cluster as an L1 chain: its blocks are L1 blocks, and requests are transactions of their
/// signers.
extension L1 {
  public func begin(_ block: BlockInput, in tx: inout Transaction) throws {
    try run(in: &tx) { draft in try draft.begin(L1Block(block.header)) }
  }

  /// Each epoch needs a block that draws its committee.
  public func deadline(in state: Snapshot) throws -> Timestamp? {
    try state[L1.head].map {
      Timestamp(rules.timetable.start(of: rules.timetable.firstSlot(of: $0.nextEpoch)))
    }
  }
}

extension L1 {
  /// Without fees, L1 serves only keys with a role or with tokens. A withdrawn stake leaves an
  /// account.
  public func isPaid(_ request: Request, in state: Snapshot) throws -> Bool {
    let key = request.client
    return try rules.owners.contains(key) || key == rules.slasher || state[L1.stakes[key]] != nil
      || state[L1.accounts[key]] != nil
  }
}

extension ContractError {
  /// The refusal in the reply to a transaction; nil if it succeeded.
  public init?(reply: [UInt8]) {
    do {
      _ = try CallResult.all(in: reply).last?.get(or: Self.self) as Done?
      return nil
    } catch { self.init(error) }
  }

  init(_ error: any Error) {
    switch error as? AbortError {
    case .malformed, .unexpected: self = .malformed
    case .unwritable, .overBudget: self = .tooLarge
    default: self = error as? Self ?? .unreadable
    }
  }
}

extension L1Block {
  public init(_ header: BlockHeader) {
    self.init(height: L1Height(header.height.rawValue), time: Micros(header.timestamp))
  }
}
