/// A decided block for the application to execute.
public struct Execution: Sendable {
  let block: Block
  /// The requests to run, in order. Repeated and invalid requests of the block are left out.
  public let requests: [Request]
  /// Whether a checkpoint is taken after the block.
  public let isCheckpoint: Bool
  /// Whether the members may change after the block.
  public let mayEndEpoch: Bool

  /// Whether the block has no requests, not even repeated ones.
  public var isEmpty: Bool { block.requests.isEmpty }
  public var header: BlockHeader { block.header }
  public var sequence: SequenceNumber { block.header.height }
}

/// A decision for each request of a block: run it, or refuse it.
struct ExecutionPlan: Sendable {
  let block: Block
  /// One for each request, or empty if all run, which is the common case.
  private let judgements: [SessionTable.Judgement]

  /// The decisions depend only on the executed order, so that all replicas agree (F12, F15).
  init(_ block: Block, _ sessions: inout SessionTable) {
    let (sequence, requests) = (block.header.height, block.requests)
    self.block = block
    sessions.evict(at: sequence)
    var judgements: [SessionTable.Judgement] = []
    // The highest request number of each client that runs in this block. Not needed for a single
    // request.
    let isAlone = requests.count == 1
    var ranHere: [PublicKey: UInt64] = [:]
    for (index, request) in requests.enumerated() {
      var judgement = sessions.judge(request, at: sequence)
      if let number = ranHere[request.client], request.number <= number {
        judgement = .refused(.stale)
      }
      if judgement == .run, !isAlone { ranHere[request.client] = request.number }
      if judgement != .run, judgements.isEmpty {
        judgements = Array(repeating: .run, count: requests.count)
      }
      if !judgements.isEmpty { judgements[index] = judgement }
    }
    self.judgements = judgements
  }

  func judgement(at index: Int) -> SessionTable.Judgement {
    judgements.isEmpty ? .run : judgements[index]
  }

  var running: [Request] {
    if judgements.isEmpty { return block.requests }
    return zip(block.requests, judgements).filter { $0.1 == .run }.map(\.0)
  }
}
