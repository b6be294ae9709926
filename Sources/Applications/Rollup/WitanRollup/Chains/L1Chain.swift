/// L1 as seen by the rollup: the contracts' state after each block from the last final one to the
/// head.
///
/// ```
///   final ──▶ … ──▶ … ──▶ head        append: adds a block
///     ▲          ╰──▶ …              reorganise: reverts the last blocks
///     └ never reverted
/// ```
public struct L1Chain: Sendable {
  public struct Link: Sendable {
    public let block: L1Block
    public let contracts: Contracts
  }

  /// The number of blocks after which a block is final.
  public let finality: Int
  /// Starts with the last final block.
  private var links: [Link]
  public private(set) var contracts: Contracts

  /// Starts a chain with these contracts as its final state.
  public init(_ contracts: Contracts, finality: Int) {
    self.finality = max(1, finality)
    self.contracts = contracts
    links = [Link(block: contracts.clock, contracts: contracts)]
  }

  public var head: L1Block { links[links.count - 1].block }

  public var final: Contracts { links[0].contracts }

  /// The number of blocks that can be reverted.
  public var revocable: Int { links.count - 1 }

  /// Appends a block; `body` executes its transactions.
  @discardableResult
  public mutating func append<Result>(
    _ block: L1Block, _ body: (inout Contracts) throws(ContractError) -> Result
  ) throws(ContractError) -> Result {
    var next = contracts
    let result = try body(&next)
    contracts = next
    links.append(Link(block: block, contracts: next))
    if links.count > finality + 1 { links.removeFirst(links.count - finality - 1) }
    return result
  }

  /// Reverts up to `depth` blocks that aren't final, and returns their number.
  @discardableResult
  public mutating func reorganise(_ depth: Int) -> Int {
    let taken = min(max(0, depth), revocable)
    links.removeLast(taken)
    contracts = links[links.count - 1].contracts
    return taken
  }
}

/// The ends of the three chains. Each chain is a prefix of the one before: pending, proven,
/// finalised.
public struct ChainTips: Hashable, Sendable {
  public let pending: BlockNumber
  public let proven: BlockNumber
  /// The last block whose proof is final on L1.
  public let finalised: BlockNumber

  public init(_ chain: L1Chain) { self.init(head: chain.contracts, final: chain.final) }

  /// The tips according to the contracts at L1's head and at its last final block.
  public init(head contracts: Contracts, final: Contracts) {
    let head = contracts.head
    pending = head.pending
    proven = head.proven
    finalised = final.head.proven
  }
}
