import Testing
import WitanDraw

@testable import WitanFuzzTargets

/// Searches that continue from rare states get further.
struct FrontierTests {
  /// A combination lock with nine digits. A wrong digit resets it.
  private struct Lock: DrawnCase {
    let steps: [UInt64]

    init?(drawing draw: inout Draw) {
      var steps: [UInt64] = []
      while steps.count < 64, draw.chance(0.9) {
        steps.append(draw.span("step") { $0.choice(upTo: 9) })
      }
      self.steps = steps
    }

    var description: String { "\(steps)" }

    func check(_ trace: inout StateTrace) throws(FindingError) {
      var right: UInt64 = 0
      for (index, step) in steps.enumerated() {
        right = step == (right * 7 + 3) % 10 ? right + 1 : 0
        trace.record(right, after: index + 1)
        try expect(right < 9, "open", "after \(index + 1) steps")
      }
    }
  }

  private static let target = FuzzTarget("Lock", "A lock.", drawing: Lock.self)

  private func lock(_ bytes: [UInt8]) -> Lock? {
    var draw = Draw(bytes: bytes)
    return Lock(drawing: &draw)
  }

  /// The number of inputs until the lock opens; nil if it doesn't.
  private func inputs(continuing: Bool, seed: UInt64) throws -> Int? {
    let mutator = try #require(Self.target.mutator)
    var random = Draw(seed: seed)
    var frontier = Frontier()
    var corpus: [[UInt8]] = [[]]
    var known: Set<UInt64> = []
    for count in 1...4_000 {
      var child = mutator.mutated(random.pick(corpus) ?? [], seed: random.next(), limit: 256)
      if continuing, let way = frontier.pick(&random) {
        child = mutator.continued(way.bytes, after: way.steps, seed: random.next(), limit: 256)
      }
      var trace = StateTrace()
      if case .found = Self.target.run(child, noting: &trace) { return count }
      frontier.add(trace, of: child)
      if trace.visits.contains(where: { known.insert($0.state).inserted }) { corpus.append(child) }
    }
    return nil
  }

  @Test("Continuing from rare states opens a lock with nine digits")
  func opening() throws {
    let opened = try (UInt64(1)...10).compactMap { try inputs(continuing: true, seed: $0) }
    #expect(opened.count == 10)
    #expect(opened.reduce(0, +) < 10 * 1_000)
  }

  @Test("A continued input keeps the first steps and varies the rest")
  func continuing() throws {
    let mutator = try #require(Self.target.mutator)
    var random = Draw(seed: 5)
    let candidates = (0..<50).map { _ in
      (0..<200).map { _ in random.integer(in: UInt8.min...UInt8.max) }
    }
    let bytes = try #require(candidates.first { (lock($0)?.steps.count ?? 0) > 3 })
    let steps = try #require(lock(bytes)).steps
    for taken in 0...3 {
      let others = try (UInt64(0)..<20).map { seed in
        try #require(lock(mutator.continued(bytes, after: taken, seed: seed, limit: 256))).steps
      }
      #expect(others.allSatisfy { $0.starts(with: steps.prefix(taken)) })
      #expect(Set(others).count > 10)
    }
  }

  @Test("The shortest path to each state is kept, up to the limit")
  func remembering() {
    var frontier = Frontier(limit: 2)
    for (state, steps, byte) in [(7, 9, 1), (7, 4, 2), (7, 6, 3), (8, 1, 4), (9, 1, 5)] {
      var trace = StateTrace()
      trace.record(UInt64(state), after: steps)
      trace.record(1_000)
      frontier.add(trace, of: [UInt8(byte)])
    }
    var random = Draw(seed: 1)
    let ways = (0..<50).compactMap { _ in frontier.pick(&random) }
    #expect(ways.count == 50)
    #expect(Set(ways.map(\.bytes)) == [[2], [4]])
    #expect(Set(ways.map(\.steps)) == [4, 1])
  }
}
