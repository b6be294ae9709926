import Foundation
import Synchronization
import Testing
import WitanDraw
import WitanPropertyKit
import WitanTestSupport

/// Running properties, and their reports.
struct PropertyTests {
  @Test(.property { ($0.isSaving, $0.isAnnouncing) = (false, false) })
  func `a failure is an issue of the test`() async {
    let text = await issues {
      property { draw in
        let x = try draw("x", .integers(in: 0...1000))
        #expect(x < 17)
      }
    }
    #expect(text.contains("x = 17") && text.contains("< 17") && text.contains(".replay(\"1"))
  }

  @Test func `all kinds of expectations fail a case and are distinguished`() {
    let report = examine(options { $0.cases = 500 }) { draw in
      let x = try draw("x", .integers(in: 0...1000))
      switch x % 4 {
      case 0: #expect(x < 20)
      case 1: try #require(x < 30)
      case 2: try expect(x < 40)
      default: if x > 50 { throw CocoaError(.fileNoSuchFile) }
      }
    }
    let drawn = Set(report.failures.flatMap(\.drawn))
    #expect(drawn == ["x = 20", "x = 33", "x = 42", "x = 51"])
    #expect(Set(report.failures.map(\.failure.kind)) == [.expectation, .error])
  }

  @Test func `a failed expectation in an asynchronous case is shrunk`() async {
    let report = await examine(options()) { draw in
      let x = try draw("x", .integers(in: 0...1000))
      await Task.yield()
      #expect(x < 17)
    }
    #expect(report.failures.map(\.drawn) == [["x = 17"]])
  }

  @Test func `a token reproduces its case`() throws {
    @Sendable func body(_ draw: inout Draw) throws {
      let xs = try draw("xs", .arrays(of: .integers(in: 0...100)))
      try expect(xs.count < 2, "long")
    }
    let report = examine(options(), body)
    let token = try #require(report.failures.first?.token)
    let again = examine(options { $0.replay = token }, body)
    #expect(again.cases == 1)
    #expect(again.failures.map(\.drawn) == [["xs = [0, 0]"]])
    #expect(again.failures.map(\.failure) == report.failures.map(\.failure))
  }

  @Test(.replay(Choices([0, 7]).token)) func `the replay trait runs one case`() {
    let seen = Mutex<[[UInt64]]>([])
    property { draw in
      let pair = [draw.choice(upTo: 9), draw.choice(upTo: 9)]
      seen.withLock { $0.append(pair) }
    }
    #expect(seen.withLock { $0 } == [[0, 7]])
  }

  @Test func `outdated and invalid tokens are reported`() {
    for token in [
      Choices([3, 99]).token, Choices([3]).token, Choices([3, 1, 1]).token, "1nonsense",
    ] {
      let report = examine(options { $0.replay = token }) { draw in
        _ = (draw.choice(upTo: 9), draw.choice(upTo: 9))
      }
      #expect(report.failures.map(\.failure.kind) == [.stale], "\(token)")
    }
  }

  @Test(.cases(7), .seed(3)) func `traits set the number of cases`() {
    let count = Mutex(0)
    property { draw in
      _ = draw.next()
      count.withLock { $0 += 1 }
    }
    #expect(count.withLock { $0 } == 7)
  }

  @Test(.allowing(.discards)) func `a trait allows most cases to be discarded`() {
    let count = Mutex(0)
    property { draw in
      _ = draw.next()
      count.withLock { $0 += 1 }
      try assume(count.withLock { $0 } == 1)
    }
  }

  @Test func `cases depend only on the seed`() {
    func drawn(_ seed: UInt64) -> Set<UInt64> {
      let seen = Mutex<Set<UInt64>>([])
      _ = examine(options { $0.seed = seed }) { draw in
        let number = draw.next()
        seen.withLock { _ = $0.insert(number) }
      }
      return seen.withLock { $0 }
    }
    #expect(drawn(1) == drawn(1))
    #expect(drawn(1).count == 100)
    #expect(drawn(1).intersection(drawn(2)) == [0])
  }

  @Test func `a time limit replaces the number of cases`() {
    let report = examine(
      options {
        $0.time = .milliseconds(50); $0.cases = 1
      }
    ) { draw in
      _ = draw.next()
      usleep(500)
    }
    #expect(report.cases > 10 && report.failures.isEmpty)
  }

  @Test func `a failure that can't be repeated is flaky`() {
    let failures = Mutex(0)
    let report = examine(options()) { draw in
      let x = draw.choice(upTo: 1000)
      let isFirst =
        x > 500
        && failures.withLock {
          $0 += 1; return $0 == 1
        }
      try expect(!isFirst, "once")
    }
    #expect(report.failures.map(\.failure.kind) == [.flaky])
    #expect(report.failures.first?.failure.message.contains("once") == true)
  }

  @Test func `a case with different choices in the second run is flaky`() {
    let cases = Mutex<UInt64>(0)
    let report = examine(options { $0.cases = 1 }) { draw in
      let limit = cases.withLock {
        $0 += 1; return $0
      }
      _ = draw.choice(upTo: limit)
      try expect(limit > 1)
    }
    #expect(report.failures.map(\.failure.kind) == [.flaky])
    #expect(report.failures.first?.failure.message.contains("other choices") == true)
  }

