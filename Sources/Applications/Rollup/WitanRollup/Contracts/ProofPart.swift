import Witan
import WitanLedger

/// A part of an epoch's proof: the pages of the rollup's state that some transactions of one block
/// touch.
///
/// L1 has the transactions and the root before them. It executes them on these pages alone, and so
/// computes the next root itself. This is a validity proof, but it is neither succinct nor
/// zero-knowledge.
public struct ProofPart: Hashable, Sendable, CanonicalAsCBOR {
  public let block: BlockNumber
  /// The positions of the transactions in that block.
  public let transactions: Range<Int>
  /// An encoded `StateProof`.
  public var witness: [UInt8]

  /// A larger witness is divided, so that each part fits into a request.
  static let byteLimit = 96 << 10

  public init(block: BlockNumber, transactions: Range<Int>, witness: [UInt8]) {
    self.block = block
    self.transactions = transactions
    self.witness = witness
  }
}

/// The verification of one block, from part to part.
struct BlockVerification: Codable, Sendable {
  enum Result { case incomplete, valid, invalid }

  let archive: Digest
  /// The number of transactions that have run, and the root after them.
  private var position = 0
  private var root: Digest

  init(of block: PendingBlock, after root: Digest) {
    archive = block.archive
    self.root = root
  }

  /// Throws if the part proves nothing. A wrong witness can't make a block seem valid, nor invalid.
  mutating func add(
    _ part: ProofPart, of block: PendingBlock, under payments: PaymentRules
  ) throws(ContractError) -> Result {
    guard archive == block.archive, part.block == block.header.number else { throw .badProof }
    guard let all = payments.transactions(of: block) else { return .invalid }
    guard part.transactions.lowerBound == position, part.transactions.upperBound <= all.count,
      !part.transactions.isEmpty || all.isEmpty,
      let pages = try? StateProof(decoding: part.witness)
    else { throw .badProof }
    do throws(StateError) {
      let before = StateMap(root: root, in: pages.source)
      guard let after = try payments.applying(all[part.transactions], to: before) else {
        return .invalid
      }
      root = try after.root
    } catch { throw .badProof }
    position = part.transactions.upperBound
    guard position == all.count else { return .incomplete }
    return root == block.header.stateRoot ? .valid : .invalid
  }
}
