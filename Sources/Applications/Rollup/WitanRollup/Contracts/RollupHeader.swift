import Witan
import WitanLedger

/// The header of a rollup block.
public struct RollupHeader: Hashable, Sendable, CodableAsBytes {
  public var number: BlockNumber
  public var slot: SlotNumber
  /// The archive of the previous block, which commits to all blocks before.
  public var previous: Digest
  /// The root of the rollup's state after the block.
  public var stateRoot: Digest
  /// The digest of the block's effects.
  public var effects: Digest
  public var transactions: UInt32
  /// The transaction fees, which leave the rollup and go to the proposer once the block is proven.
  public var fees: Amount
  /// The total value in the rollup's state before the block.
  public var valueBefore: Amount
  /// The total value in the rollup's state after the block.
  public var valueAfter: Amount

  public init(
    number: BlockNumber, slot: SlotNumber, previous: Digest, stateRoot: Digest, effects: Digest,
    transactions: UInt32, fees: Amount, valueBefore: Amount, valueAfter: Amount
  ) {
    self.number = number
    self.slot = slot
    self.previous = previous
    self.stateRoot = stateRoot
    self.effects = effects
    self.transactions = transactions
    self.fees = fees
    self.valueBefore = valueBefore
    self.valueAfter = valueAfter
  }

  /// Commits to this block and all before it.
  public var archive: Digest { SHA256.hash(Array("witan/1h".utf8) + encoded) }

  /// The bytes that a committee member signs after executing a block. They include the proposer, so
  /// that another proposer of the same slot can't take over a signed block.
  public static func signedBytes(
    archive: Digest, proposer: PublicKey, chain: Digest
  ) -> [UInt8] {
    Array("witan/1B".utf8) + chain.bytes + proposer.bytes + archive.bytes
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(number)
    writer.write(slot)
    writer.write(previous)
    writer.write(stateRoot)
    writer.write(effects)
    writer.write(transactions)
    writer.write(fees)
    writer.write(valueBefore)
    writer.write(valueAfter)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    number = try BlockNumber(from: &reader)
    slot = try SlotNumber(from: &reader)
    previous = try reader.readFixed()
    stateRoot = try reader.readFixed()
    effects = try reader.readFixed()
    transactions = try reader.readUInt32()
    fees = try Amount(from: &reader)
    valueBefore = try Amount(from: &reader)
    valueAfter = try Amount(from: &reader)
  }
}
