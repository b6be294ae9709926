import Witan
import WitanCrypto
import WitanDraw
import WitanLedger

extension FuzzTarget {
  static let merkle = FuzzTarget(
    "Merkle", "The state tree compared with a dictionary, and corrupted proofs.",
    drawing: MerkleCase.self)
}

/// Batches of changes with queries after each, and corrupted proofs and chunks of the last tree.
struct MerkleCase: DrawnCase {
  private let batches: [[Change]]
  private let questions: [Digest]
  private let corruptions: [Corruption]

  private struct Change: Sendable {
    let key: Digest
    /// The length and the repeated byte of the value; nil deletes the key.
    let value: (count: Int, byte: UInt8)?

    var bytes: [UInt8]? { value.map { Array(repeating: $0.byte, count: $0.count) } }
  }

  /// A change to a byte, and optionally to the length, of an encoded proof.
  private struct Corruption: Sendable {
    let place: Int
    let flip: UInt8
    let cut: Bool
  }

  init?(drawing draw: inout Draw) {
    let batchCount = draw.integer(in: 1...4)
    batches = (0..<batchCount).map { _ in
      draw.span("batch") { draw in
        (0..<draw.integer(in: 0...12)).map { _ in
          draw.span("change") { draw in
            Change(
              key: Self.key(&draw),
              value: draw.chance(0.25) ? nil : (Self.size(&draw), draw.integer(in: 0...255)))
          }
        }
      }
    }
    questions = (0..<4).map { _ in Self.key(&draw) }
    corruptions = (0..<draw.integer(in: 1...6)).map { _ in
      Corruption(
        place: draw.integer(in: 0...1_023), flip: draw.integer(in: 1...255),
        cut: draw.chance(0.1))
    }
  }

  /// A few keys, most of which differ in single bits.
  private static func key(_ draw: inout Draw) -> Digest {
    var bytes = [UInt8](repeating: 0, count: 32)
    for _ in 0..<draw.integer(in: 0...2) {
      let place = [0, 31, 1, 30, 15, 16, 7, 8][draw.integer(in: 0...7)]
      bytes[place] ^= 1 << draw.integer(in: 0...UInt8(7))
    }
    return Digest(bytes: bytes) ?? .zero
  }

  /// Mostly short values, and some around the size limit, so that the tree has several chunks.
  private static func size(_ draw: inout Draw) -> Int {
    switch draw.integer(in: 0...15) {
    case 15: draw.integer(in: MerkleTree.valueLimit - 1...MerkleTree.valueLimit + 1)
    case 13, 14: draw.integer(in: 0...40_000)
    default: draw.integer(in: 0...40)
    }
  }

  var description: String {
    batches.map { batch in
      batch.map { change in
        "\(change.key) = " + (change.value.map { "\($0.count) times \($0.byte)" } ?? "none")
      }.joined(separator: "\n")
    }.joined(separator: "\n--\n")
  }

  func check(_ trace: inout StateTrace) throws(Finding) {
    var tree = MerkleTree()
    var model: [Digest: [UInt8]] = [:]
    var past: [(MerkleTree, [Digest: [UInt8]])] = []
    for batch in batches {
      let before = tree
      let changes = batch.map { change in
        change.bytes.map { MerkleTree.Change.put(change.key, $0) } ?? .delete(change.key)
      }
      // The last change of a key counts, also for the size limit.
      let last = Dictionary(batch.map { ($0.key, $0.bytes) }) { $1 }
      let isTooLong = last.values.contains { $0?.count ?? 0 > MerkleTree.valueLimit }
      let isApplied = (try? tree.apply(changes)) != nil
      try expect(
        isApplied != isTooLong, "apply",
        "a \(isTooLong ? "too long value is accepted" : "valid change is rejected")")
      if isApplied {
        for (key, value) in last { model[key] = value }
      } else {
        try expect(tree.root == before.root, "apply", "a rejected change changed the tree")
      }
      past.append((tree, model))
      try compare(tree, with: model)
    }
    // Copies must not change.
    for (tree, model) in past { try compare(tree, with: model) }
    try checkProofs(of: tree, model)
    try checkPieces(of: tree)
    trace.record(UInt64(model.count) << 8 | UInt64(min(TreeChunk.count(of: tree), 255)))
  }

