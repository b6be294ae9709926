import Witan
import WitanLedger
import WitanProofs

/// The rollup's contracts on L1, as a deterministic state machine on a `StateMap`.
///
/// ```
///   transaction: calls of one sender ─▶ draft ─▶ total value unchanged? ─▶ the state
///                                         │
///                              refused: the violated rule
/// ```
///
/// It is a value type with cheap copies, so L1 can revert blocks. Its behaviour depends only on its
/// state and the calls.
public struct Contracts: Sendable {
  /// The network to which signatures are bound, and the examiner of proofs.
  public struct Network: Sendable {
    public let examiner: BlockExaminer
    /// Verified lottery scores, shared by all replicas in a process.
    let scores = VerificationCache()

    /// Creates a network. By default each claim is judged once and cached.
    public init(
      chain: Digest, scheme: SignatureScheme,
      adjudicator: any Adjudicator = CachingAdjudicator(Judge())
    ) {
      examiner = BlockExaminer(
        rules: ProofRules(solver: adjudicator.solver), chain: chain, scheme: scheme,
        adjudicator: adjudicator)
    }

    public var chain: Digest { examiner.chain }
    public var scheme: SignatureScheme { examiner.scheme }
  }

  /// The initial state.
  public struct Genesis: Sendable {
    public var balances: [(key: PublicKey, amount: Amount)] = []
    /// The first active validators with their stakes.
    public var validators: [(key: PublicKey, stake: Amount)] = []
    /// Tokens that the governance can grant.
    public var treasury: Amount = 0
    /// Tokens from which the rollup pays rewards.
    public var rewards: Amount = 0
    /// Tokens deposited by the rollup's users.
    public var deposits: Amount = 0
    /// Seeds the first committee.
    public var randomness: Digest = .zero

    public init() {}
  }

  public var state = StateMap()
  public let rules: RollupRules
  public let network: Network

  /// Creates the initial state. Throws if the rules are invalid or a limit is exceeded.
  public init(
    _ rules: RollupRules, genesis: Genesis, network: Network
  ) throws(ContractRefusal) {
    guard rules.fault == nil else { throw .malformed }
    self.rules = rules
    self.network = network
    var (head, treasury, registry) = (ChainHead(), Treasury(), Registry())
    treasury.free = genesis.treasury
    treasury.rewards = genesis.rewards
    treasury.deposits = genesis.deposits
    head.value = genesis.deposits
    registry.active = UInt64(genesis.validators.count)
    for part in [genesis.treasury, genesis.rewards, genesis.deposits]
      + genesis.balances.map(\.amount) + genesis.validators.map(\.stake)
    {
      treasury.issued = try treasury.issued.adding(part)
    }
    guard Set(genesis.validators.map(\.key)).count == genesis.validators.count,
      Set(genesis.balances.map(\.key)).count == genesis.balances.count
    else { throw .duplicateKey }
    let clock = L1Block(height: 0, time: 0)
    // Bypass the draft, whose linear search is slow for many records.
    var changes: [StateMap.Change] = [
      .init(ContractKey.clock.bytes, clock.encoded), .init(ContractKey.head.bytes, head.encoded),
      .init(ContractKey.treasury.bytes, treasury.encoded),
      .init(ContractKey.registry.bytes, registry.encoded),
      .init(ContractKey.seed.bytes, NextSeed(value: genesis.randomness).encoded),
    ]
    for (key, amount) in genesis.balances {
      var account = L1Account()
      account.balance = amount
      changes.append(.init(ContractKey.account(key).bytes, account.encoded))
    }
    for (index, (key, stake)) in genesis.validators.enumerated() {
      guard stake >= rules.minimumStake else { throw .belowMinimum }
      guard stake <= rules.maximumStake else { throw .aboveMaximum }
      let record = StakeRecord(
        amount: stake, state: .active(index: UInt64(index)), lastSeen: 0)
      changes.append(.init(ContractKey.stake(key).bytes, record.encoded))
      changes.append(.init(ContractKey.seat(UInt64(index)).bytes, key.bytes))
    }
    do { try state.apply(changes) } catch { throw .unreadable }
    try begin(L1Block(height: 0, time: 0))
    do { try state.commit() } catch { throw .unreadable }
  }

  func draft() -> ContractDraft { ContractDraft(state, rules: rules, network: network) }

  private mutating func commit(_ draft: ContractDraft) throws(ContractRefusal) {
    let changes = try draft.changes()
    do { try state.apply(changes) } catch { throw .unreadable }
  }

  /// Starts an L1 block: draws the committee in the first block of an epoch, from the state before
  /// it, then settles passed deadlines.
  @discardableResult
  public mutating func begin(_ block: L1Block) throws(ContractRefusal) -> [ContractEvent] {
    var draft = draft()
    try draft.drawCommittee(of: rules.timetable.epoch(at: block.time))
    let past = try draft.slot()
    try draft.write(block, to: .clock)
    try draft.settle(since: past)
    try commit(draft)
    return draft.events
  }

  /// Executes calls of a sender atomically.
  public mutating func perform(
    _ calls: [ContractCall], from sender: PublicKey
  ) throws(ContractRefusal) -> [ContractEvent] {
    var draft = draft()
    for call in calls { try draft.perform(call, from: sender) }
    try commit(draft)
    return draft.events
  }
}

/// A public key as a record.
struct StoredKey: Canonical {
  let key: PublicKey

  init(_ key: PublicKey) { self.key = key }

  func encode(to writer: inout ByteWriter) { writer.write(key) }

  init(from reader: inout ByteReader) throws(Malformed) { key = try reader.readFixed() }
}

extension ContractDraft {
  /// Settles the deadlines that passed since the last L1 block.
  fileprivate mutating func settle(since past: SlotNumber) throws(ContractRefusal) {
    let now = try slot()
    guard past < now else { return }
    try settleSlots(past..<now)
    try settleEpochs(past..<now)
  }

  mutating func perform(
    _ call: ContractCall, from sender: PublicKey
  ) throws(ContractRefusal) {
    switch call {
    case .propose(let calls): try propose(calls, from: sender)
    case .approve(let id): try approve(id, from: sender)
    case .execute(let id): try execute(id, from: sender)
    case .stake(let key, let amount): try stake(amount, of: key, from: sender)
    case .exitStake(let key): try exitStake(of: key, from: sender)
    case .withdraw(let key): try withdraw(key, from: sender)
    case .addValidator(let key): try addValidator(key, from: sender)
    case .removeValidator(let key): try removeValidator(key, from: sender)
    case .declarePresence: try declarePresence(of: sender)
    case .publish(let bytes): try publish(bytes, from: sender)
    case .contribute(let epoch, let proof): try contribute(proof, in: epoch, from: sender)
    case .enter(let slot, let entry): try enter(slot, entry, from: sender)
    case .processPendingBlock(let header, let archive, let signatures):
      try processPendingBlock(header, archive, signatures, from: sender)
    case .processProvenBlock(let last, let archive, let proof):
      try processProvenBlock(last, archive, proof, from: sender)
    case .allocateRewards(let key, let amount): try allocateRewards(amount, to: key, from: sender)
    case .pullRewards: try pullRewards(to: sender)
    case .slash(let keys): try slash(keys, from: sender)
    case .reveal(let header, let effects): try reveal(header, effects, from: sender)
    case .postBond(let epoch): try postBond(for: epoch, from: sender)
    }
  }
}
