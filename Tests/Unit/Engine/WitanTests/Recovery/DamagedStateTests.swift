import Testing
import WitanCrypto

@testable import Witan

/// Pages that are lost or overwritten on one replica's disk.
struct DamagedStateTests {
  /// The page that is damaged.
  enum Part: CaseIterable {
    case value, application, sessions
  }

  var cluster: ManualCluster
  private let read: Request

  /// All replicas have saved the state at 8.
  init() throws {
    cluster = try ManualCluster()
    try cluster.store(1...8)
    read = cluster.request(9, .swap(key: [2], value: ManualCluster.longValue(2)))
  }

  @discardableResult
  private mutating func damage(_ part: Part, isOverwritten: Bool = false) throws -> Digest {
    let summary = try #require(cluster[3].stableCheckpoint).summary
    let digest =
      switch part {
      case .value: ManualCluster.page(of: 2)
      case .application: summary.applicationRoot
      case .sessions: summary.systemRoot
      }
    cluster.damage([digest], of: 3, with: isOverwritten ? Page([0xFF, 1]) : nil)
    return digest
  }

  /// Expects that r3 gets its page back and continues, and that it never signed a wrong result or
  /// state.
  private mutating func expectRepair(of page: Digest) throws {
    cluster.elapse(.seconds(2))
    #expect(cluster.hasReportedDamage(3) && !cluster.hasDiverged(3))
    #expect(cluster.pagesSent(by: [0, 1, 2]) == [page])
    try cluster.submit(read)
    cluster.run()
    let results = cluster.results(for: read, from: 3).filter { $0 != .refused(.notServing) }
    #expect(!results.isEmpty && results.allSatisfy { $0 == .previous(ManualCluster.longValue(2)) })
    try cluster.store(10...12)
    #expect(cluster.haveExecuted(12) && cluster.isConsistent)
    let votes = [0, 3].map { Set(cluster.sent(.checkpoint, by: $0).map(\.statement)) }
    #expect(votes[0] == votes[1] && votes[0].count == 3)
  }

  // Red if a block's results are used although a read has failed.
  @Test(
    "A block that needs a damaged page is executed after the repair", arguments: Part.allCases,
    [false, true])
  mutating func execution(part: Part, isOverwritten: Bool) throws {
    let page = try damage(part, isOverwritten: isOverwritten)
    cluster.delivers = { $0.kind != .chunk && $0.kind != .manifest }
    try cluster.submit(read, to: [0])
    cluster.run()
    #expect(cluster.haveExecuted(9, [0, 1, 2]) && cluster[3].executed == 8)
    #expect(cluster.results(for: read, from: 3).isEmpty)
    cluster.delivers = { _ in true }
    try expectRepair(of: page)
  }

  // Red if a replica waits for a manifest that needs its own vote.
  @Test(
    "Two replicas that lose their pages before the first stable checkpoint execute all blocks again"
  )
  mutating func beforeFirstCheckpoint() throws {
    cluster = try ManualCluster()
    cluster.delivers = { $0.kind != .checkpoint }
    try cluster.store(1...4)
    let root = try #require(cluster[3].checkpoints.ownState(at: 4)).summary.applicationRoot
    for index in [2, 3] { cluster.damage([root], of: index, with: nil) }
    try cluster.store(5...6)
    #expect(cluster.hasReportedDamage(3) && cluster.haveExecuted(6) && cluster.isConsistent)
  }

  // Red if the result of a job counts for a checkpoint of the state that has replaced its own.
  @Test("A save that began before the state was replaced is ignored")
  mutating func outdatedSave() throws {
    cluster = try ManualCluster()
    cluster.delivers = { $0.kind != .checkpoint }
    try cluster.store(1...4)
    cluster.nodes[3].worksSlowly = true
    try cluster.store(5...8)
    cluster.damage([ManualCluster.page(of: 2)], of: 3)
    _ = try cluster.ask(cluster.query(storeQuestion(2), mode: .fast), at: 3)
    #expect(cluster.hasReportedDamage(3))
    // The save of 8 succeeds when the replica waits for that of 4 again.
    let page = Page([0xFF] + ManualCluster.longValue(2))
    cluster.damage([ManualCluster.page(of: 2)], of: 3, with: page)
    for _ in 0..<2 { cluster.finishJob(at: 3) }
    #expect(cluster[3].checkpoints.ownState(at: 4) == cluster[0].checkpoints.ownState(at: 4))
  }

