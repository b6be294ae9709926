import Synchronization
import Witan
import WitanRollup
import WitanService

/// Runs a `RollupValidator` on this machine: gossip over TLS, a client of L1, calls to provers, and
/// JSON-RPC.
public final class ValidatorNode: Sendable {
  public struct Configuration: Sendable {
    /// The address for other validators, and the one at which they reach it, if that differs.
    public var address = Address(host: "127.0.0.1", port: 7_700)
    public var advertisedAddress: Address?
    /// Some other validators by their IDs on L1. The rest is found through them.
    public var peers: [ReplicaID: Address] = [:]
    /// The first is used until it fails.
    public var provers: [RPCClient] = []
    public var http: ServiceConfiguration?
    /// Without it, each start executes all blocks.
    public var storage: ChainStorage?
    public var makesInvalidBlocks = false
    public var log: LogFunction = { _, _ in }

    public init() {}
  }

  struct State {
    var validator: RollupValidator
    var duties = ValidatorDuties()
    /// The last proven block in a state of L1 that a checkpoint certifies.
    var finalised: BlockNumber = 0
    var steps: [RollupValidator.Step: (count: Int, transactions: Int, time: Micros)] = [:]
    var transport: TCPTransport?
  }

  let state: Mutex<State>
  let genesis: RollupGenesis
  private let key: Ed25519.SecretKey
  private let l1: ApplicationClient<L1>
  private let follower: ChainFollower
  private let configuration: Configuration

  /// Has no side effects. `l1` must use the same key.
  public init(
    _ genesis: RollupGenesis, key: Ed25519.SecretKey, l1: ApplicationClient<L1>,
    _ configuration: Configuration
  ) throws {
    self.genesis = genesis
    self.key = key
    self.l1 = l1
    self.configuration = configuration
    follower = ChainFollower(
      genesis: genesis, l1: l1, storage: configuration.storage, log: configuration.log)
    let chain = try PendingChain(genesis, scheme: follower.scheme)
    state = Mutex(State(validator: Self.validator(on: chain, key: key, configuration)))
  }

  private static func validator(
    on chain: PendingChain, key: Ed25519.SecretKey, _ configuration: Configuration
  ) -> RollupValidator {
    var validator = RollupValidator(
      chain, signer: Signer(key), seed: .random(in: 0 ... .max), at: Micros(SystemClock.timeOfDay))
    validator.vrfKey = key
    validator.makesInvalidBlocks = configuration.makesInvalidBlocks
    return validator
  }

  /// Runs until the task is cancelled. Throws if the key has no stake, or an address is in use.
  public func run() async throws {
    let status = try await l1.ask(key.publicKey)
    guard let id = status.stake?.id else {
      throw WitanError(
        "the key \(key.publicKey.hex) has no stake on L1", remedy: "call witan rollup stake first")
    }
    if let chain = try await follower.restore() {
      let validator = Self.validator(on: chain, key: key, configuration)
      state.withLock { $0.validator = validator }
    }
    let transport = try TCPTransport(
      genesis: Genesis(
        name: "gossip", members: [Member(id: 0, key: genesis.validators[0])],
        applicationRoot: genesis.chain),
      identity: id, key: key, listening: configuration.address,
      advertising: configuration.advertisedAddress, peers: configuration.peers, clientLimit: 1)
    state.withLock { $0.transport = transport }
    try await admitStakers(with: status.committee)
    let address = try transport.start { [self] events in for event in events { handle(event) } }
    defer { transport.stop() }
    configuration.log(.notice, "validator \(id.rawValue) listens at \(address)")
    try await withThrowingDiscardingTaskGroup { [self] group in
      group.addTask { try await self.configuration.http?.serve(self.methods, page: Self.page) }
      group.addTask { await self.follower.repeatedly { self.update { $0.tick(at: $1) } } }
      group.addTask { await self.follower.repeatedly { try await self.followL1() } }
      group.addTask { await self.follower.repeatedly { try await self.followFinality() } }
      group.addTask { await self.follower.repeatedly { try await self.callProver() } }
      group.addTask {
        await self.follower.keepSaving { self.state.withLock { $0.validator.chain } }
      }
    }
  }

