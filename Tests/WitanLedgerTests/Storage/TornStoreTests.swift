@testable import WitanDraw
import Glibc
import PropertyKit
import Testing
import Witan
import WitanCrypto
import WitanEventFiles
import WitanEvents
import WitanLedger
@testable import WitanLedgerStore

@Suite("Crashes and damaged stores")
struct TornStoreTests {
  private func grown(_ tree: MerkleTree, _ height: UInt64) throws -> MerkleTree {
    var tree = tree
    try tree.apply(
      (UInt8(0)..<20).map { .put(SHA256.hash([$0, UInt8(height)]), [UInt8(height)]) })
    return tree
  }

  @Test("After a crash at any point of the log, the store contains a complete stored state")
  func tornLog() throws {
    let file = ScratchFile()
    var trees: [UInt64: Digest] = [:]
    var tree = MerkleTree()
    var store = TreeStore(try SQLiteBacking(path: file.path))
    for height in UInt64(1)...6 {
      tree = try grown(tree, height)
      try store.keep(tree, at: height)
      trees[height] = tree.root
    }
    try store.release(below: 3)
    let (good, log) = (try #require(file.contents), try #require(file.log))
    try #require(log.count > 100_000)
    let copy = ScratchFile()
    var draw = Draw(seed: 3)
    var latest: Set<UInt64> = []
    for round in 0..<60 {
      // Unsynced data is truncated, or present with a flipped bit.
      var torn = Array(log[..<draw.integer(in: 0...log.count)])
      if round.isMultiple(of: 3), !torn.isEmpty {
        torn[draw.integer(in: 0...torn.count - 1)] ^= 1 << draw.integer(in: UInt8(0)...7)
      }
      try copy.replace(with: good, log: torn)
      let store = TreeStore(try SQLiteBacking(path: copy.path))
      let roots = try store.roots()
      #expect(roots.allSatisfy { trees[$0.height] == $0.root })
      #expect(try store.verify() == Int(roots.last?.height ?? 0) * 20)
      latest.insert(roots.last?.height ?? 0)
    }
    #expect(latest.count > 4, "the log is cut at different places")
  }

  @Test("A store whose creation was interrupted is created on the next start", .urgent)
  func cutShortAtFirst() async {
    await #expect(processExitsWith: .success) {
      signal(SIGXFSZ, SIG_IGN)
      for pages in rlim_t(1)...2 {
        let file = ScratchFile()
        Self.limitFiles(to: 4_096 * pages)
        let isMade = (try? SQLiteBacking(path: file.path)) != nil
        Self.limitFiles(to: .max)
        let roots = try SQLiteBacking(path: file.path).roots()
        #expect(!isMade && roots.isEmpty)
      }
    }
  }

  /// Limits the size of all files that this process writes.
  private static func limitFiles(to bytes: rlim_t) {
    let resource = __rlimit_resource_t(RLIMIT_FSIZE.rawValue)
    var bound = rlimit()
    getrlimit(resource, &bound)
    bound.rlim_cur = min(bytes, bound.rlim_max)
    setrlimit(resource, &bound)
  }

  @Test("A tree can be stored again at the height from which it was read")
  func keptAgain() throws {
    let file = ScratchFile()
    var store = TreeStore(try SQLiteBacking(path: file.path))
    try store.keep(try grown(MerkleTree(), 1), at: 1)
    let read = try #require(try store.latest()).tree
    try store.keep(read, at: 1)
    #expect(try store.verify() == 20)
    try store.keep(try grown(read, 2), at: 1)
    #expect(try store.verify() == 40)
    try store.release(below: 2)
    #expect(try store.verify() == 0)
  }

  @Test("A modified root or weight is detected")
  func changedRoot() throws {
    for change in 0..<4 {
      let file = ScratchFile()
      var store = TreeStore(try SQLiteBacking(path: file.path))
      try store.keep(try grown(MerkleTree(), 1), at: 1)
      _ = try store.backing.use { (database) throws(SQLite.Failure) in
        switch change {
        case 0: try database.run("UPDATE roots SET height = 2")
        case 1: try database.run("UPDATE roots SET weight = weight + 1")
        case 2: try database.run("UPDATE roots SET digest = zeroblob(32)")
        default: try database.run("UPDATE roots SET seal = zeroblob(32)")
        }
      }
      #expect(throws: TreeFault.self) { try store.latest() }
      #expect(throws: TreeFault.self) { try SQLiteBacking(path: file.path) }
    }
    var memory = MemoryBacking()
    let tree = try grown(MerkleTree(), 1)
    var store = TreeStore(memory)
    try store.keep(tree, at: 1)
    memory = store.backing
    memory.add(StoredRoot(height: 1, root: tree.root, weight: tree.weight - 1))
    #expect(throws: TreeFault.damaged(tree.root)) { try TreeStore(memory).latest() }
  }

  @Test("Missing and damaged nodes are detected")
  func damagedNodes() throws {
    let file = ScratchFile()
    let tree = try TreeChunkTests.tree(7)
    var store = TreeStore(try SQLiteBacking(path: file.path))
    try store.keep(tree, at: 1)
    // Delete a third of the nodes and overwrite another third.
    _ = try store.backing.use { (database) throws(SQLite.Failure) in
      try database.run("DELETE FROM nodes WHERE hex(digest) < '55'")
      try database.run("UPDATE nodes SET bytes = zeroblob(40) WHERE hex(digest) < 'AA'")
    }
    #expect(throws: TreeFault.self) { try store.verify() }
  }
}
