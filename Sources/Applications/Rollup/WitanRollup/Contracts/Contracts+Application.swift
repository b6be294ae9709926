import Witan
import WitanLedger

/// The calls and tables of the contracts. Their client is an `ApplicationClient<L1>`.
public struct L1: ReplicatedApplication {
  public static let name = "rollup"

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
  public static let bonds = Table<Epoch, EpochBond>("bonds", .public)
  static let publications = Table<PublicKey, Publications>("publications", .public)
  static let data = Table<Pair<PublicKey, Digest>, [UInt8]>("data", .public)
  static let rounds = Table<SlotNumber, SlotRound>("rounds", .public)
  static let proposals = Table<UInt64, Proposal>("proposals", .public)
  /// A refused call pays nothing for the signatures and proofs that it had verified.
  public static let sharesRequests = false

  let rules: RollupRules
  let network: Contracts.Network

  public func apply(_ call: ContractCall, in tx: inout Transaction) throws(ContractRefusal) -> Done
  {
    try run(in: &tx) { (draft) throws(ContractRefusal) in
      try draft.perform(call, from: draft.tx.sender)
    }
    return Done()
  }

  public func mayReceive(_ event: ContractEvent, by reader: PublicKey, in state: Snapshot) -> Bool {
    true
  }

  public func answer(_ validator: PublicKey, for reader: PublicKey, in state: Snapshot)
    throws(ContractRefusal) -> L1Status
  {
    guard let clock = state[L1.clock], let head = state[L1.head], let seed = state[L1.seed],
      let committee = state[L1.committees[head.nextEpoch.previous]]
    else { throw .unreadable }
    return L1Status(
      clock: clock, head: head, committee: committee, stake: state[L1.stakes[validator]],
      hasContributed: seed.contributors.contains(validator))
  }

  /// Throws if the total value would change.
  func run(in tx: inout Transaction, _ body: (inout ContractDraft) throws(ContractRefusal) -> Void)
    throws(ContractRefusal)
  {
    var draft = ContractDraft(tx: tx, rules: rules, network: network)
    try body(&draft)
    guard draft.gain == 0 else { throw .unbalanced }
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

/// A cluster as an L1 chain: its blocks are L1 blocks, and requests are transactions of their signers.
extension Contracts: Deployment {
  public var application: L1 { L1(rules: rules, network: network) }

  public mutating func begin(_ requests: [Request], in header: BlockHeader) {
    _ = try? begin(L1Block(header))
  }

  /// L1 has no fees, so it serves only keys with a role or with tokens. A withdrawn stake leaves an account.
  public func isPaid(_ request: Request) -> Bool {
    let key = request.client
    return rules.owners.contains(key) || key == rules.slasher || stake(of: key) != nil
      || snapshot[L1.accounts[key]] != nil
  }

  /// Each epoch needs a block that draws its committee.
  public var deadline: Micros? {
    rules.timetable.start(of: rules.timetable.firstSlot(of: head.nextEpoch))
  }
}

extension ContractRefusal {
  /// The refusal in the reply to a transaction; nil if it succeeded.
  public init?(reply: [UInt8]) {
    do {
      _ = try CallResult.all(in: reply).last?.get(or: Self.self) as Done?
      return nil
    } catch { self.init(error) }
  }

  init(_ error: any Error) {
    switch error as? Aborted {
    case .malformed: self = .malformed
    case .unwritable: self = .tooLarge
    default: self = error as? Self ?? .unreadable
    }
  }
}

extension L1Block {
  public init(_ header: BlockHeader) {
    self.init(height: L1Height(header.height.rawValue), time: header.timestamp)
  }
}
