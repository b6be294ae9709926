import Witan
import WitanLedger

/// The calls and tables of the contracts. Their client is an `ApplicationClient<L1>`.
public struct L1: Application {
  public static let clock = Row<L1Block>("clock", .public)
  public static let head = Row<ChainHead>("head", .public)
  public static let treasury = Row<Treasury>("treasury", .public)
  static let registry = Row<Registry>("registry", .public)
  static let seed = Row<NextSeed>("seed", .public)
  public static let accounts = Table<PublicKey, L1Account>("accounts", .public)
  public static let stakes = Table<PublicKey, StakeRecord>("stakes", .public)
  public static let seats = Table<UInt64, PublicKey>("seats", .public)
  public static let committees = Table<Epoch, Committee>("committees", .public)
  public static let blocks = Table<BlockNumber, PendingBlock>("blocks", .public)
  public static let bonds = Table<Epoch, EpochBond>("bonds", .public)
  static let publications = Table<PublicKey, Publications>("publications", .public)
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

/// A cluster as an L1 chain: its blocks are L1 blocks, and requests are transactions of their signers.
extension Contracts: Deployment {
  public var application: L1 { L1(rules: rules, network: network) }

  public mutating func begin(_ requests: [Request], in header: BlockHeader) {
    _ = try? begin(L1Block(header))
  }

  /// Executes a request as a replica does, and returns its events.
  public mutating func perform(_ request: Request, in header: BlockHeader) throws(ContractRefusal)
    -> [ContractEvent]
  {
    let (reply, events) = execute(request, in: header)
    if let refusal = ContractRefusal(reply: reply) { throw refusal }
    return events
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
