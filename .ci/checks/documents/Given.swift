import Witan
import WitanDraw
// The types that the documents' samples take for granted.
import WitanFuzzTargets

struct Order: Codable {
  let item: String
  var due: Timestamp?
}

struct Shop: ReplicatedApplication {
  static let settings = Settings(name: "shop")
  static let prices = Table<String, UInt64>("prices", .public)

  func apply(_ order: Order, in tx: inout Transaction) -> Done { Done() }
}

struct Notebook: ReplicatedApplication {
  static let settings = Settings(name: "notebook")
  static let text = Row<[UInt8]>("text", .public)

  func apply(_ line: [UInt8], in tx: inout Transaction) throws -> [UInt8] {
    let text = try Array((tx[Self.text, default: []] + line).suffix(1_000))
    try tx.set(Self.text, to: text)
    return text
  }
}

struct HardwareModule {
  func sign(_ message: [UInt8]) throws -> [UInt8] { [] }
}

struct Database {
  func save(_ event: Bank.Event?, _ time: Timestamp, cursor: EventCursor) throws {}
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
