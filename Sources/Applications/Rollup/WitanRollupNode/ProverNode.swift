import Synchronization
import Witan
import WitanNode
import WitanRollup
import WitanService

/// Runs a `Prover` on this machine: JSON-RPC for coordinators, and a client of L1.
public final class ProverNode: Sendable {
  private let prover: Mutex<Prover>
  private let follower: ChainFollower

  /// Has no side effects. Without a storage, each start executes all blocks.
  public init(
    _ genesis: RollupGenesis, l1: ApplicationClient<L1>, storage: ChainStorage? = nil,
    log: @escaping LogFunction = { _, _ in }
  ) throws {
    follower = ChainFollower(genesis: genesis, l1: l1, storage: storage, log: log)
    prover = Mutex(Prover(try PendingChain(genesis, scheme: follower.scheme)))
  }

  /// Runs until the task is cancelled. The methods that cause work need the service's token.
  public func run(serving http: ServiceConfiguration) async throws {
    if let chain = try await follower.restore() { prover.withLock { $0 = Prover(chain) } }
    try await withThrowingDiscardingTaskGroup { group in
      group.addTask { try await http.serve(self.methods) }
      group.addTask { await self.follower.repeatedly { try await self.work() } }
      group.addTask { await self.follower.keepSaving { self.prover.withLock { $0.chain } } }
    }
  }

  private var methods: [RPCMethod] {
    [
      method("startEpoch", "Begins the proof of an epoch.") { epoch, _ in .startEpoch(epoch) },
      method(
        "addTx", "Adds the transactions of the next block.",
        [.init("header", .encoded, "the block's header")]
      ) {
        .addTx($0, try RollupHeader(decoding: $1))
      },
      method("finalizeEpoch", "The parts of the proof that are ready, and that L1 lacks.") {
        epoch, _ in .finalizeEpoch(epoch)
      },
      RPCMethod(
        "prover_getStatus",
        "Its last block, and the most blocks that it has had in progress at once.",
        returns: ["pending": .count, "peak": .count], needsToken: false
      ) {
        [self] _ in
        prover.withLock {
          ["pending": .count($0.chain.tip.number.rawValue), "peak": .count($0.peak)]
        }
      },
    ]
  }

  private func method(
    _ name: String, _ summary: String, _ more: [RPCMethod.Parameter] = [],
    call: @escaping @Sendable (Epoch, [UInt8]) throws -> Prover.Call
  ) -> RPCMethod {
    RPCMethod(
      "prover_\(name)", summary, [.init("epoch", .count, "the epoch's number")] + more,
      returns: [.encoded]
    ) { [self] arguments in
      do {
        let call = try call(Epoch(arguments["epoch"].unsigned ?? 0), arguments.bytes("header"))
        return .list(try prover.withLock { try $0.handle(call) }) { .hex($0.encoded) }
      } catch { throw RPCError.parameters("the prover refuses the call: \(error)") }
    }
  }

  private func work() async throws {
    guard let head = try await follower.l1.read(L1.head) else { return }
    let tip = prover.withLock { $0.chain.tip.number }
    try await follower.readBlocks(after: tip, upTo: head) { blocks in
      prover.withLock { prover in
        prover.follow(head, blocks: blocks)
        return prover.chain.tip.number
      }
    }
    while prover.withLock({ $0.work() }) { await Task.yield() }
  }
}

extension RPCClient {
  func parts(after call: Prover.Call) async throws -> [ProofPart] {
    let answer =
      switch call {
      case .startEpoch(let epoch):
        try await result(of: "prover_startEpoch", [.count(epoch.rawValue)])
      case .addTx(let epoch, let header):
        try await result(of: "prover_addTx", [.count(epoch.rawValue), .hex(header.encoded)])
      case .finalizeEpoch(let epoch):
        try await result(of: "prover_finalizeEpoch", [.count(epoch.rawValue)])
      }
    return try (answer.array ?? []).map { try ProofPart(decoding: $0.bytes ?? []) }
  }
}
