import Testing
import WitanCrypto
import WitanDraw
import WitanPropertyKit
import WitanState

/// A state that is saved with deltas, beside a dictionary.
private struct History {
  /// The cache is so small that it often evicts pages, and the links between them.
  var worker = StateWorker(MemoryPages(), cacheBytes: 64 << 10)
  var root = Digest.zero
  var model: [Bytes: Bytes] = [:]

  var map: StateMap { StateMap(root: root, in: worker.pages) }

  /// Collects all earlier states but the last one.
  mutating func save(_ changes: [StateMap.Change], threshold: Int = 0) throws {
    var next = map
    try next.apply(changes)
    for change in changes { model[change.key] = change.value }
    root = try worker.save(next, keeping: [], deltaThreshold: threshold)
  }

  func pages() throws -> [Digest: Page] {
    var pages: [Digest: Page] = [:]
    try worker.pages.forEachPage(under: [root]) { pages[$0.digest] = $0 }
    return pages
  }
}

struct DeltaTests {
  private static func rows(_ indices: some Sequence<Int>, _ byte: Int, size: Int = 100) -> [StateMap
    .Change]
  {
    indices.map { .init(StateMap.key($0), Bytes(repeating: UInt8(byte % 256), count: size)) }
  }

  @Test func `reads, ranges, proofs and transfers agree with a dictionary after each checkpoint`() {
    property(cases: 25) { draw in
      var history = History()
      var twin = StateMap()
      var peer = (worker: StateWorker(MemoryPages()), root: Digest.zero)
      let keys = (0..<120).map { _ in draw.key() }
      for checkpoint in 0..<draw.integer(in: 2...40) {
        let deletions = draw.pick([0, 0.1, 0.9]) ?? 0
        let chosen =
          checkpoint == 0
          ? keys : (0..<(draw.pick([0, 1, 3, 3, 12]) ?? 0)).map { _ in draw.pick(keys) ?? [] }
        let changes = chosen.map {
          StateMap.Change($0, checkpoint > 0 && draw.chance(deletions) ? nil : draw.value())
        }
        try history.save(changes)
        try twin.apply(changes)
        twin = try twin.hashed(deltaThreshold: 0)
        try expect(twin.root == history.root)

        let (start, end, key) = (draw.key(), draw.key(), draw.pick(keys) ?? [])
        func read(_ map: StateMap) throws -> [[StateMap.Change]] {
          try [
            [.init(key, map.value(of: key))], map.entries(from: start, below: end).all(),
            map.entries(from: start, below: end, descending: true).all().reversed(),
          ]
        }
        let range = history.model.entries {
          !$0.lexicographicallyPrecedes(start) && $0.lexicographicallyPrecedes(end)
        }
        for key in keys { try expect(history.map.value(of: key) == history.model[key]) }
        let proof = try history.map.proving(read).proof
        try expect(
          read(StateMap(root: history.root, in: proof.source)) == [
            [.init(key, history.model[key])], range, range,
          ])

        guard draw.chance(0.2) else { continue }
        _ = try peer.worker.fetch(history.root, from: history.worker.store, own: [peer.root])
        peer.root = history.root
        try expect(
          StateMap(root: peer.root, in: peer.worker.pages).mergedRoot
            == StateMap(history.model).root)
      }
      for key in keys { try expect(history.map.value(of: key) == history.model[key]) }
      try expect(history.map.mergedRoot == StateMap(history.model).root)
    }
  }

  @Test func `each checkpoint writes a bounded multiple of its changes, and replaced rows leave`()
    throws
  {
    var history = History()
    var draw = Draw(seed: 1)
    try history.save(Self.rows(0..<20_000, 0))
    var before = try history.pages()
    var written: [Int] = []
    for checkpoint in 1...100 {
      try history.save(Self.rows((0..<300).map { _ in draw.integer(in: 0...19_999) }, checkpoint))
      let after = try history.pages()
      written.append(
        after.values.filter { before[$0.digest] == nil }.map(\.bytes.count).reduce(0, +) / 300)
      #expect(after.values.map(\.bytes.count).reduce(0, +) < 2 * 20_000 * 106)
      before = after
    }
    // A single tree would write about 2,700 bytes for each change.
    #expect(written.reduce(0, +) / written.count < 900)
    #expect(written.allSatisfy { $0 < 2_000 })
    #expect(try history.map.mergedRoot == StateMap(history.model).root)

    let leaves = try (0..<200).map { index in
      try history.map.proving { try $0.value(of: StateMap.key(100 * index)) }.proof.pages.count {
        $0.bytes[0] == 0
      }
    }
    #expect(leaves.reduce(0, +) < 230, "filters let a read skip the leaves of other trees")
  }

  @Test func `a merge of tiny rows doesn't replace all leaves at once`() throws {
    var history = History()
    try history.save(Self.rows(0..<4_000, 0, size: 1_000))
    try history.save(Self.rows(stride(from: 0, to: 4_000, by: 2), 1, size: 0))
    var before = try history.pages()
    for first in stride(from: 4_000, to: 8_000, by: 40) {
      try history.save(Self.rows(first..<first + 40, 2, size: 1_000))
      let after = try history.pages()
      let written = after.values.filter { before[$0.digest] == nil }.map(\.bytes.count).reduce(0, +)
      try #require(written < 12 * 40_000)
      before = after
    }
    #expect(try history.map.mergedRoot == StateMap(history.model).root)
  }

  @Test func `deleted rows leave all trees at once, and cost a range nothing`() throws {
    var history = History()
    try history.save(Self.rows(0..<8_000, 0))
    try history.save(Self.rows(stride(from: 0, to: 8_000, by: 7), 1))
    try history.save((0..<7_999).map { .init(StateMap.key($0), nil) })
    #expect(try history.pages().count == 3, "the root, a stack and a leaf")
  }

  @Test func `long values that short ones replace don't stay`() throws {
    var history = History()
    try history.save(Self.rows(0..<4_000, 0))
    for index in 0..<200 {
      try history.save(Self.rows([index], 0, size: 1) + Self.rows([index + 1], index, size: 50_000))
    }
    #expect(try history.pages().values.map(\.bytes.count).reduce(0, +) < 3 * 4_000 * 106)
  }

  @Test func `a proof for the lower half shows no page of the upper one`() throws {
    var history = History()
    try history.save(Self.rows(0x7F00..<0x8400, 0))
    try history.save(Self.rows(0x8000..<0x8004, 1))
    func pages(from start: Bytes, below end: Bytes?) throws -> Set<Digest> {
      let proof = try history.map.proving { map in
        try [false, true].map { try map.entries(from: start, below: end, descending: $0).all() }
      }.proof
      return Set(proof.pages.map(\.digest))
    }
    #expect(try history.root != history.map.mergedRoot)
    #expect(
      try pages(from: [], below: [0x80]).intersection(pages(from: [0x80], below: nil)) == [
        history.root
      ])
  }

  @Test func `a state with few writes in each checkpoint stays one tree`() throws {
    var history = History()
    try history.save(Self.rows(0..<2_000, 0), threshold: 8)
    try history.save(Self.rows(0..<8, 1), threshold: 8)
    #expect(try history.root == StateMap(history.model).root)
  }
}
