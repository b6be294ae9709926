import Foundation
import Testing
import Witan
import WitanCrypto
import WitanEventFiles
import WitanEvents
import WitanLedger
import WitanProofs

@testable import WitanNode

/// A replica with its ledger, worker pool, journal and store.
@Suite(.timeLimit(.minutes(2))) struct LedgerHostTests {
  private final class Folder {
    let path = FileManager.default.temporaryDirectory.appending(path: "witan-\(UUID())").path
    init() throws {
      try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    }
    deinit { try? FileManager.default.removeItem(atPath: path) }
  }

  private func requests(of node: TestNode) throws -> [Request] {
    // A client's request numbers must ascend.
    (UInt64(2)...4).map { node.transfer($0, nonce: $0 - 2) }
      + [try node.proof(5, TestNode.holds)]
      + (UInt64(6)...7).map { node.transfer($0, nonce: $0 - 3) }
  }

  @Test func `a node that crashes between any two actions reaches the same state`()
    throws
  {
    let folder = try Folder()
    var calm = try TestNode(path: folder.path + "/calm")
    let requests = try requests(of: calm)
    for request in requests { try calm.ask(request) }
    #expect(calm.replies.values.allSatisfy { $0 == .done } && calm.replies.count == 6)
    #expect(calm.done > 60)
    var heights: Set<SequenceNumber> = []
    for count in 0...calm.done {
      var node = try TestNode(path: folder.path + "/\(count)")
      node.actionsLeft = count
      var isDead = false
      for request in requests {
        do { try node.ask(request) } catch is TestNode.Death {
          isDead = true
          try node.restart()
          heights.insert(node.replica.stableSequence)
          try node.ask(request)
        }
        #expect(node.replies[request.number] == .done, "killed after \(count) actions")
      }
      #expect(isDead || count > calm.done - 10)
      #expect(node.host.ledger.root == calm.host.ledger.root, "killed after \(count) actions")
    }
    #expect(heights.count > 2, "some went on from the genesis, some from a checkpoint")
  }

  @Test func `a missing checkpoint state is reported at start`() throws {
    let folder = try Folder()
    var node = try TestNode(path: folder.path + "/ledger")
    for request in try requests(of: node) { try node.ask(request) }
    let sequence = node.replica.stableSequence
    for suffix in ["", "-wal", "-shm"] {
      try? FileManager.default.removeItem(atPath: folder.path + "/ledger" + suffix)
    }
    #expect(throws: LedgerHost.Failure.stateLost(sequence)) { try node.restart() }
    // A replica that restarts without its journal would vote twice.
    #expect(
      "\(LedgerHost.Failure.stateLost(sequence))".contains(
        "never start this key without its journal"))
  }

  @Test func `a node whose disk fails sends nothing, and continues after a restart`()
    throws
  {
    let folder = try Folder()
    var node = try TestNode(path: folder.path + "/ledger")
    for request in try requests(of: node) { try node.ask(request) }
    // After a restart the state is read from the disk on demand.
    try node.restart()
    let disk = try SQLiteBacking(path: folder.path + "/ledger")
    _ = try disk.use { (database) throws(SQLite.Failure) in
      try database.run("ALTER TABLE nodes RENAME TO gone")
    }
    let last = node.transfer(8, nonce: 5)
    #expect(throws: TreeFault.self) { try node.ask(last) }
    #expect(node.replies[8] == nil)
    _ = try disk.use { (database) throws(SQLite.Failure) in
      try database.run("ALTER TABLE gone RENAME TO nodes")
    }
    try node.restart()
    try node.ask(last)
    #expect(node.replies[8] == .done)
  }

  @Test func `a node's store can be opened read-only`() throws {
    let folder = try Folder()
    var node = try TestNode(path: folder.path + "/ledger")
    for request in try requests(of: node) { try node.ask(request) }
    let backing = try SQLiteBacking(path: folder.path + "/ledger", isReadOnly: true)
    #expect(try backing.genesis() == node.genesis)
    let (height, tree) = try #require(try TreeStore(backing).latest())
    #expect(height == 6)
    #expect(tree.root == node.host.ledger.root)
    // States before the last stable checkpoint are deleted.
    #expect(try backing.roots().count <= 2)
  }

  @Test func `a claim without a ruling doesn't delay other requests`() throws {
    let folder = try Folder()
    // A worker that never responds.
    var node = try TestNode(
      path: folder.path + "/ledger",
      isolation: .processes(executable: "/bin/sh", arguments: ["-c", "exec sleep 600"]))
    try node.deliver(node.proof(20, TestNode.holds))
    #expect(node.host.waiting == 1)
    for number in UInt64(2)...6 {
      try node.deliver(node.transfer(number, nonce: number - 2, by: TestNode.other))
      #expect(node.replies[number] == .done)
    }
    #expect(node.replica.stableSequence > 0)
    #expect(node.host.waiting == 1)
    #expect(node.replies[20] == nil)
  }

  @Test func `a proved claim is executed, and a refuted one declined`()
    throws
  {
    let folder = try Folder()
    var node = try TestNode(
      path: folder.path + "/ledger",
      isolation: Built.witan.map { .processes(executable: $0, arguments: ["judge-worker"]) }
        ?? .none)
    let (good, bad) = (try node.proof(20, TestNode.holds), try node.proof(21, TestNode.fails))
    try node.deliver(good)
    try node.deliver(bad)
    #expect(node.host.waiting == 2)
    try node.ask(good)
    while node.host.waiting > 0 { try node.resume() }
    #expect(node.replies == [20: .done])
    try node.ask(node.transfer(22, nonce: 0))
    #expect(node.replies == [20: .done, 22: .done])
  }

  @Test func `T10 a claim reaches the solver only after its deposit`() throws {
    let folder = try Folder()
    var node = try TestNode(path: folder.path + "/ledger", fees: Fees())
    let request = try node.proof(20, TestNode.holds)
    try node.deliver(request)
    #expect(node.host.waiting == 0 && node.replies.isEmpty)
    let operation = try LedgerOperation(decoding: request.operations[0])
    try node.ask(node.request(19, node.host.ledger.deposit(for: operation, by: request.client)))
    try node.ask(request)
    #expect(node.replies == [19: .done, 20: .done])
  }
}
