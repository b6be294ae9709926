import Testing
import WitanCrypto
import WitanPropertyKit
import WitanState

struct StateMapTests {
  @Test func `a map, its copies, its root and its proofs agree with a sorted dictionary`() {
    property(cases: 100) { draw in
      var (map, model): (StateMap, [Bytes: Bytes]) = (StateMap(), [:])
      var worker = StateWorker(MemoryPages())
      var copies: [(StateMap, [Bytes: Bytes])] = []
      for checkpoint in 0..<draw.integer(in: UInt64(1)...4) {
        // Values of the same size are replaced in another way.
        let rewrites = model.entries { _ in true }.filter { _ in draw.chance(0.3) }.map {
          StateMap.Change(
            $0.key, draw.chance(0.3) ? nil : Bytes(repeating: 9, count: $0.value?.count ?? 0))
        }
        for change in rewrites + draw.changes(upTo: 24) {
          try map.set(change.key, to: change.value)
          model[change.key] = change.value
        }
        copies.append((map, model))
        switch draw.integer(in: 0...2) {
        case 0: map.freeze(as: checkpoint)
        case 1: try map.commit()
        default: map = try StateMap(root: worker.save(map), in: worker.pages)
        }
      }
      try expect(map.root == StateMap(model).root)
      for (map, model) in copies + [(map, model)] {
        try expect(map.entries().all() == model.entries { _ in true })
      }
      let (key, start, end) = (draw.key(), draw.key(), draw.key())
      func read(_ map: StateMap) throws -> [[StateMap.Change]] {
        try [
          [.init(key, map.value(of: key))], map.entries(from: start, below: end).all(),
          map.entries(withPrefix: Array(key.prefix(1))).all(),
        ]
      }
      let expected = [
        [.init(key, model[key])],
        model.entries { !$0.lexicographicallyPrecedes(start) && $0.lexicographicallyPrecedes(end) },
        model.entries { $0.starts(with: key.prefix(1)) },
      ]
      try expect(read(map) == expected)
      let (root, proof) = try (map.root, map.proving(read).proof)
      try expect(read(StateMap(root: root, in: proof.source)) == expected)
      // A proof has no page that isn't needed.
      guard let lost = draw.pick(proof.pages) else { return }
      let rest = MemoryPages(proof.pages.filter { $0 != lost })
      try expect((try? read(StateMap(root: root, in: rest))) == nil)
    }
  }

  @Test func `the root of a high tree doesn't depend on the order of changes`() {
    property(cases: 10) { draw in
      let value = Bytes(repeating: 1, count: 1_000)
      var (map, model): (StateMap, [Bytes: Bytes]) = (StateMap(), [:])
      // Whole ranges come and go, so that pages split and merge on all levels.
      for round in 0..<5 {
        let (start, step) = (draw.integer(in: 0...300), draw.integer(in: 1...2))
        let change = round > 0 && draw.chance(0.6) ? nil : value
        for index in stride(from: start, to: start + draw.integer(in: 1...500), by: step) {
          try map.set(StateMap.key(index), to: change)
          model[StateMap.key(index)] = change
        }
        try map.commit()
      }
      try expect(map.root == StateMap(model).root)
    }
  }

  @Test func `nested transactions keep or undo exactly their own changes`() {
    property(cases: 60) { draw in
      var map = StateMap()
      var model: [Bytes: Bytes] = [:]
      var open: [[Bytes: Bytes]] = []
      for _ in 0..<draw.integer(in: 1...20) {
        if draw.chance(0.5) {
          map.beginTransaction()
          open.append(model)
        } else if let before = open.popLast() {
          let shown = map.transactionChanges.reduce(into: before) { $0[$1.key] = $1.value }
          try expect(shown == model)
          let keeps = draw.chance(0.3)
          map.endTransaction(keeping: keeps)
          if !keeps { model = before }
        }
        // Enough keys for an index of three levels, or enough writes to one for the log to be compacted.
        let (first, step) = (draw.integer(in: 0...3_000), draw.integer(in: 0...3))
        let many = (0..<(draw.pick([0, 0, 50, 1_500]) ?? 0)).map {
          StateMap.Change(StateMap.key(first + step * $0), StateMap.key($0))
        }
        for change in many + draw.changes(upTo: 6) {
          try map.set(change.key, to: change.value)
          model[change.key] = change.value
        }
      }
      let all = try map.entries().all()
      try expect(all.count == model.count && all.allSatisfy { model[$0.key] == $0.value })
      try expect(map.entries(descending: true).all() == all.reversed())
    }
  }