  @Test func `the smallest case within the budget is reported`() {
    let report = examine(options { $0.shrinks = 5 }) { draw in
      let xs = try draw("xs", .arrays(of: .integers(in: 0...100_000)))
      try expect(xs.reduce(0, +) < 50_000)
    }
    #expect(report.failures.map(\.isMinimal) == [false])
    #expect(report.failures.map(\.shrinks) == [5])
    #expect("\(report)".contains("not fully shrunk"))
  }

  @Test func `labels are counted and printed`() {
    let report = examine(options { $0.cases = 400 }) { draw in
      let x = try draw(.evenly(in: 0...3))
      draw.classify(x == 0, "zero")
      draw.label("any")
    }
    #expect(report.failures.isEmpty)
    #expect(report.distribution.contains { $0.hasSuffix("100.0 % any") })
    #expect(report.distribution.contains { $0.hasSuffix("% zero") })
  }

  @Test func `a required share that is missed is a failure`() {
    @Sendable func body(_ draw: inout Draw) throws {
      let x = try draw(.evenly(in: 0...999))
      draw.cover(atLeast: 0.2, "small", when: x < 20)
      draw.cover(atLeast: 0.2, "large", when: x > 20)
    }
    let report = examine(options(), body)
    #expect(report.failures.map(\.failure.kind) == [.coverage])
    #expect(report.failures.map(\.failure.identity) == ["small"])
  }

  @Test func `required shares are exact if all cases ran`() {
    let report = examine(options()) { draw in
      let x = try draw(.evenly(in: 0...9))
      draw.cover(atLeast: 0.1, "one", when: x == 1)
      draw.cover(atLeast: 0.2, "two", when: x == 2)
    }
    #expect(report.isExhaustive)
    #expect(report.failures.map(\.failure.identity) == ["two"])
  }

  @Test(arguments: [(firstHit: 0, isExtended: false), (firstHit: 88, isExtended: true)])
  func `more cases run only while a required share is missed`(
    run: (firstHit: Int, isExtended: Bool)
  ) {
    let count = Atomic(0)
    let report = examine(options()) { draw in
      _ = try draw(.evenly(in: 0...999))
      let number = count.add(1, ordering: .relaxed).oldValue
      draw.cover(atLeast: 0.2, "a hit", when: (run.firstHit..<run.firstHit + 30).contains(number))
    }
    #expect(report.failures.isEmpty)
    #expect((report.cases > 100) == run.isExtended)
  }

  @Test func `each case of a small space runs once`() {
    let seen = Mutex<[String: Int]>([:])
    let report = examine(options()) { draw in
      let list = try draw(.arrays(of: .booleans(), count: 0...3))
      seen.withLock { $0["\(list)", default: 0] += 1 }
    }
    #expect(report.isExhaustive && report.cases == 15 && report.failures.isEmpty)
    #expect(seen.withLock { $0.count } == 15)
  }

  @Test func `withEvery names the failing elements`() throws {
    var sum = 0
    try withEvery("n", in: 1...4) { n in
      try withEvery("m", in: 1...n) { m in sum += m }
    }
    #expect(sum == 20)
    let failure = #expect(throws: PropertyError.self) {
      try withEvery("n", in: 1...4) { n in
        try withEvery("m", in: "ab") { _ in try WitanPropertyKit.expect(n < 3) }
      }
    }
    #expect(failure?.message == "n = 3: m = \"a\": expectation not met")
  }

  @Test func `health problems fail a property unless they are allowed`() {
    func health(
      _ checks: PropertyOptions.HealthCheck..., timeLimit: Duration = .seconds(60),
      body: @escaping @Sendable (inout Draw) throws -> Void
    ) -> [String] {
      let report = examine(
        options {
          $0.allowed = Set(checks)
          $0.choices = 50
          $0.timeLimit = timeLimit
        }, body)
      return report.failures.map(\.failure.identity)
    }
    let discarding: @Sendable (inout Draw) throws -> Void = {
      try assume($0.choice(upTo: 999) == 7)
    }
    #expect(health(body: discarding) == ["discards"])
    #expect(health(.discards, body: discarding) == [])
    // At least one case must run, even if discards are allowed.
    let impossible: @Sendable (inout Draw) throws -> Void = { try assume($0.choice(upTo: 9) > 9) }
    #expect(health(body: impossible) == ["discards"])
    #expect(health(.discards, body: impossible) == [])
    let long: @Sendable (inout Draw) throws -> Void = { for _ in 0..<60 { _ = $0.next() } }
    #expect(health(body: long) == ["size"])
    #expect(health(.size, body: long) == [])
    let slow: @Sendable (inout Draw) throws -> Void = { usleep(UInt32(20_000 + $0.next() % 2)) }
    #expect(health(timeLimit: .milliseconds(100), body: slow) == ["slowness"])
    #expect(health(.slowness, timeLimit: .milliseconds(100), body: slow) == [])
    #expect(health { _ in } == ["degeneracy"])
    let narrow: @Sendable (inout Draw) throws -> Void = { _ = $0.choice(upTo: 999) { _ in 5 } }
    #expect(health(body: narrow) == ["degeneracy"])
    #expect(health(.degeneracy, body: narrow) == [])
  }
}
