import Testing
import WitanCrypto
import WitanState

extension StateWorker {
  mutating func save(_ map: StateMap, keeping kept: [Digest]? = nil, deltaThreshold: Int? = nil)
    throws -> Digest
  {
    var map = map
    map.freeze(as: .max, deltaThreshold: deltaThreshold)
    switch try perform(StateJob(.save([map], kept: kept))).outcome {
    case .saved(let roots): return roots[0]
    case .damaged(let error): throw error
    default: throw StateError.storeLost
    }
  }

  /// Fetches up to `limit` pages of a state, and returns their number.
  mutating func fetch(
    _ root: Digest, from peer: MemoryPages, own: [Digest] = [], limit: Int = .max
  ) throws -> Int {
    var (job, wanted, count) = (
      StateJob.Kind.fetch([], target: [root], own: own, kept: own), [Digest](), 0
    )
    while case .missing(let more, _) = try perform(StateJob(job)).outcome, count < limit {
      wanted += more
      let pages = try wanted.prefix(16).map { try #require(peer.page($0)) }
      wanted.removeFirst(pages.count)
      count += pages.count
      job = .fetch(pages, target: nil, own: own, kept: own)
    }
    return count
  }
}

struct StateWorkerTests {
  private var peer = StateWorker(MemoryPages())
  private let first: Digest
  /// The number of pages of the first state.
  private let size: Int

  init() throws {
    first = try peer.save(.large())
    size = peer.store.pages.count
  }

  private mutating func change(
    _ root: Digest, _ indices: some Sequence<Int>, to byte: UInt8, keeping kept: [Digest]? = nil
  ) throws -> Digest {
    var map = StateMap(root: root, in: peer.pages)
    for index in indices {
      try map.set(StateMap.key(index), to: Bytes(repeating: byte, count: 1_000))
    }
    return try peer.save(map, keeping: kept)
  }

  private func isWhole(_ root: Digest, in worker: StateWorker<MemoryPages>) -> Bool {
    (try? StateMap(root: root, in: worker.pages).entries().all().count) == 600
  }

  @Test mutating func `a change is saved and fetched as one page of each level`() throws {
    var own = peer
    let second = try change(first, [300], to: 2)
    #expect(peer.store.pages.count == size + 3)
    #expect(try own.fetch(second, from: peer.store, own: [first]) == 3)
    #expect(isWhole(second, in: own))
  }

  @Test(arguments: [false, true])
  mutating func `fetched pages are kept when the target moves`(restarts: Bool) throws {
    var own = StateWorker(MemoryPages())
    let before = try own.fetch(first, from: peer.store, limit: size / 2)
    if restarts { own = StateWorker(own.store) }
    let second = try change(first, [0, 599], to: 2)
    #expect(try before + own.fetch(second, from: peer.store) <= size + 5)
    #expect(isWhole(second, in: own) && own.store.pages.count == size)
  }

  @Test func `a repair fetches exactly the damaged pages`() throws {
    var own = peer
    let digests = own.store.digests()
    for index in 0..<10 {
      own.store.pages[digests[index]] = index < 5 ? nil : own.store.page(first)
    }
    #expect(
      try own.fetch(first, from: peer.store) == 10 - (digests[5..<10].contains(first) ? 1 : 0))
    #expect(isWhole(first, in: own))
  }

  @Test mutating func `old pages are collected, but not those of kept states or that return`()
    throws
  {
    // A cycle then takes several checkpoints.
    let garbage = (0..<4_000).compactMap { Page([0xFF] + StateMap.key($0)) }
    peer.store.write(garbage, deleting: [])
    var root = try change(first, 0..<100, to: 9)
    let kept = root
    peer = StateWorker(peer.store)
    for round in 0..<12 {
      root = try change(
        root, [200 + round % 3 * 150], to: UInt8(round / 3 % 2), keeping: [kept, root])
      #expect(isWhole(root, in: peer))
    }
    #expect(isWhole(kept, in: peer) && !isWhole(first, in: peer))
    #expect(peer.store.pages.count <= size + 12)
  }

  @Test mutating func `a page stays if it is written again just when it is collected`() throws {
    let second = try change(first, [0], to: 2, keeping: [])
    #expect(try change(second, [0], to: 1, keeping: []) == first)
    #expect(isWhole(first, in: peer))
  }

  @Test mutating func `an overwritten leaf is joined with a neighbour that shrinks`() throws {
    let (old, new) = (Bytes(repeating: 1, count: 1_000), Bytes(repeating: 2, count: 1_000))
    var model: [Bytes: Bytes] = [
      [0, 0]: old, [0, 1]: old, [0, 2]: old, [1, 0]: old, [1, 1]: old,
    ]
    var map = try StateMap(root: peer.save(StateMap(model)), in: peer.pages)
    try map.apply([.init([0, 0], new), .init([1, 1], nil)])
    (model[[0, 0]], model[[1, 1]]) = (new, nil)
    #expect(try peer.save(map) == StateMap(model).root)
  }

  @Test mutating func `nothing is collected below a damaged page`() throws {
    let path = try StateMap(root: first, in: peer.pages).proving { try $0.value(of: [0, 0]) }.proof
    let lost = try #require(path.pages.first { $0.bytes[0] == 1 }).digest
    peer.store.pages[lost] = nil
    #expect(throws: StateError.missing(lost)) { try change(first, [599], to: 2, keeping: []) }
    #expect(peer.store.pages.count == size - 1)
  }
}
