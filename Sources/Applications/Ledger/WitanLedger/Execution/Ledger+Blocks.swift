import Witan
import WitanProofs

/// Execution of a block.
extension Ledger {
  /// Decodes a request's operations.
  static func operations(of request: Request) throws(LedgerError) -> [LedgerOperation] {
    var operations: [LedgerOperation] = []
    for bytes in request.commands {
      do { operations.append(try CBOR.decode(from: bytes)) } catch { throw .malformed }
    }
    return operations
  }

  /// Executes a block. Each request is executed completely or not at all, except for the fee of a
  /// verification.
  public mutating func execute(
    _ requests: [Request], in header: BlockHeader
  ) throws(LedgerError) -> [LedgerReceipt] {
    // No later block would take a request that had to wait.
    var parameters = Parameters()
    parameters.blockBudget = .max
    return try execute(BlockInput(header, requests: requests, under: parameters))
  }

  /// The same for a block that may follow a change of the network.
  @discardableResult
  public mutating func execute(_ block: BlockInput) throws(LedgerError) -> [LedgerReceipt] {
    events = []
    transition = nil
    var after = state
    if leavesTransitions { after.beginTransaction() }
    var deployment = Deployment(application, state: after)
    let output = deployment.execute(block)
    after = deployment.state
    let changes = leavesTransitions ? after.transactionChanges : nil
    if leavesTransitions { after.endTransaction(keeping: true) }
    do { try after.commit() } catch { throw .unreadable }
    if let changes {
      transition = try? StateTransition(
        height: block.header.height, from: state, changes: changes,
        chain: network?.genesis.digest ?? .zero)
    }
    state = after
    events = output.events(of: Rules.self)
    return output.replies.compactMap { LedgerReceipt($0) }
  }
}

extension Ledger.Rules {
  public mutating func begin(_ block: BlockInput, in tx: inout Transaction) throws {
    try findDoubleSpends(in: block.requests, &tx)
    awaitedMembers = block.awaitedMembers
    let context = context(of: tx)
    try Draft.run(in: &tx) { (draft) throws(LedgerError) in
      if let members = block.change?.members {
        if block.hasAppointedMembers { try draft.appoint(members, in: context) }
        try draft.begin(EpochMembers(epoch: block.header.epoch, members: members), in: context)
      }
      try draft.chooseMembers(in: context)
    }
  }

  /// If an account uses one nonce for two different operations within a block, both are refused.
  private mutating func findDoubleSpends(in requests: [Request], _ tx: inout Transaction) throws {
    var seen: [AccountNonce: LedgerOperation] = [:]
    let counts = Dictionary(requests.map { ($0.client, $0.operations.count) }, uniquingKeysWith: +)
    for request in requests where counts[request.client] != 1 {
      for operation in (try? Ledger.operations(of: request)) ?? [] {
        guard let nonce = operation.spends else { continue }
        let used = AccountNonce(account: request.client, nonce: nonce)
        guard let other = seen.updateValue(operation, forKey: used), other != operation,
          conflicts.insert(used).inserted
        else { continue }
        try tx.emit(.doubleSpent(account: request.client, nonce: nonce))
      }
    }
  }

  /// Sells places among the block's verifications. The fee is kept even if the request is refused,
  /// and a client that can't pay takes no place.
  public mutating func charge(_ request: Request, in tx: inout Transaction) throws {
    let count = request.operations.count(where: LedgerOperation.needsVerification)
    guard count > 0 else { return }
    guard verifications + count <= Ledger.verificationLimit else { throw LedgerError.crowded }
    let context = context(of: tx)
    try Draft.run(in: &tx) { (draft) throws(LedgerError) in
      try draft.charge(context.economy.fees.verification.times(UInt64(count)), in: context)
    }
    verifications += count
  }

  /// An idle network makes a block for the next choice of members.
  public func deadline(in state: Snapshot) throws -> Timestamp? {
    let seating = try state[StateKey.seating.row].seating
    return seating.isOutdated ? seating.nextChoice : nil
  }
}

struct AccountNonce: Hashable, Sendable {
  let account: PublicKey
  let nonce: UInt64
}

