import Witan
import WitanLedger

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
  /// The network to which signatures are bound.
  public struct Network: Sendable {
    public let chain: Digest
    public let scheme: SignatureScheme

    public init(chain: Digest, scheme: SignatureScheme) {
      self.chain = chain
      self.scheme = scheme
    }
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
    /// The root of the rollup's first state.
    public var stateRoot: Digest = .zero
    /// Seeds the first committee.
    public var randomness: Digest = .zero

    public init() {}
  }

  public var state: StateMap
  /// The rules that the nodes of L1 run.
  public let application: L1
  public var rules: RollupRules { application.rules }
  public var snapshot: Snapshot { Snapshot(state) }
  /// Commits to the whole state. Zero if the state is damaged.
  public var root: Digest { (try? state.root) ?? .zero }

  /// Creates the initial state. Throws if the rules are invalid or a limit is exceeded.
  public init(_ rules: RollupRules, genesis: Genesis, network: Network) throws(ContractError) {
    application = L1(rules: rules, genesis: genesis, network: network)
    do { state = try Deployment(application).state } catch { throw ContractError(error) }
  }

  /// The contracts that a host runs; nil for another application.
  public init?(_ deployment: Deployment) {
    guard let application = deployment.application as? L1 else { return nil }
    self.application = application
    state = deployment.state
  }

  mutating func change(
    in block: L1Block, _ body: (inout ContractDraft) throws -> Void
  ) throws(ContractError) -> [ContractEvent] {
    let application = application
    let height = SequenceNumber(block.height.rawValue)
    do {
      return try application.transact(on: &state, in: height, at: Timestamp(block.time)) {
        try application.run(in: &$0, body)
      }
    } catch { throw ContractError(error) }
  }

  /// Starts an L1 block.
  @discardableResult
  public mutating func begin(_ block: L1Block) throws(ContractError) -> [ContractEvent] {
    try change(in: block) { draft in
      try draft.begin(block)
    }
  }

  /// Executes calls of a sender atomically.
  public mutating func perform(
    _ calls: [ContractCall], from sender: PublicKey
  ) throws(ContractError) -> [ContractEvent] {
    try change(in: clock) { draft in
      for call in calls { try draft.perform(call, from: sender) }
    }
  }
}

extension L1 {
  public func start(in tx: inout Transaction) throws {
    guard rules.problem == nil else { throw ContractError.malformed }
    var head = ChainHead()
    var treasury = Treasury()
    var registry = Registry()
    treasury.free = genesis.treasury
    treasury.rewards = genesis.rewards
    treasury.deposits = genesis.deposits
    head.value = genesis.deposits
    head.stateRoot = genesis.stateRoot
    registry.active = UInt64(genesis.validators.count)
    registry.stakes = UInt32(clamping: registry.active)
    for part in [genesis.treasury, genesis.rewards, genesis.deposits]
      + genesis.balances.map(\.amount) + genesis.validators.map(\.stake)
    {
      treasury.issued = try treasury.issued.adding(part)
    }
    guard Set(genesis.validators.map(\.key)).count == genesis.validators.count,
      Set(genesis.balances.map(\.key)).count == genesis.balances.count
    else { throw ContractError.duplicateKey }
    try tx.set(L1.clock, to: L1Block(height: 0, time: 0))
    try tx.set(L1.head, to: head)
    try tx.set(L1.treasury, to: treasury)
    try tx.set(L1.registry, to: registry)
    try tx.set(L1.seed, to: NextSeed(value: genesis.randomness))
    for (key, amount) in genesis.balances {
      try tx.update(L1.accounts[key], default: L1Account()) { $0.balance = amount }
    }
    for (index, (key, stake)) in zip(UInt64(0)..., genesis.validators) {
      guard stake >= rules.minimumStake else { throw ContractError.belowMinimum }
      guard stake <= rules.maximumStake else { throw ContractError.aboveMaximum }
      try tx.set(
        L1.stakes[key],
        to: StakeRecord(
          amount: stake, state: .active(index: index), lastSeen: 0,
          id: ReplicaID(UInt32(clamping: index))))
      try tx.set(L1.seats[index], to: key)
    }
    try run(in: &tx) { draft in
      try draft.begin(L1Block(height: 0, time: 0))
    }
  }
}

extension ContractDraft {
  /// Draws the committee in the first block of an epoch, from the state before it.
  mutating func begin(_ block: L1Block) throws {
    try drawCommittee(of: rules.timetable.epoch(at: block.time))
    try tx.set(L1.clock, to: block)
  }

  mutating func perform(
    _ call: ContractCall, from sender: PublicKey
  ) throws {
    switch call {
    case .propose(let calls): try propose(calls, from: sender)
    case .approve(let id): try approve(id, from: sender)
    case .execute(let id): try execute(id, from: sender)
    case .stake(let key, let amount): try stake(amount, of: key, from: sender)
    case .exitStake(let key): try exitStake(of: key, from: sender)
    case .withdraw(let key): try withdraw(key, from: sender)
    case .addValidator(let key): try addValidator(key, from: sender)
    case .removeValidator(let key): try removeValidator(key, from: sender)
    case .attestTip(let slot, let tip, let archive):
      try attest(to: tip, archive, in: slot, from: sender)
    case .publish(let bytes): try publish(bytes, from: sender)
    case .contribute(let epoch, let proof): try contribute(proof, in: epoch, from: sender)
    case .processPendingBlock(let header, let archive, let signatures):
      try processPendingBlock(header, archive, signatures, from: sender)
    case .verify(let part): try verify(part, from: sender)
    case .processProvenBlock(let last, let archive):
      try processProvenBlock(last, archive, from: sender)
    case .allocateRewards(let key, let amount): try allocateRewards(amount, to: key, from: sender)
    case .pullRewards: try pullRewards(to: sender)
    case .slash(let keys): try slash(keys, from: sender)
    }
  }
}
