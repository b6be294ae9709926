import Testing
import WitanPropertyKit
import XCTest

/// Each of these tests must fail.
final class FalsePropertyTests: XCTestCase {
  func testFunction() {
    property { draw in try expect(try draw("x", .integers(in: 0..<1000)) < 500) }
  }

  func testMacro() {
    property { draw in
      let y = try draw("y", .integers())
      #expect(y < 7)
    }
  }
}
