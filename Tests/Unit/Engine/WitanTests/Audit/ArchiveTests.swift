import Testing
import WitanCrypto

@testable import Witan

/// Two of four members fork the network over several views. Only the first new-view that hides a
/// decision convicts them.
struct ArchiveTests {
  /// r0 and the faulty r1 and r3 decide a block in view 0. The faulty two open view 1 to r2 without
  /// it, and r2 locks another block, which it decides in view 2.
  private func fork() throws -> ManualCluster {
    var cluster = try ManualCluster(faulty: [1, 3])
    cluster.delivers = { $0.to != 0 && $0.from != 0 }
    try cluster.submit(cluster.request(1), to: [0])
    let first = try #require(cluster[0].window[1].proposedBlock)
    for faulty in [1, 3] { cluster.send(cluster.prepare(first, by: faulty), to: 0) }
    for faulty in [1, 3] { cluster.send(cluster.commit(first, by: faulty), to: 0) }

    cluster.leave(2, for: 1)
    let own = try #require(cluster[2].ownViewChange)
    let changes = [cluster.viewChange(to: 1, by: 1), own, cluster.viewChange(to: 1, by: 3)]
    #expect(cluster.open(cluster.newView(1, from: changes, by: 1), of: changes, at: 2) == nil)
    let second = cluster.block(1, by: 1, [cluster.request(1, by: 2)])
    cluster.send(cluster.propose(second, by: 1, view: 1), to: 2)
    cluster.send(cluster.prepare(second, by: 3, view: 1), to: 2)
    let lock = try #require(cluster[2].locks.first)

    cluster.leave(2, for: 2)
    for faulty in [1, 3] {
      cluster.send(.viewChange(cluster.viewChange(to: 2, by: faulty, locks: [lock])), to: 2)
    }
    for faulty in [1, 3] { cluster.send(cluster.prepare(second, by: faulty, view: 2), to: 2) }
    for faulty in [1, 3] { cluster.send(cluster.commit(second, by: faulty, view: 2), to: 2) }
    #expect(cluster.decided(by: 0).map(\.digest) == [first.digest])
    #expect(cluster.decided(by: 2).map(\.digest) == [second.digest])
    cluster.flushJournals()
    return cluster
  }

  private func verdict(on cluster: ManualCluster, _ records: (Int) -> [Journal.Record])
    -> Audit.Findings
  {
    var audit = Audit(cluster[0].verifier)
    for index in cluster.correct {
      for record in records(index) { audit.add(record) }
    }
    return audit.findings()
  }

  // Red if `isForAudits` omits the records that opened a view.
  @Test("Archives convict members by the first false opening of a view, and journals don't")
  func archives() throws {
    let cluster = try fork()
    let archived = verdict(on: cluster) { cluster.nodes[$0].records.filter(\.isForAudits) }
    #expect(archived.violations.count == 1 && archived.culprits == [1, 3])
    let compacted = verdict(on: cluster) { cluster.nodes[$0].recovery.compacted }
    #expect(compacted.violations.count == 1 && compacted.culprits.isEmpty)
  }
}
