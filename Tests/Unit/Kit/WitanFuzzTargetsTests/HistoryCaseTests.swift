import Synchronization
import Testing
import Witan
import WitanPropertyKit
import WitanSimulation

@testable import WitanFuzzTargets

struct HistoryCaseTests {
  @Test func `no altered byte or dropped record makes a history report a false command`() {
    property(cases: 100) { draw in
      let forged = HistoryCase(drawing: &draw)
      draw.record("\(forged)")
      var trace = StateTrace()
      try forged.checkCopies(&trace)
    }
  }

  @Test(.cases(400))
  func `with a trusted checkpoint, retired keys neither deceive a reader nor get a folder blamed`()
  {
    property { draw in
      let forgery = HistoryForgery(drawing: &draw)
      draw.record("\(forgery)")
      let report = try forgery.check()
      let isVerified = report.verdict == .verified && report.trustedBlock != nil
      draw.cover(atLeast: 0.03, "a history was verified", when: isVerified)
      draw.cover(atLeast: 0.01, "also from a backup", when: isVerified && report.backupTime != nil)
      draw.cover(
        atLeast: 0.03, "a forged folder was named",
        when: report.folders.contains { $0.verdict == .altered })
      draw.cover(
        atLeast: 0.03, "folders were disputed",
        when: report.folders.contains { $0.verdict == .disputed })
    }
  }

  @Test(arguments: [(mebibytes: 0, read: 128), (mebibytes: 200, read: 3)])
  func `a folder with many or large files keeps no other from being read`(
    crowd: (mebibytes: Int, read: Int)
  ) throws {
    let own = try #require(HistoryRecording.own)
    // A late record keeps each file open. The padding is one array, which all records share.
    let late = try #require(own.records.last { $0.decision == nil }).encoded
    let padding = Array(repeating: [UInt8](repeating: 255, count: 1 << 20), count: crowd.mebibytes)
    let reads = Atomic(0)
    let files = (0..<2_000).map {
      HistoryFile("crowd/\($0)", from: 1, to: nil) {
        reads.add(1, ordering: .relaxed)
        return ([late] + padding, true)
      }
    }
    let all = files + [HistoryFile("honest/all", own.records)]
    let reading = try HistoryRecording.Reading(own.run.historyVerifier(of: all))
    let count = reads.load(ordering: .relaxed)
    #expect(reading.blocks == own.blocks && count == crowd.read)
    #expect(reading.report.folders.map { $0.verdict == .intact } == [false, true])
  }
}
