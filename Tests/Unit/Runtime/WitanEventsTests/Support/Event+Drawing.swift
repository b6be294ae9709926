import Witan
import WitanEvents
import WitanPropertyKit
import WitanRollupEvents

extension Generator where Value == Event {
  /// Any events, whether or not they make sense.
  static var events: Generator {
    Generator { draw in
      Event(
        try draw(.elements(of: EventCatalogue.rollup.kinds)),
        at: Micros(try draw(.integers(in: 0...(.max)))),
        slot: try draw(.integers(in: 0...(.max))),
        actor: NodeID(Int(try draw(.integers(in: 0...UInt32.max)))),
        subject: NodeID(Int(try draw(.integers(in: 0...UInt32.max)))),
        value: try draw(.integers(in: 0...(.max))), detail: try draw(.integers(in: 0...(.max))),
        extra: try draw(.integers(in: 0...(.max))))
    }
  }
}

extension Generator where Value == [Event] {
  /// Any events in the order of time.
  static func histories(count: ClosedRange<Int> = 0...40) -> Generator {
    Generator<[Event]>.arrays(of: .events, count: count).map { $0.sorted { $0.time < $1.time } }
  }
}
