import Witan
import WitanDraw
import WitanLedger
import WitanRollup

/// The shipped validators, provers and contracts in virtual time, in steps of a tenth of a slot.
///
/// Frames take one step, and L1 has a block in each step with transactions. The seed determines the
/// run.
public struct ValidatorNetwork {
  public enum Role: CaseIterable, Sendable {
    case correct, offline, invalidBlocks
    /// Runs twice with one key, and so proposes two blocks in its slots. The second copy's are
    /// invalid if the seed is odd.
    case twin
    /// Collects attestations, and sends nothing to L1.
    case withholding
    /// Changes a byte in half of its frames.
    case garbling
  }

  /// A broken promise.
  public struct ViolationError: Error, CustomStringConvertible {
    public let isSafety: Bool
    public let description: String
  }

  /// The probability that a frame or call is lost or late. Crashes, partitions and wrong proofs
  /// grow with it.
  public var disorder = 0.0
  /// The number of transactions that users send in each slot.
  public var load = 2
  /// The role of each machine. Twins come last.
  public var roles: [Role]
  public var offlineProvers = 0
  public private(set) var contracts: Contracts
  public private(set) var validators: [RollupValidator] = []
  /// The validators that correct ones would have listed as slashable.
  public var blamed: Set<PublicKey> = []
  public let genesis: RollupGenesis

  private let authority: SimulatedAuthority
  private let hasInvalidTwins: Bool
  private var draw: Draw
  private var now: Micros = 0
  /// The validator and clock offset of each machine.
  private let machines: [(id: UInt32, skew: Micros)]
  private var provers: [Prover]
  private let firstChain: PendingChain
  private var frames: [(frame: [UInt8], from: Int, to: Int)] = []
  private var isCut: [Bool]
  private var sent: [RollupTransaction] = []

  public init(
    _ roles: [Role], committee: Int = 48, slotsPerEpoch: UInt64 = 4, seed: UInt64
  ) throws {
    let authority = SimulatedAuthority(seed: seed)
    var genesis = RollupGenesis(
      owner: authority.signer(.max).publicKey,
      validators: roles.indices.map { authority.signer(UInt64($0)).publicKey })
    genesis.committeeSize = committee
    genesis.slotsPerEpoch = slotsPerEpoch
    var draw = Draw(seed: seed).split("validators")
    machines = (roles.indices + roles.indices.filter { roles[$0] == .twin }).map {
      (UInt32($0), Micros(draw.integer(in: 0...300_000)))
    }
    hasInvalidTwins = !seed.isMultiple(of: 2)
    self.genesis = genesis
    self.authority = authority
    self.draw = draw
    self.roles = machines.map { roles[Int($0.id)] }
    isCut = machines.map { _ in false }
    contracts = try genesis.contracts(scheme: .simulated(authority))
    firstChain = try PendingChain(genesis, scheme: .simulated(authority))
    provers = [Prover(firstChain), Prover(firstChain)]
    for index in machines.indices { validators.append(try start(index, on: firstChain)) }
  }

  /// The chain after a restart: a saved one, or the first.
  private mutating func restarting(_ chain: PendingChain) throws -> PendingChain {
    guard chain.verified.number > 0, draw.chance(0.5) else { return firstChain }
    return try PendingChain(genesis, scheme: .simulated(authority), saved: chain.saved)
  }

  private func blocks(after chain: PendingChain) -> [PendingBlock] {
    (try? contracts.snapshot[L1.blocks[from: chain.tip.number.next], limit: 8].map(\.value))
      ?? []
  }

  private mutating func start(_ index: Int, on chain: PendingChain) throws -> RollupValidator {
    let (id, skew) = machines[index]
    var validator = RollupValidator(
      chain, signer: authority.signer(UInt64(id)),
      seed: draw.next(), at: now + skew)
    validator.makesInvalidBlocks = roles[index] == .invalidBlocks || index != id && hasInvalidTwins
    for peer in machines where peer.id != id { validator.connect(ReplicaID(peer.id)) }
    return validator
  }

  /// Throws a ``ViolationError`` if a correct validator's state is wrong.
  public mutating func run(slots: UInt64) throws {
    for step in 0..<10 * slots {
      if step.isMultiple(of: 10) { try beginSlot() }
      if try Timestamp(now) >= contracts.application.deadline(in: contracts.snapshot) ?? 0 {
        try contracts.begin(L1Block(height: contracts.clock.height.next, time: now))
      }
      for packet in draw.shuffled(exchange(&frames, with: [])) where roles[packet.to] != .offline {
        if draw.chance(disorder) { frames.append(packet) }
        guard isCut[packet.from] == isCut[packet.to], !draw.chance(disorder) else { continue }
        validators[packet.to].onFrame(
          packet.frame, from: ReplicaID(machines[packet.from].id),
          at: now + machines[packet.to].skew)
      }
      for index in draw.shuffled(roles.indices) where roles[index] != .offline { try serve(index) }
      for index in provers.indices {
        let news = blocks(after: provers[index].chain)
        provers[index].follow(contracts.head, blocks: news)
        provers[index].work()
      }
      now = now + genesis.slot / 10
    }
  }