  @Test func `cursors that jump over deletions miss no entry of a map or its copies`() {
    property { draw in
      var copies = [(map: StateMap(), keys: Set<Int>())]
      func check(_ map: StateMap, _ keys: Set<Int>) throws {
        let (start, end) = (draw.integer(in: 0...150), draw.integer(in: 150...300))
        let descends = draw.chance(0.5)
        let found = try map.entries(
          from: StateMap.key(start), below: StateMap.key(end), descending: descends
        ).all()
        let expected = (start..<end).filter(keys.contains).map(StateMap.key)
        try expect(found.map(\.key) == (descends ? expected.reversed() : expected))
      }
      for step in UInt64(1)...30 {
        var (map, keys) = copies.removeLast()
        if draw.chance(0.3) { copies.append((map, keys)) }
        let first = draw.integer(in: 0...250)
        let chosen = first..<first + (draw.pick([1, 1, 40, 150]) ?? 0)
        let (deletes, keeps) = (draw.chance(0.6), draw.chance(0.7))
        let after = deletes ? keys.subtracting(chosen) : keys.union(chosen)
        map.beginTransaction()
        for key in chosen { try map.set(StateMap.key(key), to: deletes ? nil : []) }
        try check(map, after)
        map.endTransaction(keeping: keeps)
        if draw.chance(0.1) { map.freeze(as: step) } else if draw.chance(0.1) { try map.commit() }
        copies = copies.suffix(2) + [(map, keeps ? after : keys)]
        for (map, keys) in copies { try check(map, keys) }
      }
    }
  }

  @Test(arguments: [false, true])
  func `a second cursor doesn't read the pages of deleted entries`(descends: Bool) throws {
    var pages: [Page] = []
    let root = try StateMap.large(3_000).save { pages.append($0) }
    var map = StateMap(root: root, in: MemoryPages(pages))
    for index in 0..<3_000 where index != 1_500 { try map.set(StateMap.key(index), to: nil) }
    let bytes = try [map.countingPages, map.countingPages].map { copy throws in
      #expect(try copy.entries(descending: descends).all().count == 1)
      return copy.reader.loggedBytes
    }
    #expect(bytes[1] < bytes[0] / 20)
  }

  @Test(arguments: [[5], [6], [1_000, 1_000]])
  func `a proof for the lower half shows only the digest of a small upper one`(sizes: [Int]) throws
  {
    var map = try StateMap([[1]: [1]])
    for (index, size) in sizes.enumerated() {
      try map.set([0x80, UInt8(index)], to: Bytes(repeating: 0, count: size))
    }
    let root = try map.root
    let top = try map.proving { try $0.value(of: [1]) }.proof.pages.first { $0.digest == root }
    #expect(top?.bytes.count == 83 && top?.bytes.suffix(4) == [0, 0, 0, 0])
  }

  @Test func `a transaction that throws changes nothing`() throws {
    var map = try StateMap([[1]: [1]])
    let long = Bytes(repeating: 0, count: StateMap.keyLimit + 1)
    #expect(throws: StateError.keyTooLong(256)) {
      try map.apply([.init([1], nil), .init([2], [2]), .init(long, [])])
    }
    #expect(throws: StateError.valueTooLong(StateMap.valueLimit + 1)) {
      try map.set([1], to: Bytes(repeating: 0, count: StateMap.valueLimit + 1))
    }
    #expect(try map.entries().all() == [.init([1], [1])])
  }

  @Test func `a page that isn't the one asked for is damage, even if the error is ignored`() throws
  {
    var worker = StateWorker(MemoryPages())
    let (root, other) = try (worker.save(StateMap([[1]: [1]])), worker.save(StateMap([[1]: [2]])))
    worker.store.pages[root] = worker.store.page(other)
    let map = StateMap(root: root, in: worker.pages)
    #expect(throws: StateError.missing(root)) { try map.value(of: [1]) }
    #expect(throws: StateError.missing(root)) { try map.proving { try? $0.value(of: [1]) } }
  }

  /// The attacker adds a leaf at each of the places where a key can part from the victim's.
  @Test(arguments: [(32, 7), (255, 31)])
  func `chosen keys lengthen a path by a page for each nine bytes`(length: Int, pages: Int) throws {
    let victim = Bytes(repeating: 0x55, count: length)
    var map = try StateMap([victim: []])
    for index in victim.indices {
      let siblings = (0..<8).map { victim[..<index] + [victim[index] ^ 1 << $0] }
      for key in siblings + [victim[..<index]] {
        try map.set(Array(key), to: Bytes(repeating: 0, count: 1_024))
      }
    }
    let proof = try map.proving { try $0.value(of: victim) }.proof
    #expect((pages - 2...pages).contains(proof.pages.count))
    #expect(proof.pages.allSatisfy { $0.bytes.count <= 4_096 })
  }

  @Test func `the bytes of pages stay the same`() throws {
    var pages: [Page] = []
    let root = try StateMap([[1, 2]: [3], [1, 2, 4]: []]).save { pages.append($0) }
    #expect(pages.map(\.bytes) == [[0, 0, 2, 1, 0, 1, 2, 3, 2, 1, 0, 0, 4]])
    #expect(root == SHA256.hash(pages[0].bytes))
    #expect(try StateMap.large().root.short == "9b0b274b")
  }
}
