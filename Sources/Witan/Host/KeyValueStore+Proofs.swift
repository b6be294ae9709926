/// Certified reads: a single replica proves a key's value or absence.
extension KeyValueStore {
  /// The answer to a certified read.
  public enum Finding: Equatable, Sendable {
    /// The key has no value. This differs from an empty value.
    case absent
    case value([UInt8])

    public var bytes: [UInt8] {
      switch self {
      case .absent: [0]
      case .value(let value): [1] + value
      }
    }

    /// Decodes an answer. Returns nil if it isn't valid.
    public init?(_ bytes: [UInt8]) {
      switch bytes.first {
      case 0 where bytes.count == 1: self = .absent
      case 1: self = .value(Array(bytes.dropFirst()))
      default: return nil
      }
    }
  }

  /// The key's index among the entries, and the chunks that contain the entries there.
  package struct Proof: Canonical {
    package let index: UInt32
    package let shown: SnapshotProof

    package init(index: UInt32, shown: SnapshotProof) {
      self.index = index
      self.shown = shown
    }

    package func encode(to writer: inout ByteWriter) {
      writer.write(index)
      writer.write(shown)
    }

    package init(from reader: inout ByteReader) throws(Malformed) {
      index = try reader.readUInt32()
      shown = try SnapshotProof(from: &reader)
    }
  }

  /// Contains exactly the chunks that `check` reads.
  public func prove(_ query: [UInt8], in tree: ChunkTree) -> ProvedAnswer? {
    var looked: [Range<Int>] = []
    do throws(Unproved) {
      let index = try SortedEntries { (range) throws(Unproved) in
        try Self.bytes(range, of: tree)
      }.index(of: query)
      let finding = try SortedEntries { (range) throws(Unproved) in
        looked.append(range)
        return try Self.bytes(range, of: tree)
      }.finding(of: query, at: index)
      guard let shown = SnapshotProof(of: looked, in: tree) else { return nil }
      let proof = Proof(index: UInt32(index), shown: shown)
      return ProvedAnswer(answer: finding.bytes, proof: proof.encoded)
    } catch { return nil }
  }

  private static func bytes(_ range: Range<Int>, of tree: ChunkTree) throws(Unproved) -> [UInt8] {
    guard let bytes = tree.bytes(range) else { throw .missing(range) }
    return bytes
  }

  /// Accepts an answer only if the certified bytes prove it for this key.
  public static func check(
    query: [UInt8], answer: [UInt8], proof: [UInt8], under state: CheckpointSummary
  ) throws(Unproved) {
    let claim: Proof
    do { claim = try Proof(decoding: proof) } catch { throw .malformed(error) }
    let shown = try claim.shown.opened(under: state)
    let entries = try SortedEntries { (range) throws(Unproved) in try shown.bytes(range) }
    let finding = try entries.finding(of: query, at: Int(claim.index))
    guard finding.bytes == answer else { throw .otherAnswer }
  }
}