  /// Calls the validator with the time of day, and performs its effects.
  func update<Value: Sendable>(_ body: (inout RollupValidator, Micros) -> Value) -> Value {
    state.withLock { state in
      let value = body(&state.validator, Micros(SystemClock.timeOfDay))
      var frames: [OutgoingFrame] = []
      for effect in exchange(&state.validator.effects, with: []) {
        switch effect {
        case .send(let frame, let peer): frames.append(OutgoingFrame(frame, to: .replica(peer)))
        case .witnessed(let report): state.duties.add(report, of: state.validator)
        case .foundInvalid(let block):
          configuration.log(
            .error,
            "block \(block.header.number) of \(block.proposer.hex) is invalid; proving that to L1")
        case .finished(let step, let count, let since):
          let old = state.steps[step] ?? (0, 0, 0)
          let time = Micros(SystemClock.timeOfDay) - since
          state.steps[step] = (old.count + 1, old.transactions + count, old.time + time)
          if step == .submit || step == .sync {
            configuration.log(
              .info,
              "\(step == .sync ? "synced to" : "published") block \(state.validator.state.number): \(count) transactions"
            )
          }
        }
      }
      if !frames.isEmpty { state.transport?.send(frames) }
      return value
    }
  }

  /// Runs on the transport's thread, which reads no more meanwhile.
  private func handle(_ event: TransportEvent) {
    switch event {
    case .frame(let frame, .replica(let peer)): update { $0.onFrame(frame, from: peer, at: $1) }
    case .connected(let peer): state.withLock { $0.validator.connect(peer) }
    case .disconnected(let peer, _): state.withLock { $0.validator.disconnect(peer) }
    case .unreachable(let peer, let address, let reason):
      configuration.log(.warning, "can't reach validator \(peer.rawValue) at \(address): \(reason)")
    default: break
    }
  }

  private func followL1() async throws {
    // A long proof must not keep the validator from its slots.
    let end = ContinuousClock.now + Duration(genesis.slot / 5)
    var calls = update { $0.nextCalls(at: $1) }
    while !calls.isEmpty {
      do { try await l1.submit(atomically: calls) } catch {
        configuration.log(.notice, "L1 refused a transaction: \(error)")
      }
      calls = ContinuousClock.now < end ? update { validator, _ in validator.nextParts() } : []
    }
    let status = try await l1.ask(key.publicKey)
    let epoch = state.withLock { $0.duties.stakesEpoch }
    let tip = state.withLock { $0.validator.state.number }
    try await follower.readBlocks(after: tip, upTo: status.head) { blocks in
      update { validator, now in
        validator.follow(status, blocks: blocks, at: now)
        return validator.state.number
      }
    }
    guard epoch != status.committee.epoch else { return }
    try await admitStakers(with: status.committee)
    state.withLock { $0.duties.stakesEpoch = status.committee.epoch }
  }

  private func followFinality() async throws {
    guard let status = state.withLock({ $0.validator.status }),
      state.withLock({ $0.finalised }) < status.head.proven
    else { return }
    let head = try await l1.read(
      L1.head, certifiedAfter: SequenceNumber(status.clock.height.rawValue))
    state.withLock { $0.finalised = min(status.head.proven, head?.proven ?? 0) }
  }

  /// A validator that has left stays a peer only while it sits on the committee.
  private func admitStakers(with committee: Committee) async throws {
    var stakes = [(key: PublicKey, value: StakeRecord)]()
    var rest = Optional(L1.stakes.all)
    while let range = rest {
      let batch = try await l1.read(range)
      stakes += batch.rows
      rest = batch.rest
    }
    let peers = stakes.filter {
      $1.isActive || $1.state == .queued || committee.members.contains($0)
    }
    state.withLock { state in
      state.duties.enrol(stakes, state.validator.state.rules.timetable)
      state.transport?.admit(peers.map { Member(id: $1.id, key: $0) })
      state.transport?.dismissFormerMembers()
    }
  }

  private func callProver() async throws {
    while !configuration.provers.isEmpty, let call = update({ $0.nextProverCall(at: $1) }) {
      let prover = configuration.provers[
        state.withLock { $0.validator.proverFailures } % configuration.provers.count]
      var parts: [ProofPart]?
      defer { update { [parts] in $0.proverAnswered(parts, at: $1) } }
      parts = try await prover.parts(after: call)
      if case .finalizeEpoch = call { return }
    }
  }
}
