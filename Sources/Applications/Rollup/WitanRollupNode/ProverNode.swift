import Synchronization
import Witan
import WitanNodeProofs
import WitanProofs
import WitanRollup
import WitanService

/// Runs a `Prover` on this machine: JSON-RPC for coordinators, and Z3 in worker processes.
public final class ProverNode: Sendable {
  private let prover: Mutex<Prover>
  private let pool: ProofPool

  public init(_ pool: ProofPool) {

    self.pool = pool
    prover = Mutex(Prover(capacity: pool.width))

  }

  /// The methods for `ServiceConfiguration.serve(_:)`. Those that cause work need its token.
  public var methods: [RPCMethod] {
    [
      method("startEpoch", "Begins the proof of an epoch.") { epoch, _ in .startEpoch(epoch) },
      method(
        "addTx", "Adds the transactions of the next block.",
        [.init("header", .encoded, "the block's header")]
      ) {
        .addTx($0, try RollupHeader(decoding: $1))
      },
      method("finalizeEpoch", "The proved claims of the epoch; none while they are being judged.") {
        epoch, _ in .finalizeEpoch(epoch)
      },
      RPCMethod(
        "prover_getStatus", "The number of claims that can be judged at once, and that were.",
        returns: ["capacity": .count, "peak": .count]
      ) {
        [self] _ in prover.withLock { ["capacity": .count($0.capacity), "peak": .count($0.peak)] }
      },
    ]
  }

  private func method(
    _ name: String, _ summary: String, _ more: [RPCMethod.Parameter] = [],
    call: @escaping @Sendable (Epoch, [UInt8]) throws -> Prover.Call
  ) -> RPCMethod {
    RPCMethod(
      "prover_\(name)", summary, [.init("epoch", .count, "the epoch's number")] + more,
      returns: [.encoded], needsToken: true
    ) { [self] arguments in
      defer { work() }
      do {
        let call = try call(Epoch(arguments["epoch"].unsigned ?? 0), arguments.bytes("header"))
        return .list(try prover.withLock { try $0.handle(call) }) { .hex($0.encoded) }
      } catch { throw RPCFailure.parameters("the prover refuses the call: \(error)") }
    }
  }

  private func work() {
    while let claim = prover.withLock({ $0.nextJob() }) {
      pool.judge([claim]) { [self] rulings in
        prover.withLock { $0.finish(claim, rulings[0].ruling) }
        work()
      }
    }
  }
}

extension RPCClient {
  func claims(after call: Prover.Call) async throws -> [Claim] {
    let answer =
      switch call {
      case .startEpoch(let epoch):
        try await result(of: "prover_startEpoch", [.count(epoch.rawValue)])
      case .addTx(let epoch, let header):
        try await result(of: "prover_addTx", [.count(epoch.rawValue), .hex(header.encoded)])
      case .finalizeEpoch(let epoch):
        try await result(of: "prover_finalizeEpoch", [.count(epoch.rawValue)])
      }
    return try (answer.array ?? []).map { try Claim(decoding: $0.bytes ?? []) }
  }
}
