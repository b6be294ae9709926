import Testing
import Witan
import WitanSimulation
import WitanTestSupport
import WitanTesting

/// `Replay` executes blocks without a replica, so it could come to differ from one.
@Suite struct ReplayTests {
  @Test(.cases(isSweeping ? 24 : 8))
  func `replaying what members have decided gives the states that they have certified`() {
    property { draw in
      var scenario = try draw(.scenarios(.byzantine, replicas: 4))
      // Otherwise it is a successor network, whose history begins with a backup.
      scenario.origin.height = 0
      var run = try Run(scenario, isChecked: false, keepsLog: false)
      let histories = run.recordHistories(until: scenario.limit)
      let first = run.cluster.genesis.firstHeight.next
      let files = histories.map { records in
        HistoryFile("journal", from: first, to: nil) { (records.map(\.encoded), true) }
      }
      var verifier = run.historyVerifier(of: files)
      var hasChangedEpoch = false
      while let entries = try verifier.next() {
        for case .epoch in entries.map(\.kind) { hasChangedEpoch = true }
      }
      // A restart may compact a journal, so all of them can lack a block.
      let report = verifier.report
      #expect(report.problems == [])
      #expect(report.lastExecuted == report.lastBlock)
      draw.cover(
        atLeast: 0.3, "a certified state was compared", when: report.lastCertified >= first)
      draw.cover(atLeast: 0.04, "the epoch changed", when: hasChangedEpoch)
    }
  }
}