extension Ledger {
  /// The ledger's commands and table. Its client is an `ApplicationClient<Ledger.Rules>`.
  public struct Rules: ReplicatedApplication {
    public typealias Failure = LedgerError

    public static let records = Table<StateKey, Record>("r", .public)
    /// A refused operation pays nothing for the signatures that it had verified.
    public static let settings = Settings(
      name: "ledger", tables: [records], sharesRequests: false, keepsCommandOrder: true)

    let founding: LedgerGenesis
    let network: Network?
    /// The double spends of the present block, and its verifications, including refused ones.
    var conflicts: Set<AccountNonce> = []
    var verifications = 0
    var awaitedMembers: [ReplicaID] = []

    /// The first state doesn't depend on the network, whose genesis names that state.
    public init(_ founding: LedgerGenesis, network: Network? = nil) {
      self.founding = founding
      self.network = network
    }

    var economy: Economy { founding.economy }

    public func start(in tx: inout Transaction) throws { try Draft.run(in: &tx, founding.write) }

    public func nextMembers(in state: Snapshot) throws -> [Member]? {
      try state[StateKey.chosenMembers.row].epochMembers?.seats.compactMap { seat in
        try state[StateKey.validator(seat.id).row].validator.map {
          Member(id: seat.id, key: $0.key, power: seat.power)
        }
      }
    }

    public func apply(
      _ operation: LedgerOperation, in tx: inout Transaction
    ) throws -> Done {
      if let nonce = operation.spends, conflicts.contains(.init(account: tx.sender, nonce: nonce)) {
        throw LedgerError.doubleSpend
      }
      var events: [Ledger.Event] = []
      let context = context(of: tx)
      try Draft.run(in: &tx) { (draft) throws(LedgerError) in
        try operation.run(on: &draft, &events, in: context)
      }
      for event in events { try tx.emit(event) }
      return Done()
    }

    public func mayReceive(_ event: Ledger.Event, by reader: PublicKey, in state: Snapshot) -> Bool
    { true }

    func context(of tx: Transaction) -> Context {
      Context(
        client: tx.sender, height: tx.block, timestamp: tx.now, economy: economy, network: network,
        awaitedMembers: awaitedMembers)
    }
  }

  /// The rules, without what they need only for the first state.
  var application: Rules {
    var founding = LedgerGenesis()
    founding.economy = economy
    return Rules(founding, network: network)
  }
}

/// The environment of an operation.
struct Context {
  let client: PublicKey
  let height: SequenceNumber
  let timestamp: Timestamp
  let economy: Economy
  let network: Ledger.Network?
  let awaitedMembers: [ReplicaID]

  func requireNetwork() throws(LedgerError) -> Ledger.Network {
    guard let network else { throw .noNetwork }
    return network
  }
}

extension LedgerOperation {
  func run(
    on draft: inout Draft, _ events: inout [Ledger.Event], in context: Context
  ) throws(LedgerError) {
    switch self {
    case .transfer(let receiver, let amount, let nonce):
      try draft.spend(amount, of: context.client, nonce: nonce)
      if try draft.record(.account(receiver)) == nil {
        try draft.charge(context.economy.fees.account, in: context)
      }
      try draft.pay(amount, to: receiver)
    case .register(let id, let key, let signature):
      try draft.register(id, key: key, signature, in: context)
    case .stake(let id, let amount, let nonce):
      try draft.spend(amount, of: context.client, nonce: nonce)
      try draft.stake(amount, on: id, in: context)
    case .unstake(let id, let amount): try draft.unstake(amount, of: id, in: context)
    case .withdraw(let id): try draft.withdraw(id, in: context)
    case .settle(let certificate): try draft.settle(certificate, &events, in: context)
    case .convict(let evidence): try draft.convict(evidence, &events, in: context)
    case .attend(let number): try draft.attend(number, &events, in: context)
    case .formRing(let keys): try draft.formRing(keys, in: context)
    case .prove(let claim): try draft.prove(claim, in: context)
    case .denounce(let vote): try draft.denounce(vote, &events, in: context)
    case .deposit(let commitment, let amount):
      try draft.deposit(amount, for: commitment, in: context)
    case .attribute(let theorem, let ring, let signature):
      try draft.attribute(theorem, to: ring, signature, in: context)
    }
  }
}
