import Witan
import WitanNode
import WitanRollup

/// The place where a validator or prover keeps its state between runs.
public struct ChainStorage: Sendable {
  let load: @Sendable () throws -> [UInt8]?
  let save: @Sendable ([UInt8]) throws -> Void

  /// `load` returns nil before the first save.
  public init(
    load: @escaping @Sendable () throws -> [UInt8]?,
    save: @escaping @Sendable ([UInt8]) throws -> Void
  ) {
    self.load = load
    self.save = save
  }
}

/// The I/O with which validators and provers follow the pending chain.
struct ChainFollower: Sendable {
  let genesis: RollupGenesis
  let l1: ApplicationClient<L1>
  let storage: ChainStorage?
  let log: LogFunction
  let scheme = SignatureScheme.remembered(VerificationCache(capacity: 1 << 16))

  /// Runs `body` at each tenth of a slot. An error is logged unless it repeats the last one.
  func repeatedly(_ body: () async throws -> Void) async {
    let step = genesis.slot.rawValue / 10
    var last = ""
    repeat {
      do { try await body() } catch {
        if exchange(&last, with: "\(error)") != last, !Task.isCancelled { log(.warning, last) }
      }
    } while (try? await Task.sleep(
      for: .microseconds(step - (Micros(SystemClock.timeOfDay) - genesis.start).rawValue % step)))
      != nil
  }

  /// Passes on the blocks after `tip` in batches. `follow` returns the new tip, which stays before
  /// an invalid block.
  func readBlocks(
    after tip: BlockNumber, upTo head: ChainHead, follow: ([PendingBlock]) -> BlockNumber
  ) async throws {
    var tip = tip
    while true {
      // The latest states are read faster from a quorum, and older ones with a proof from one
      // replica.
      let isFar = tip.advanced(by: 9) < head.pending
      let rows =
        tip >= head.pending
        ? [] : try await l1.read(L1.blocks[from: tip.next], certifiedAfter: isFar ? 1 : nil).rows
      let reached = follow(rows.map(\.value))
      guard reached > tip, reached < head.pending else { return }
      tip = reached
    }
  }

  /// The saved chain, if it is intact and L1 has verified it. Otherwise all blocks are executed
  /// again.
  func restore() async throws -> PendingChain? {
    guard let saved = try storage?.load() else { return nil }
    guard let chain = try? PendingChain(genesis, scheme: scheme, saved: saved),
      try await l1.read(L1.head)?.verified ?? 0 >= chain.tip.number,
      try await l1.read(L1.blocks[chain.tip.number])?.archive == chain.tip.archive
    else {
      log(.warning, "the saved state is damaged, or isn't on L1's chain; syncing from block 1")
      return nil
    }
    log(.info, "continues from the saved state after block \(chain.tip.number)")
    return chain
  }

  /// Saves the chain until the task is cancelled, for at most a twentieth of the time.
  func keepSaving(_ current: () -> PendingChain) async {
    guard let storage else { return }
    var last = current().verified.number
    await repeatedly {
      guard case let chain = current(), exchange(&last, with: chain.verified.number) != last else {
        return
      }
      let time = try ContinuousClock().measure { try storage.save(chain.saved) }
      try await Task.sleep(for: max(.seconds(5), time * 20))
    }
  }
}
