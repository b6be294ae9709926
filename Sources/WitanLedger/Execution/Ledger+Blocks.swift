import Witan

/// Execution of a block.
extension Ledger {
  /// Decodes a request's operations.
  static func operations(of request: Request) throws(LedgerRefusal) -> [LedgerOperation] {
    var operations: [LedgerOperation] = []
    for bytes in request.operations {
      do { operations.append(try LedgerOperation(decoding: bytes)) } catch { throw .malformed }
    }
    return operations
  }

  /// Executes a block. Each request is executed completely or not at all, except for the fee of an
  /// attribution.
  public mutating func execute(
    _ requests: [Request], in header: BlockHeader
  ) throws(LedgerRefusal) -> [LedgerReceipt] {
    prepare(for: requests, in: header)
    var receipts: [LedgerReceipt] = []
    for request in requests { receipts.append(perform(request, in: header)) }
    let before = state
    try finish(header)
    do { try state.commit() } catch {
      (state, events, transition) = (before, [], nil)
      throw .unreadable
    }
    return receipts
  }

  /// Detects double spends before the first request runs: if an account uses one nonce for two
  /// different operations within a block, both are refused.
  mutating func prepare(for requests: [Request], in header: BlockHeader) {
    block = BlockProgress()
    events = []
    transition = nil
    var seen: [BlockProgress.AccountNonce: Digest] = [:]
    for request in requests {
      guard let operations = try? Self.operations(of: request) else { continue }
      for operation in operations {
        guard let nonce = operation.spends else { continue }
        let used = BlockProgress.AccountNonce(account: request.client, nonce: nonce)
        let digest = operation.encodedDigest
        guard let other = seen.updateValue(digest, forKey: used), other != digest,
          block.conflicts.insert(used).inserted
        else { continue }
        block.events.append(.doubleSpent(request.client, nonce: nonce))
      }
    }
    let epochMembers = try? epochMembers()
    if let epochMembers, header.epoch > epochMembers.epoch {
      install(header.epoch, after: epochMembers, at: header.timestamp)
    }
  }

  /// Installs the members of a new epoch in its first block. They follow from the state that the
  /// last checkpoint certified.
  private mutating func install(
    _ epoch: Epoch, after epochMembers: EpochMembers, at timestamp: Micros
  ) {
    let next =
      nextMembers.map { EpochMembers(epoch: epoch, members: $0) }
      ?? EpochMembers(epoch: epoch, seats: epochMembers.seats)
    pending.updateValue(.epochMembers(next), forKey: .epochMembers)
    pending.updateValue(.epochMembers(epochMembers), forKey: .formerMembers)
    for var validator in (try? validators()) ?? [] {
      let before = validator.leaving
      validator.release(
        power: next.power(of: validator.id), after: economy.unstakeDelay, at: timestamp)
      if validator.leaving != before {
        pending.updateValue(.validator(validator), forKey: .validator(validator.id))
      }
    }
  }

  mutating func perform(_ request: Request, in header: BlockHeader) -> LedgerReceipt {
    var at = 0
    do throws(LedgerRefusal) {
      let operations = try Self.operations(of: request)
      let context = Context(
        client: request.client, height: header.height, timestamp: header.timestamp,
        economy: economy, network: network)
      try reserveAttributions(operations.count(where: \.isAttribution), in: context)
      try attempt { (draft, progress) throws(LedgerRefusal) in
        for (index, operation) in operations.enumerated() {
          at = index
          if let nonce = operation.spends,
            progress.conflicts.contains(.init(account: request.client, nonce: nonce))
          {
            throw .doubleSpend
          }
          try operation.run(on: &draft, &progress, in: context)
        }
      }
      return .done
    } catch { return .refused(error, operation: at) }
  }

  /// Writes all changes of the block to the state.
  mutating func finish(_ header: BlockHeader) throws(LedgerRefusal) {
    defer {
      pending.removeAll(keepingCapacity: true)
      block = BlockProgress()
    }
    let before = state
    let changes = try settle()
    events = block.events
    if leavesTransitions {
      transition = try? StateTransition(
        height: header.height, from: before, changes: changes,
        chain: network?.genesis.digest ?? .zero)
      // The next transition then hashes only its own changes.
      try? state.commit()
    }
  }

  @discardableResult
  mutating func settle() throws(LedgerRefusal) -> [StateMap.Change] {
    // any order: the state sorts changes by key.
    let changes = pending.map { StateMap.Change($0.key.encoded, $0.value?.encoded) }
    do { try state.apply(changes) } catch { throw .unreadable }
    pending.removeAll(keepingCapacity: true)
    return changes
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
    on draft: inout Draft, _ progress: inout BlockProgress, in context: Context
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
    case .settle(let certificate): try draft.settle(certificate, &progress, in: context)
    case .convict(let evidence): try draft.convict(evidence, &progress, in: context)
    case .refute(let verdict): try draft.refute(verdict, &progress, in: context)
    case .formRing(let keys): try draft.formRing(keys, in: context)
    case .prove(let claim): try draft.prove(claim, in: context)
    case .denounce(let vote): try draft.denounce(vote, &progress, in: context)
    case .deposit(let commitment, let amount):
      try draft.deposit(amount, for: commitment, in: context)
    case .attribute(let theorem, let ring, let signature):
      try draft.attribute(theorem, to: ring, signature, in: context)
    }
  }
}
