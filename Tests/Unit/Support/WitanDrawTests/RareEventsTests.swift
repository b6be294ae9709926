import Testing

@testable import WitanDraw

struct RareEventsTests {
  @Test(arguments: [0.001, 0.05, 0.3, 0.9])
  func `rare events match their probability`(_ probability: Double) {
    var rare = RareEvents(probability: probability, draw: Draw(seed: 3))
    let count = 100_000
    let hits = (0..<count).count { _ in rare.happens() }
    let expected = Double(count) * probability
    let deviation = (expected * (1 - probability)).squareRoot()
    #expect(abs(Double(hits) - expected) < 5 * deviation)
  }

  @Test(arguments: [0, 0x1p-30, 1e-10, 1e-17, 1e-300, .leastNonzeroMagnitude, 1])
  func `probabilities near 0 mean never, and 1 always`(_ probability: Double) {
    var rare = RareEvents(probability: probability, draw: Draw(seed: 1))
    let hits = (0..<1_000).count { _ in rare.happens() }
    #expect(hits == (probability == 1 ? 1_000 : 0))
  }

  @Test func `spare skips trials only if no event happens in them`() {
    for seed in UInt64(0)..<50 {
      var (one, many) = (
        RareEvents(probability: 0.1, draw: Draw(seed: seed)),
        RareEvents(probability: 0.1, draw: Draw(seed: seed))
      )
      var draw = Draw(seed: seed)
      for _ in 0..<100 {
        let count = draw.integer(in: 0...12)
        let row = (0..<count).map { _ in one.happens() }
        if many.spare(count) {
          #expect(!row.contains(true))
        } else {
          // `spare` has skipped nothing.
          #expect((0..<count).map { _ in many.happens() } == row && row.contains(true))
        }
      }
    }
  }

  @Test func `events are independent`() {
    var rare = RareEvents(probability: 0.2, draw: Draw(seed: 9))
    let row = (0..<200_000).map { _ in rare.happens() }
    let after = zip(row, row.dropFirst()).filter(\.0)
    let share = Double(after.count(where: \.1)) / Double(after.count)
    #expect(abs(share - 0.2) < 0.01)
  }
}
