import Witan
import WitanDraw
import WitanRollup

/// A transaction with calls of the contracts.
struct L1Transaction: Sendable {
  /// The validator's number; nil for other senders.
  let sender: Int?
  let signer: Signer
  let calls: [ContractCall]
  /// The slot that the transaction is for.
  let slot: SlotNumber
  /// The earliest time of its block.
  let notBefore: Micros
  let sentAt: Micros

  /// The rollup block that it submits, if any.
  var header: RollupHeader? {
    for case .processPendingBlock(let header, _, _) in calls { return header }
    return nil
  }
}

struct L1Outcome: Sendable {
  let transaction: L1Transaction
  let result: Result<[ContractEvent], ContractError>
  /// In trillionths of a token.
  let fee: UInt64
}

/// A block of L1 with its results.
struct L1Result: Sendable {
  let block: L1Block
  /// The time at which it was known.
  let time: Micros
  /// Events that no transaction caused.
  let events: [ContractEvent]
  let outcomes: [L1Outcome]
  /// The number of blocks that it replaces.
  let takenBack: Int
}

/// The gas price of L1, of whose blocks the rollup's transactions are a small part.
///
/// The price follows EIP-1559: it rises by an eighth after a block with twice the target, and
/// falls by as much after an empty one. The demand of others is random and declines at high
/// prices. Otherwise the rollup's gas would raise the price without end.
struct L1Fees: Sendable {
  /// The price per unit in trillionths of a token.
  private(set) var price: UInt64 = 10_000
  private var draw: Draw
  private static let aim: UInt64 = 15_000_000
  /// The price from which the demand of others declines.
  private static let dear: UInt64 = 100_000
  /// Reached only if the rollup alone exceeds the target.
  private static let ceiling: UInt64 = 100_000_000

  init(_ draw: Draw) { self.draw = draw.split("l1 fees") }

  /// The gas for a transaction, its bytes and its signatures. The `size` bytes of each user
  /// transaction are blob data, at one gas per byte.
  static func gas(of transaction: L1Transaction, size: UInt64) -> UInt64 {
    var gas: UInt64 = 21_000
    for call in transaction.calls {
      switch call {
      case .publish(let bytes): gas += 16 * UInt64(bytes.count)
      case .processPendingBlock(let header, _, let signatures):
        gas += 60_000 + 4_000 * UInt64(signatures.count) + UInt64(header.transactions) * size
      case .processProvenBlock: gas += 400_000
      default: gas += 50_000
      }
    }
    return gas
  }

  /// Updates the price after a block with the rollup's gas and that of others.
  mutating func move(with gas: UInt64) {
    let others = draw.integer(in: UInt64(0)...2 * Self.aim) * Self.dear / max(Self.dear, price)
    let used = min(2 * Self.aim, others + gas)
    let change = price / 8
    if used >= Self.aim {
      price = min(Self.ceiling, price + max(1, change * (used - Self.aim) / Self.aim))
    } else {
      price = max(1_000, price - change * (Self.aim - used) / Self.aim)
    }
  }
}
