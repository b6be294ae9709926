import Witan

/// The record at a key of the state, or its absence, with a proof that can be checked against a
/// trusted root.
public struct LedgerProof: Equatable, Sendable, Canonical {
  public let key: StateKey
  public let root: Digest
  public let proof: StateProof

  public init(of key: StateKey, in state: StateMap) throws {
    self.key = key
    (root, proof) = try state.proving { state in
      _ = try state.value(of: key.row.key)
      return try state.root
    }
  }

  /// The record under a root, or nil if there is none. Throws if the proof is for another root.
  public func record(under root: Digest) throws -> Record? {
    try StateMap(root: root, in: proof.source).value(of: key.row.key).map {
      try CBOR.decode(from: $0)
    }
  }

  private static let magic = Array("witan-proof 1\n".utf8)

  public func encode(to writer: inout ByteWriter) {
    for byte in Self.magic { writer.write(byte) }
    writer.write(key)
    writer.write(root)
    writer.write(proof)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    for byte in Self.magic {
      guard try reader.readUInt8() == byte else { throw .invalid("beginning of a proof") }
    }
    key = try StateKey(from: &reader)
    root = try reader.readFixed()
    proof = try StateProof(from: &reader)
  }
}

extension Ledger {
  /// The number of entries, and the sum of all records' holdings. The sum is zero in every valid
  /// state, because issued units count as negative.
  public func audit() throws -> (entries: Int, holdings: Int128) {
    var entries = 0
    var sum = Int128(0)
    var cursor = state.entries()
    while let entry = try cursor.next() {
      guard let record = try Record(key: entry.key, value: entry.value) else { continue }
      sum += record.holdings
      entries += 1
    }
    return (entries, sum)
  }
}
