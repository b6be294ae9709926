import Witan

/// Execution of a block.
extension Ledger {
  /// Decodes a request's operations.
  static func operations(of request: Request) throws(LedgerRefusal) -> [LedgerOperation] {
    var operations: [LedgerOperation] = []
    for bytes in request.commands {
      do { operations.append(try CBOR.decode(from: bytes)) } catch { throw .malformed }
    }
    return operations
  }

  /// Executes a block. Each request is executed completely or not at all, except for the fee of an
  /// attribution.
  public mutating func execute(
    _ requests: [Request], in header: BlockHeader
  ) throws(LedgerRefusal) -> [LedgerReceipt] {
    let before = state
    begin(requests, in: header)
    let receipts = requests.compactMap { LedgerReceipt(apply($0, in: header)) }
    end(header)
    do { try state.commit() } catch {
      state = before
      events = []
      transition = nil
      throw .unreadable
    }
    return receipts
  }

  /// Detects double spends before the first request runs: if an account uses one nonce for two
  /// different operations within a block, both are refused.
  public mutating func begin(_ requests: [Request], in header: BlockHeader) {
    block = (leavesTransitions ? state : nil, 0, [])
    transition = nil
    if leavesTransitions { state.beginTransaction() }
    var seen: [AccountNonce: LedgerOperation] = [:]
    var found: [Event] = []
    let counts = Dictionary(requests.map { ($0.client, $0.operations.count) }, uniquingKeysWith: +)
    for request in requests where counts[request.client] != 1 {
      for operation in (try? Self.operations(of: request)) ?? [] {
        guard let nonce = operation.spends else { continue }
        let used = AccountNonce(account: request.client, nonce: nonce)
        guard let other = seen.updateValue(operation, forKey: used), other != operation,
          block.conflicts.insert(used).inserted
        else { continue }
        found.append(.doubleSpent(request.client, nonce: nonce))
      }
    }
    let installed = records(beginningEpochOf: header)
    let members = appointed.take() ?? []
    events = found
    _ = try? transact(by: PublicKey(), in: header.height, at: header.timestamp) { tx in
      for event in found { tx.emit(event) }
      for (key, record) in installed { tx[key.row] = record }
      // A change of the network may have added members, or replaced their keys.
      for member in members {
        var validator =
          tx[StateKey.validator(member.id).row].validator
          ?? Validator(id: member.id, key: member.key, owner: member.key)
        validator.key = member.key
        tx[StateKey.validator(member.id).row] = .validator(validator)
        tx[StateKey.validatorKey(member.key).row] = .name(member.id)
      }
    }
  }

  public mutating func appoint(_ members: [Member]) { appointed = members }

  /// The changes in the first block of an epoch. Its members follow from the state that the last
  /// checkpoint certified, unless a change of the network began it.
  private func records(beginningEpochOf header: BlockHeader) -> [(StateKey, Record)] {
    guard let former = try? epochMembers(), header.epoch > former.epoch else { return [] }
    let next =
      (appointed ?? nextMembers).map { EpochMembers(epoch: header.epoch, members: $0) }
      ?? EpochMembers(epoch: header.epoch, seats: former.seats)
    var records: [(StateKey, Record)] = [
      (.epochMembers, .epochMembers(next)), (.formerMembers, .epochMembers(former)),
    ]
    for var validator in (try? validators()) ?? [] where !validator.leaving.isEmpty {
      validator.release(
        power: next.power(of: validator.id), after: economy.unstakeDelay, at: header.timestamp)
      records.append((.validator(validator.id), .validator(validator)))
    }
    return records
  }

  /// Runs a request. ``LedgerReceipt`` reads the reply.
  public mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    do { try reserveAttributions(of: request, in: header) } catch {
      return CallResult.failure((try? CBOR.encode(LedgerRefusal(error))) ?? []).encoded
    }
    let (reply, emitted) = execute(request, in: header)
    events += emitted
    return reply
  }

  public mutating func end(_ header: BlockHeader) {
    guard let before = block.before.take() else { return }
    transition = try? StateTransition(
      height: header.height, from: before, changes: state.endTransaction(keeping: true),
      chain: network?.genesis.digest ?? .zero)
    // The next transition then hashes only its own changes.
    try? state.commit()
  }
}

struct AccountNonce: Hashable, Sendable {
  let account: PublicKey
  let nonce: UInt64
}

extension Ledger {
  /// The ledger's commands and table. Its client is an `ApplicationClient<Ledger.Rules>`.
  public struct Rules: ReplicatedApplication {
    public static let name = "ledger"

    public static let records = Table<StateKey, Record>("r", .public)
    /// A refused operation pays nothing for the signatures that it had verified.
    public static let sharesRequests = false

    let economy: Economy
    let network: Network?
    let conflicts: Set<AccountNonce>

    public func apply(_ operation: LedgerOperation, in tx: inout Transaction) throws(LedgerRefusal)
      -> Done
    {
      if let nonce = operation.spends, conflicts.contains(.init(account: tx.sender, nonce: nonce)) {
        throw .doubleSpend
      }
      var events: [Ledger.Event] = []
      let context = context(of: tx)
      try Draft.run(in: &tx) { (draft) throws(LedgerRefusal) in
        try operation.run(on: &draft, &events, in: context)
      }
      for event in events { tx.emit(event) }
      return Done()
    }

    public func mayReceive(_ event: Ledger.Event, by reader: PublicKey, in state: Snapshot) -> Bool
    { true }

    func context(of tx: Transaction) -> Context {
      Context(
        client: tx.sender, height: tx.block, timestamp: tx.now, economy: economy, network: network)
    }
  }

  public var application: Rules {
    Rules(economy: economy, network: network, conflicts: block.conflicts)
  }
}

/// The environment of an operation.
struct Context {
  let client: PublicKey
  let height: SequenceNumber
  let timestamp: Micros
  let economy: Economy
  let network: Ledger.Network?

  func requireNetwork() throws(LedgerRefusal) -> Ledger.Network {
    guard let network else { throw .noNetwork }
    return network
  }
}

extension LedgerOperation {
  func run(
    on draft: inout Draft, _ events: inout [Ledger.Event], in context: Context
  ) throws(LedgerRefusal) {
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
    case .refute(let verdict): try draft.refute(verdict, &events, in: context)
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