  /// The owner pays one unit to a new key each time, and repeats payments that aren't pending.
  private mutating func beginSlot() throws {
    if draw.chance(0.2) || disorder == 0 { isCut = isCut.map { _ in draw.chance(disorder) } }
    for index in roles.indices where draw.chance(disorder / 8) {
      validators[index] = try start(index, on: restarting(validators[index].chain))
    }
    if draw.chance(disorder) { provers[1] = Prover(try restarting(provers[1].chain)) }
    for nonce in UInt64(sent.count)..<UInt64(sent.count + load) {
      sent.append(
        RollupTransaction(
          1, to: authority.signer(1 << 32 + nonce).publicKey, nonce: nonce,
          by: authority.signer(.max), chain: genesis.chain))
    }
    guard let entry = draw.pick(roles.indices.filter { roles[$0] != .offline }) else { return }
    for transaction in sent.dropFirst(Int(validators[entry].state[genesis.owner].nonce)) {
      try validators[entry].submit(transaction)
    }
  }

  private mutating func serve(_ index: Int) throws {
    let key = genesis.validators[Int(machines[index].id)]
    let time = now + machines[index].skew
    let role = roles[index]
    validators[index].tick(at: time)
    if case let calls = validators[index].nextCalls(at: time), !calls.isEmpty, role != .withholding,
      !draw.chance(disorder)
    {
      try contracts.begin(L1Block(height: contracts.clock.height.next, time: now))
      _ = try? contracts.perform(calls, from: key)
    }
    if !draw.chance(disorder) {
      let blocks = blocks(after: validators[index].chain)
      validators[index].follow(
        try contracts.application.answer(key, for: key, in: contracts.snapshot), blocks: blocks,
        at: time)
      if !blocks.isEmpty, role == .correct { try check(validators[index].chain) }
    }
    while let call = validators[index].nextProverCall(at: time) {
      let prover = (index + validators[index].proverFailures) % provers.count
      let answer = prover < offlineProvers ? nil : try? provers[prover].handle(call)
      let wrong = ProofPart(block: contracts.head.verified.next, transactions: 0..<1, witness: [])
      validators[index].proverAnswered(
        draw.chance(disorder / 4) ? [wrong] : answer, at: time)
      guard case .addTx = call else { break }
    }
    for effect in exchange(&validators[index].effects, with: []) { perform(effect, of: index) }
  }

  private mutating func perform(_ effect: RollupValidator.Effect, of index: Int) {
    switch effect {
    case .send(var frame, let peer):
      if roles[index] == .garbling, draw.chance(0.5) {
        frame[draw.integer(in: 0...frame.count - 1)] ^= draw.integer(in: 1...255)
      }
      frames += machines.indices.filter { machines[$0].id == peer.rawValue }.map {
        (frame, index, $0)
      }
    case .witnessed(let report) where roles[index] == .correct:
      blamed.formUnion(
        report.hasBlock
          ? report.committee.members.filter { !report.attesters.contains($0) }
          : [report.proposer].compactMap(\.self))
    default: break
    }
  }

  /// Each payment has run at most once. No correct validator has signed an invalid block, and L1
  /// has verified none.
  private func check(_ chain: PendingChain) throws {
    let state = chain.tip
    let owner = state[genesis.owner]
    let block = chain.invalid
    let members =
      block.flatMap { contracts.committee(of: state.rules.timetable.epoch(of: $0.header.slot)) }?
      .members ?? []
    let signers =
      block?.signers.compactMap { genesis.validators.firstIndex(of: members[Int($0)]) } ?? []
    guard owner.balance.units + 1_001 * owner.nonce == Amount.tokens(1_000_000).units,
      state.transactions.allSatisfy({ state[$0.receiver].balance == 1 }),
      contracts.block(state.number)?.header.stateRoot ?? state.root == state.root,
      block == nil || contracts.head.verified <= state.number,
      signers.allSatisfy({ roles[$0] == .invalidBlocks || roles[$0] == .twin })
    else {
      throw ViolationError(
        isSafety: true, description: "the state after block \(state.number) is wrong")
    }
  }

  /// Draws a network with faults, and demands that all payments are proven once the disorder has
  /// ended, and that no correct validator is blamed then. Any number of validators go offline, and
  /// fewer than a third of the others are Byzantine.
  public static func attack(seed: UInt64) throws {
    var draw = Draw(seed: seed)
    let online = draw.integer(in: 1...7)
    let length = draw.integer(in: UInt64(2)...5)
    var roles = [Role](repeating: .correct, count: online + draw.integer(in: 0...4))
    for index in 0..<(online - 1) / 3 { roles[index] = draw.pick(Role.allCases) ?? .correct }
    var network = try Self(
      roles, committee: draw.integer(in: 3...12), slotsPerEpoch: length, seed: seed)
    network.disorder = Double(draw.integer(in: 0...5)) / 10
    network.offlineProvers = draw.integer(in: 0...2)
    try network.run(slots: draw.integer(in: 0...16) * (draw.chance(0.1) ? 6 : 1))
    for index in online..<roles.count { network.roles[index] = .offline }
    network.disorder = 0
    network.offlineProvers = min(1, network.offlineProvers)
    try network.run(slots: 1)
    network.load = 0
    try network.run(slots: 5)
    network.blamed = []
    for _ in 0..<60 {
      try network.run(slots: 2 * length)
      if let index = roles.indices.first(where: {
        network.roles[$0] == .correct && network.blamed.contains(network.genesis.validators[$0])
      }) {
        throw ViolationError(
          isSafety: true,
          description:
            "validator \(index) is blamed; the roles are \(network.roles.map { "\($0)" })")
      }
      let state = network.validators[online - 1].chain.verified
      if state[network.genesis.owner].nonce == network.sent.count,
        state.number <= network.contracts.head.proven
      {
        return
      }
    }
    throw ViolationError(
      isSafety: false,
      description:
        "a payment isn't proven after 120 epochs; the roles are \(network.roles.map { "\($0)" })")
  }
}
