import Witan
import WitanProofs

/// A prover, as a value without I/O. It queues a claim for each block as it arrives, and for the whole epoch at
/// its end. Its host has Z3 judge them.
public struct Prover: Sendable {
  /// A coordinator's call.
  public enum Call: Hashable, Sendable {
    /// Begins the proof for an epoch, or begins it again.
    case startEpoch(Epoch)
    /// Adds the transactions of the next block, by its header.
    case addTx(Epoch, RollupHeader)
    /// Asks for the proof. The coordinator repeats this until it is ready.
    case finalizeEpoch(Epoch)
  }

  public enum Refusal: Error { case notStarted, notNextBlock, busy, unproved }

  /// The most blocks in a proof. A longer backlog takes several.
  public static let blockLimit = 64

  /// The number of claims that may be judged at once, and the largest number that were.
  public let capacity: Int
  public private(set) var peak = 0
  private var sessions: [(epoch: Epoch, headers: [RollupHeader])] = []
  private var queue: [Claim] = []
  private var running: [Claim] = []
  private var judged: [(claim: Digest, isProved: Bool)] = []

  public init(capacity: Int) { self.capacity = capacity }

  /// Returns the epoch's claims once they are finalised and proved, and otherwise none.
  public mutating func handle(_ call: Call) throws -> [Claim] {
    switch call {
    case .startEpoch(let epoch):
      sessions = sessions.filter { $0.epoch != epoch }.suffix(7) + [(epoch, [])]
    case .addTx(let epoch, let header):
      let index = try session(of: epoch)
      let headers = sessions[index].headers
      guard headers.count < Self.blockLimit,
        headers.last?.archive ?? header.previous == header.previous
      else { throw Refusal.notNextBlock }
      _ = try prove([header])
      sessions[index].headers.append(header)
    case .finalizeEpoch(let epoch): return try prove(sessions[session(of: epoch)].headers)
    }
    return []
  }

  private func session(of epoch: Epoch) throws -> Int {
    guard let index = sessions.firstIndex(where: { $0.epoch == epoch }) else {
      throw Refusal.notStarted
    }
    return index
  }

  private mutating func prove(_ headers: [RollupHeader]) throws -> [Claim] {
    guard let claim = try EpochStatement(headers).claims.first, !queue.contains(claim),
      !running.contains(claim)
    else { return [] }
    if let index = judged.lastIndex(where: { $0.claim == claim.digest }) {
      if judged[index].isProved { return [claim] }
      // The solver may only have crashed.
      judged.remove(at: index)
      throw Refusal.unproved
    }
    guard queue.count < 4 * Self.blockLimit else { throw Refusal.busy }
    queue.append(claim)
    return []
  }

  /// The next claim to judge, if there is one and room for it.
  public mutating func nextJob() -> Claim? {
    guard running.count < capacity, !queue.isEmpty else { return nil }
    running.append(queue.removeFirst())
    peak = max(peak, running.count)
    return running.last
  }

  public mutating func finish(_ claim: Claim, _ ruling: Ruling) {
    running.removeAll { $0 == claim }
    judged = judged.suffix(16 * Self.blockLimit) + [(claim.digest, ruling.isProved)]
  }
}
