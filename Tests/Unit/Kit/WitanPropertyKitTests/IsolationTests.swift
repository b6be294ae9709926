import Foundation
import Testing
import WitanPropertyKit
import WitanTestSupport

/// Cases that crash or hang are failures like any other.
struct IsolationTests {
  @Test func `a trap is shrunk and reported with its message`() {
    // Nearly every case traps. Replacing the process after several traps is slow.
    let report = examine(options { $0.cases = 8 }) { draw in
      let x = try draw("x", .integers(in: 0...1000))
      if x >= 17 { trap("too large") }
    }
    #expect(report.failures.map(\.drawn) == [["x = 17"]])
    #expect(report.failures.map(\.failure.kind) == [.trap])
    #expect(report.failures.first?.failure.message.contains("Fatal error: too large") == true)
    #expect(report.failures.map(\.isMinimal) == [true])
  }

  @Test func `a stack overflow is a trap`() {
    @Sendable func sink(_ depth: Int) -> Int { depth < 0 ? 0 : sink(depth + 1) + 1 }
    let report = examine(options { ($0.cases, $0.shrinks) = (8, 8) }) { draw in
      let x = try draw("x", .integers(in: 0...1000))
      if x > 100 { try expect(sink(x) == 0) }
    }
    #expect(report.failures.map(\.failure.kind) == [.trap])
    #expect(report.failures.map(\.failure.identity) == ["segmentation fault"])
  }

  @Test func `cases after a trap still run and find other failures`() {
    let report = examine(options { $0.cases = 40 }) { draw in
      let x = try draw("x", .integers(in: 0...1000))
      try expect(x % 2 == 0 || x < 30, "odd")
      if x % 2 == 0, x > 50 { trap("even") }
    }
    #expect(Set(report.failures.flatMap(\.drawn)) == ["x = 31", "x = 52"])
    #expect(Set(report.failures.map(\.failure.kind)) == [.trap, .expectation])
  }

  @Test func `a trap in an asynchronous case is a failure`() async {
    let report = await examine(options()) { draw in
      let xs = try draw("xs", .arrays(of: .integers(in: 0...9)))
      await Task.yield()
      if !xs.isEmpty { trap("after the suspension") }
    }
    #expect(report.failures.map(\.drawn) == [["xs = [0]"]])
    #expect(report.failures.first?.failure.message.contains("after the suspension") == true)
  }

  @Test func `a case that hangs in another process is stopped`() {
    let report = examine(
      options {
        $0.isIsolated = true
        $0.hanging = .milliseconds(200)
        $0.shrinks = 3
        $0.cases = 4
      }
    ) { draw in
      let x = try draw("x", .integers(in: 0...1000))
      while x > 100 { usleep(1000) }
    }
    #expect(report.failures.map(\.failure.kind) == [.hang])
    #expect(report.failures.first?.choices.map { $0 > [100] } == true)
  }

  @Test func `a case that kills its process is a failure`() {
    let report = examine(
      options {
        $0.isIsolated = true; $0.cases = 8
      }
    ) { draw in
      let x = try draw("x", .integers(in: 0...1000))
      if x > 100 { kill(getpid(), SIGKILL) }
    }
    #expect(report.failures.map(\.failure.kind) == [.trap])
    #expect(report.failures.first?.failure.message.contains("can't be shrunk") == true)
  }

  @Test func `an isolated property can pass`() {
    let here = getpid()
    let report = examine(
      options {
        $0.isIsolated = true; $0.cases = 20
      }
    ) { draw in
      draw.label("case")
      try expect(draw.integer(in: 0...1000) <= 1000)
      try expect(
        getpid() != here || here == getppid()
          || ProcessInfo.processInfo.environment.keys.contains("WITAN_PROPERTY_SERVER"))
    }
    #expect(report.failures.isEmpty && report.cases == 20)
    #expect(report.distribution.count == 1)
  }
}
