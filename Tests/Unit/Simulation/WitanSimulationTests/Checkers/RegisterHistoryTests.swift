import Testing

@testable import WitanSimulation

/// Orders that explain operations on one key.
struct RegisterHistoryTests {
  /// An event of the operation with this number. A write returns the previous value.
  enum Step {
    case write(UInt64, [UInt8])
    case read(UInt64)
    case cancel(UInt64)
    /// The operation ends with a result that some order explains.
    case returns(UInt64, [UInt8])
    /// The operation ends with a result that no order explains.
    case cannotReturn(UInt64, [UInt8])
  }

  static let histories: [[Step]] = [
    // Sequential operations have one order.
    [
      .write(1, [1]), .returns(1, []), .read(2), .returns(2, [1]),
      .write(3, [2]), .returns(3, [1]), .read(4), .cannotReturn(4, [1]),
    ],
    // Concurrent operations may have either order.
    [
      .write(1, [1]), .write(2, [2]), .returns(1, []), .returns(2, [1]), .read(3), .returns(3, [2]),
    ],
    [
      .write(1, [1]), .write(2, [2]), .returns(1, [2]), .returns(2, []), .read(3), .returns(3, [1]),
    ],
    // Two writes can't both be first.
    [.write(1, [1]), .write(2, [2]), .returns(1, []), .cannotReturn(2, [])],
    // An unanswered write may take effect later, but not be undone.
    [
      .write(1, [1]), .read(2), .returns(2, []), .read(3), .returns(3, [1]),
      .read(4), .cannotReturn(4, []),
    ],
    // A cancelled write is never visible.
    [.write(1, [1]), .cancel(1), .read(2), .cannotReturn(2, [1])],
    // A cancelled read has no effect.
    [
      .write(1, [1]), .read(2), .read(3), .returns(3, [1]), .cancel(2), .returns(1, []),
      .read(4), .returns(4, [1]),
    ],
    // A read can't return an older value than an earlier read.
    [.write(1, [1]), .read(2), .returns(2, [1]), .read(3), .cannotReturn(3, [])],
  ]

  @Test(arguments: histories) func `a result is accepted if an order explains it`(steps: [Step]) {
    var history = RegisterHistory()
    for step in steps {
      switch step {
      case .write(let number, let value): history.begin(number, .write(value))
      case .read(let number): history.begin(number, .read)
      case .cancel(let number): history.cancel(number)
      case .returns(let number, let value): #expect(history.end(number, value) == true)
      case .cannotReturn(let number, let value): #expect(history.end(number, value) == false)
      }
    }
  }

  @Test func `a key that is too expensive to check is skipped`() {
    var history = RegisterHistory()
    for name in 0..<UInt64(RegisterHistory.pendingLimit + 1) {
      history.begin(name, .write([UInt8(name)]))
    }
    #expect(history.isGivenUp)
    #expect(history.end(1, [99]) == true)
  }
}
