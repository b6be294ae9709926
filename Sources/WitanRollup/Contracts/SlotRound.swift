import Witan
import WitanProofs

/// The lottery of a slot with its results.
struct SlotRound: Equatable, Sendable, Canonical {
  /// The leader's entry, followed by those of the uncles.
  var entries: [Entry] = []
  /// The sequencers that revealed a block in time.
  var revealed: [PublicKey] = []
  /// Whether a block of the slot is pending.
  var isFilled = false

  init() {}

  func encode(to writer: inout ByteWriter) {
    writer.write(entries)
    writer.write(revealed)
    writer.write(isFilled)
  }

  init(from reader: inout ByteReader) throws(Malformed) {
    entries = try reader.readArray("entries", limit: 1 << 12, minimumSize: 180)
    revealed = try reader.readFixedArray("who revealed", limit: 1 << 12)
    isFilled = try reader.readFlag("whether a slot is filled")
  }
}
