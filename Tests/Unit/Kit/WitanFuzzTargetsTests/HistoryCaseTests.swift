import Testing
import WitanPropertyKit

@testable import WitanFuzzTargets

struct HistoryCaseTests {
  @Test func `no altered byte or dropped record makes a history report a false command`() {
    property(cases: 100) { draw in
      let forged = HistoryCase(drawing: &draw)
      draw.record("\(forged)")
      var trace = StateTrace()
      try forged.check(&trace)
    }
  }
}
