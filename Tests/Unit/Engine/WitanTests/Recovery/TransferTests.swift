import Testing
import WitanCrypto

@testable import Witan

extension ManualCluster {
  /// A value that has a page of its own.
  static func longValue(_ number: UInt64) -> [UInt8] {
    [UInt8](repeating: UInt8(number), count: 2_000)
  }

  /// The digest of that page.
  static func page(of number: UInt64) -> Digest {
    SHA256.hash([0xFF] + ((try? CBOR.encode(longValue(number))) ?? []))
  }

  /// Executes requests that each store a long value under their number.
  mutating func store(_ numbers: ClosedRange<UInt64>, at receivers: [Int]? = nil) throws {
    try execute(numbers, at: receivers) { .put(key: [UInt8($0)], value: Self.longValue($0)) }
  }
}

/// Which pages a state transfer fetches.
struct TransferTests {
  var cluster: ManualCluster

  /// r3 has the state at 8, and the others have that at 32.
  init() throws {
    cluster = try ManualCluster()
    try cluster.store(1...8)
    cluster.delivers = { $0.to != 3 && $0.from != 3 }
    try cluster.store(9...32, at: [0, 1, 2])
  }

  /// Shows r3 the latest checkpoint, and delivers only the messages of the transfer.
  private mutating func fetch() {
    cluster.delivers = { $0.kind == .fetchState || $0.kind == .chunk }
    cluster.send(cluster.manifest(cluster[0].stableCheckpoint), to: 3)
    cluster.run()
  }

  /// Begins a transfer in which the page of the value 32 never arrives.
  private mutating func fetchAllButOne() throws {
    for index in 0...2 {
      cluster.damage([ManualCluster.page(of: 32)], of: index)
    }
    fetch()
    try #require(cluster[3].executed == 8 && cluster[3].transfer.isActive)
    try #require(cluster.pages(of: 3).contains(ManualCluster.page(of: 31)))
  }

  private mutating func restoreLostPage() {
    let page = try? Page([0xFF] + CBOR.encode(ManualCluster.longValue(32)))
    for index in 0...2 { cluster.damage([ManualCluster.page(of: 32)], of: index, with: page) }
  }

  /// Expects that r3 has the state at a sequence, and got each value that it lacked exactly once.
  private func expectEachValueOnce(upTo last: UInt64) {
    #expect(cluster.haveExecuted(SequenceNumber(last)) && cluster.isConsistent)
    let sent = cluster.pagesSent(by: [0, 1, 2])
    #expect(Set(sent).count == sent.count)
    for number in 1...last {
      #expect(sent.contains(ManualCluster.page(of: number)) == (number > 8), "\(number)")
      #expect(cluster.nodes[3].host.application[[UInt8(number)]] == ManualCluster.longValue(number))
    }
  }

  // Red if stored pages are fetched again.
  @Test("A transfer fetches only the pages that differ")
  mutating func difference() throws {
    fetch()
    expectEachValueOnce(upTo: 32)
    #expect(
      cluster.pagesSent(by: [0, 1, 2]).count == 24 + 4,
      "the values, the two roots, and the public and private leaf")
  }

  // Red if the pages of an abandoned state are deleted, or aren't looked for.
  @Test("A transfer keeps its pages when it switches to a later state")
  mutating func movingTarget() throws {
    try fetchAllButOne()
    restoreLostPage()
    cluster.delivers = { $0.to != 3 && $0.from != 3 }
    try cluster.store(33...40, at: [0, 1, 2])
    cluster.elapse(.seconds(2))
    fetch()
    expectEachValueOnce(upTo: 40)
  }

  // Red if fetched pages are only kept in memory.
  @Test("A transfer keeps its pages when the replica restarts")
  mutating func restart() throws {
    try fetchAllButOne()
    restoreLostPage()
    try cluster.restart(3)
    fetch()
    expectEachValueOnce(upTo: 32)
  }
}
