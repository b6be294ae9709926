import Synchronization
import Testing

@testable import WitanPropertyKit

/// Failures that are easy to miss or to misread.
struct ReportTests {
  private struct Odd: Error {}

  @Test func `half-open and missing ranges work, and the seed is reported`() {
    let report = examine(options { $0.seed = 77 }) { draw in
      let x = try draw("x", .integers(in: 0..<10))
      _ = try draw("y", .integers())
      try expect(x < 10)
      try expect(x < 9)
    }
    #expect(report.failures.map(\.drawn) == [["x = 9", "y = 0"]])
    #expect(report.description.contains("WITAN_SEED=77"))
  }

  @Test func `a race is shrunk and reported with its rate`() {
    let scheduler = Mutex(Draw(seed: 1))
    let report = examine(options { $0.threads = 1 }) { draw in
      let x = try draw("x", .integers(in: 0...1000))
      try expect(x < 40 || scheduler.withLock { $0.chance(0.8) })
    }
    #expect(report.failures.map(\.drawn) == [["x = 40"]])
    #expect(report.failures.map(\.failure.kind) == [.expectation])
    #expect(report.description.contains("failed 10 of "))
  }

  @Test func `an endless loop is reported and shrunk without isolation`() {
    let isOver = Atomic(false)
    defer { isOver.store(true, ordering: .relaxed) }
    let report = examine(options { $0.hanging = .milliseconds(100) }) { draw in
      let x = try draw("x", .integers(in: 0...1000))
      while x > 1, !isOver.load(ordering: .relaxed) {}
    }
    #expect(report.failures.map(\.drawn) == [["x = 2"]])
    #expect(report.failures.map(\.failure.kind) == [.hang])
  }

  #if os(Linux)
    @Test func `a trap in the standard library names the caller's line`() {
      let report = examine(
        options {
          $0.cases = 8
          $0.isIsolated = true
        }
      ) { draw in
        _ = [1][try draw(.integers(in: 0...1000))]
      }
      #expect(
        report.failures.first?.failure.message.hasSuffix("ReportTests.swift:\(#line - 2)") == true,
        "\(report)")
    }
  #endif

  @Test func `the identity of a private error has no address`() {
    #expect(PropertyError(Odd()).identity == "WitanPropertyKitTests.ReportTests.Odd")
  }

  @Test func `invalid variables fail the property`() {
    let invalid = options {
      $0.obey(["WITAN_SEED": "abc", "WITAN_CASES": "1e4", "WITAN_TIME": "inf"])
    }
    let report = examine(invalid) { _ = $0.next() }
    #expect(report.failures.map(\.failure.kind) == [.setting, .setting, .setting])
  }

  @Test(.replay("1sagDWk", in: "first")) func `a token can belong to one property`() {
    property("first") { draw in try expectEqual(draw.choice(upTo: 100_000), 54_321) }
    property("second") { draw in _ = draw.choice(upTo: 9) }
  }

  @Test func `regression lines without a test are reported`() {
    let text =
      "# Old.\nM.S/`a b`(_:)[1] x: 1A\nM.S/gone(): 1A\nM.Gone/c(): 1A\nM.c(): 1A\nN.c(): 1A\nc"
    let orphans = SavedCases.orphans(in: text, named: "f") {
      $0 == "M" ? "struct S { func `a b`(_ n: Int) {} }; func c() {}" : ""
    }
    #expect(orphans.map { $0.prefix(3) } == ["f:3", "f:4", "f:6", "f:7"])
  }

  @Test func `statistics don't grow with the cases`() {
    var tally = Tally()
    for value in 0..<UInt64(3 * Tally.sample) {
      tally.add(
        CaseResult(
          ending: .passed, recording: Recording(replaying: [value]), log: .init(), seconds: 0))
    }
    #expect(tally.repeats.count == Tally.sample)
  }

  @Test func `a case that shrinks its own value ends the search, and is shrunk once`() {
    let runs = Mutex((all: 0, shrunk: 0))
    let report = examine(options { $0.threads = 1 }) { draw in
      let seed = try draw("seed", .integers(in: 0...1000))
      runs.withLock { $0.all += 1 }
      guard seed > 0 else { return }
      draw.shrinkLastValue { mayContinue in
        runs.withLock { $0.shrunk += 1 }
        return (1, attempts: 7, isFinished: mayContinue(""))
      }
      throw Odd()
    }
    #expect(report.failures.map(\.drawn) == [["seed = 1"]])
    #expect(report.description.contains("smallest case, after 7 shrinking steps"))
    #expect(runs.withLock { $0.shrunk == 1 && $0.all < 8 })
  }
}
