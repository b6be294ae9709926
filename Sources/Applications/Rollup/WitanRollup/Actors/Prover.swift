import Witan

/// A prover, as a value without I/O. It follows the pending chain, and makes the witness of each
/// block that a coordinator asks for.
public struct Prover: Sendable {
  /// A coordinator's call.
  public enum Call: Hashable, Sendable {
    /// Begins the proof for an epoch, or begins it again.
    case startEpoch(Epoch)
    /// Adds the transactions of the next block, by its header.
    case addTx(Epoch, RollupHeader)
    /// Asks for the next parts of the proof. The coordinator repeats this until L1 has verified
    /// all.
    case finalizeEpoch(Epoch)
  }

  public enum OrderError: Error { case notStarted, notNextBlock }

  /// The most blocks in a proof. A longer backlog takes several.
  public static let blockLimit = 64
  /// The size from which an answer gets no further block.
  private static let answerBytes = 2 << 20

  public private(set) var chain: PendingChain
  /// The largest number of blocks whose witnesses have waited for L1 at once.
  public private(set) var peak = 0
  private var sessions: [(epoch: Epoch, headers: [RollupHeader])] = []
  /// The parts of the blocks after the last verified one, and the state after those blocks.
  private var witnesses: [(block: BlockNumber, parts: [ProofPart])] = []
  private var state: WorldState

  public init(_ chain: PendingChain) {
    self.chain = chain
    state = chain.verified
  }

  /// Takes over L1's head, and some of the pending blocks after the chain's tip.
  public mutating func follow(_ head: ChainHead, blocks: [PendingBlock]) {
    chain.follow(head, blocks: blocks)
    witnesses.removeAll { $0.block <= head.verified }
    if state.number < chain.verified.number { state = chain.verified }
  }

  /// Only `finalizeEpoch` returns parts: those of whole blocks, as far as they are ready.
  public mutating func handle(_ call: Call) throws -> [ProofPart] {
    var parts: [ProofPart] = []
    switch call {
    case .startEpoch(let epoch):
      sessions = sessions.filter { $0.epoch != epoch }.suffix(7) + [(epoch, [])]
    case .addTx(let epoch, let header):
      let index = try session(of: epoch)
      let headers = sessions[index].headers
      guard headers.count < Self.blockLimit,
        headers.last?.archive ?? header.previous == header.previous
      else { throw OrderError.notNextBlock }
      sessions[index].headers.append(header)
    case .finalizeEpoch(let epoch):
      let last = try sessions[session(of: epoch)].headers.last?.number ?? 0
      for witness in witnesses where witness.block <= last {
        parts += witness.parts
        if parts.reduce(0, { $0 + $1.witness.count }) >= Self.answerBytes { break }
      }
    }
    return parts
  }

  private func session(of epoch: Epoch) throws -> Int {
    guard let index = sessions.firstIndex(where: { $0.epoch == epoch }) else {
      throw OrderError.notStarted
    }
    return index
  }

  /// Makes the witness of one block. Returns false if none is due.
  @discardableResult
  public mutating func work() -> Bool {
    let next = state.number.next
    guard witnesses.count < Self.blockLimit, let block = chain.block(next),
      sessions.contains(where: { $0.headers.last?.number ?? 0 >= next })
    else { return false }
    witnesses.append((next, state.proof(of: block)))
    state = state.executing(block)
    peak = max(peak, witnesses.count)
    return true
  }
}
