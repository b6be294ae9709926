// The types that the documents' samples take for granted.
import WitanFuzzTargets
import Witan
import WitanDraw

struct Order: Codable {}

struct Shop: ReplicatedApplication {
  static let name = "shop"
  static let prices = Table<String, UInt64>("prices", .public)

  func apply(_ order: Order, in tx: inout Transaction) -> Done { Done() }
}

struct Notebook: StateMachine {
  var text: [UInt8] = []

  mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] { [] }
  var snapshot: [UInt8] { text }
  mutating func restore(_ snapshot: [UInt8]) { text = snapshot }
}

struct Database {
  func save(_ event: Bank.Event, _ time: Micros, cursor: EventCursor) throws {}
}

struct RingBuffer {
  let capacity: Int

  mutating func push(_ number: Int) {}
  mutating func pop() -> Int? { nil }
}

struct TillCase: DrawnCase {
  let description = ""

  init(drawing draw: inout Draw) {}

  func check(_ trace: inout StateTrace) {}
}
