import Testing
import Witan
import WitanSimulation

struct LocalClockTests {
  @Test(arguments: [-500_000, -1, 0, 1, 100_000, 500_000] as [Int64])
  func `no span has zero duration on a drifting clock`(drift: Int64) {
    var clock = LocalClock()
    clock.set(drift: drift, at: 0)
    for local in UInt64(1)...100 {
      let span = clock.span(Micros(local))
      #expect(span > 0)
      // The clock shows the span at its end, to a microsecond.
      let shown = clock.monotonic(at: span).rawValue
      #expect(shown + 1 >= local && shown <= local + 2, "\(local) became \(shown)")
    }
    #expect(clock.span(0) == 0)
  }
}