  // Red if a failed read counts as an absent key.
  @Test(
    "A query that needs a damaged page is refused", arguments: [Part.value, .application],
    [Query.Mode.fast, .certified(since: 0)])
  mutating func query(part: Part, mode: Query.Mode) throws {
    let page = try damage(part)
    let answer = try cluster.ask(cluster.query(storeQuestion(2), mode: mode), at: 3)
    #expect(answer?.body.outcome == .refused(.notServing))
    try expectRepair(of: page)
  }

  // Red if a failed read counts as an absent session.
  @Test("A repeated request isn't admitted again if its session is damaged")
  mutating func repetition() throws {
    let page = try damage(.sessions)
    let replies = cluster.nodes[3].replies.count
    try cluster.submit(cluster.request(1), to: [3])
    #expect(cluster.nodes[3].host.waitingRequests == 0 && cluster.nodes[3].replies.count == replies)
    try expectRepair(of: page)
  }

  // Red if a replica continues with sessions or a state that it can't read (F19).
  @Test("A replica that restarts with a damaged page fetches it", arguments: Part.allCases)
  mutating func restart(part: Part) throws {
    let page = try damage(part)
    try cluster.restart(3)
    try cluster.submit(read)
    try expectRepair(of: page)
  }

  // Red if a replica votes for a state that it couldn't save.
  @Test("A checkpoint that can't be saved gets no vote")
  mutating func save() throws {
    cluster.nodes[3].worksSlowly = true
    try cluster.store(9...12)
    try damage(.application)
    cluster.nodes[3].worksSlowly = false
    cluster.finishJob(at: 3)
    #expect(cluster.hasReportedDamage(3) && cluster.sent(.checkpoint, by: 3).count == 2)
    cluster.elapse(.seconds(2))
    try cluster.store(13...16)
    #expect(cluster.haveExecuted(16) && cluster.isConsistent && !cluster.hasDiverged(3))
    #expect(cluster.sent(.checkpoint, by: 3).last?.statement.sequence == 16)
  }

  // Red if the wait for a chunk stays as long as the outage has made it.
  @Test("A repair continues soon after a long outage, although one peer has only a root")
  mutating func outage() throws {
    cluster.damage(cluster.pages(of: 3), of: 3)
    cluster.delivers = { $0.kind != .chunk }
    try cluster.restart(3)
    cluster.elapse(.seconds(30))
    #expect(cluster[3].lacksState)
    cluster.damage(
      cluster.pages(of: 0).filter { $0 != cluster[0].stableCheckpoint?.summary.systemRoot }, of: 0)
    cluster.delivers = { _ in true }
    cluster.elapse(.seconds(5))
    #expect(!cluster[3].lacksState)
  }

  // Red if probes ask only for a root that the peers have discarded.
  @Test("A repair continues soon after a long outage, although the others have moved on")
  mutating func outageUnderLoad() throws {
    cluster.damage(cluster.pages(of: 3), of: 3)
    cluster.delivers = { $0.kind != .chunk }
    try cluster.restart(3)
    cluster.elapse(.seconds(110))
    cluster.delivers = { $0.to != 3 && $0.from != 3 }
    cluster.elapse(.seconds(15))
    try cluster.store(9...64, at: [0, 1, 2])
    // The replica takes one of these offers, and its first query goes unanswered.
    cluster.delivers = { $0.kind != .chunk }
    cluster.elapse(.seconds(5))
    cluster.delivers = { $0.to != 3 && $0.from != 3 }
    cluster.elapse(.seconds(15))
    try cluster.store(65...128, at: [0, 1, 2])
    cluster.delivers = { _ in true }
    cluster.elapse(.seconds(5))
    #expect(!cluster[3].lacksState)
  }

  // Red if lost pages cost the journal.
  @Test("A replica that has lost all pages keeps its locks, and fetches the state")
  mutating func allPages() throws {
    try cluster.store(9...10)
    let locks = cluster[3].locks
    cluster.damage(cluster.pages(of: 3), of: 3)
    try cluster.restart(3)
    #expect(cluster.hasReportedDamage(3) && locks.count == 2 && cluster[3].locks == locks)
    cluster.elapse(.seconds(2))
    #expect(cluster.haveExecuted(10) && cluster.isConsistent)
    #expect(try cluster.sessions(of: 3) == cluster.sessions(of: 0))
  }
}
