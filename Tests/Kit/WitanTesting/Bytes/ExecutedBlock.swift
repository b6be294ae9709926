/// The input of an application for one block.
struct ExecutedBlock: Sendable {
  let header: BlockHeader
  var requests: [Request]
  /// Whether a revision takes effect before it.
  var isUpgrade = false

  var operations: [[UInt8]] { requests.flatMap(\.operations) }
}

extension ExecutedBlock {
  private static let clients = (0..<3).map(SimulatedAuthority(seed: 0).signer)

  /// A block with one operation. Clients take turns, with two requests each.
  init(_ operation: [UInt8], at index: Int) {
    let number = UInt64(index + 1)
    requests = [
      Request(
        number: number, expiry: SequenceNumber(number + 100), operations: [operation],
        signer: Self.clients[index / 2 % Self.clients.count], chain: .zero)
    ]
    header = Self.block(of: requests, at: SequenceNumber(number)).header
  }

  fileprivate static func block(of requests: [Request], at height: SequenceNumber) -> Block {
    Block(
      height: height, previous: .zero, proposer: 0, timestamp: .seconds(height.rawValue), epoch: 0,
      requests: requests)
  }
}

extension Replicated {
  /// Whether a replica would vote for the block.
  func accepts(_ block: ExecutedBlock) -> Bool {
    validate(ExecutedBlock.block(of: block.requests, at: block.header.height)) == .valid
      && block.requests.allSatisfy(admits)
  }

  /// Executes a block, and returns the results.
  @discardableResult
  mutating func execute(_ block: ExecutedBlock) -> [[UInt8]] {
    begin(block.requests, in: block.header)
    defer { end(block.header) }
    return block.requests.map { apply($0, in: block.header) }
  }
}

/// Collects the blocks that a cluster agrees on.
struct AgreedOrder: Checker {
  var context: CheckerContext
  let findings = Findings()
  private(set) var blocks: [ExecutedBlock] = []

  mutating func observe(_ observation: Observation) {
    guard case .executed(let execution) = observation.event, context.isCorrect(observation.node),
      execution.sequence.rawValue == blocks.count + 1
    else { return }
    blocks.append(
      ExecutedBlock(
        header: execution.header, requests: execution.requests,
        isUpgrade: execution.terms != nil))
  }
}
