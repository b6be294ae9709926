import Testing
import Witan
import WitanDraw
import WitanRollupEvents

@testable import WitanEvents

struct EventTests {

  /// A change requires a new version of event files.
  @Test func `events keep their size, and kinds their names and numbers`() {
    let catalogue = EventCatalogue.rollup
    let list = catalogue.kinds.map { "\($0.rawValue) \($0.name)" }.joined(separator: "\n")
    #expect(SHA256.hash(Array(list.utf8)).hex.hasPrefix("2910ecd5d17f7c42"), "\(list)")
    #expect(Set(catalogue.names).count == catalogue.kinds.count)
    #expect(catalogue.kinds.allSatisfy(EventKinds.all.contains))
    #expect(MemoryLayout<Event>.size == 56 && MemoryLayout<Event>.stride == 56)
  }

  @Test func `events are sorted by time, and stable for equal times`() {
    for seed in UInt64(0)..<40 {
      var draw = Draw(seed: seed)
      let reach: UInt64 = [1, 10, 5_000, 40_000_000_000][Int(seed % 4)]
      let most = seed < 36 ? 400 : 9_000
      let events = (0..<UInt64(draw.integer(in: 0...most))).map { number in
        Event(.slotStart, at: Micros(1_000 + draw.integer(in: 0...reach)), value: number)
      }
      var sorter = EventSorter()
      var released: [Event] = []
      for event in events { sorter.record(event) }
      let middle = Micros(1_000 + reach / 2)
      sorter.release(before: middle) { released += $0 }
      #expect(released.allSatisfy { $0.time < middle })
      sorter.release(before: Micros(.max)) { released += $0 }
      // Numbers are in the order of recording.
      let expected = events.sorted {
        $0.time == $1.time ? $0.value < $1.value : $0.time < $1.time
      }
      #expect(released == expected)
    }
  }
}