  private func compare(_ tree: MerkleTree, with model: [Digest: [UInt8]]) throws(Finding) {
    for key in questions + model.keys.sorted() {
      try expect(Self.shown { try tree.value(of: key) } == [model[key]], "value", "of \(key)")
    }
    try expect(tree.isEmpty == model.isEmpty, "value", "emptiness")
    let weight = model.values.reduce(0) { $0 + 36 + UInt64($1.count) }
    try expect(tree.weight == weight, "weight", "\(tree.weight), not \(weight)")
    // The root must not depend on the order of changes.
    var other = MerkleTree()
    for key in model.keys.sorted().reversed() {
      if let value = model[key] { try? other.apply([.put(key, value)]) }
    }
    try expect(other.root == tree.root, "root", "it depends on the order of changes")
  }

  // MARK: Corrupted proofs

  private func checkProofs(of tree: MerkleTree, _ model: [Digest: [UInt8]]) throws(Finding) {
    guard let proof = try? tree.proof(of: questions) else {
      throw Finding("proof", "can't be made for \(questions)")
    }
    for key in questions {
      try expect(
        Self.shown { try proof.value(of: key, under: tree.root) } == [model[key]], "proof",
        "of \(key)")
    }
    for corruption in corruptions {
      guard let corrupt = try? TreeProof(decoding: corrupted(corruption, proof.encoded)) else {
        continue
      }
      for key in questions {
        let shown = Self.shown { try corrupt.value(of: key, under: tree.root) }
        try expect(
          shown == [] || shown == [model[key]], "forgery",
          "a corrupted proof shows another value of \(key)")
      }
    }
  }

  private func checkPieces(of tree: MerkleTree) throws(Finding) {
    let count = TreeChunk.count(of: tree)
    var pieces: [[UInt8]] = []
    for index in 0..<count {
      guard let piece = try? TreeChunk.piece(index, of: tree) else {
        throw Finding("piece", "missing at \(index)")
      }
      pieces.append(piece.encoded)
      try expect(
        TreeChunk.entries(of: piece, at: index, of: count, under: tree.root) != nil, "piece",
        "the chunk at \(index) is rejected")
    }
    for index in 0..<count {
      let next = (index + 1) % count
      // An entry that fills a whole chunk is contained in two.
      guard pieces[index] != pieces[next], let piece = try? TreeProof(decoding: pieces[index])
      else {
        continue
      }
      try expect(
        TreeChunk.entries(of: piece, at: next, of: count, under: tree.root) == nil, "piece",
        "the chunk at \(index) is accepted at \(next)")
    }
    let again = try? MerkleTree(pieces: pieces)
    try expect(again?.root == tree.root, "piece", "the chunks make another tree")
    for corruption in corruptions {
      let index = corruption.place % count
      let bytes = corrupted(corruption, pieces[index])
      guard bytes != pieces[index], let piece = try? TreeProof(decoding: bytes) else { continue }
      try expect(
        TreeChunk.entries(of: piece, at: index, of: count, under: tree.root) == nil, "forgery",
        "a corrupted chunk is accepted at \(index)")
    }
  }

  /// The proved value, or nil for a proved absence; empty without a proof.
  private static func shown(_ answer: () throws -> [UInt8]?) -> [[UInt8]?] {
    do { return [try answer()] } catch { return [] }
  }

  private func corrupted(_ corruption: Corruption, _ bytes: [UInt8]) -> [UInt8] {
    guard !bytes.isEmpty else { return bytes }
    var bytes = bytes
    if corruption.cut { bytes.removeLast(min(bytes.count, corruption.place)) }
    guard !bytes.isEmpty else { return bytes }
    bytes[corruption.place * 7 % bytes.count] ^= corruption.flip
    return bytes
  }
}
