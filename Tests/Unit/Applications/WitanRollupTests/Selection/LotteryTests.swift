import Testing
import Witan
import WitanCrypto
import WitanDraw
import WitanPropertyKit
import WitanTestSupport

@testable import WitanRollup

/// The deviation of a chi-square statistic from its mean k − 1, in standard deviations √(2(k − 1)).
private func excess(_ counts: [Int], _ expected: [Double]) -> Double {
  let square = zip(counts, expected).reduce(0) { sum, pair in
    sum + (Double(pair.0) - pair.1) * (Double(pair.0) - pair.1) / pair.1
  }
  let freedom = Double(counts.count - 1)
  return (square - freedom) / (2 * freedom).squareRoot()
}

struct LotteryTests {
  private static let keys = (0..<20).map(TestRollup.key)

  private func winners(_ size: Int, of tickets: [UInt8], seed: UInt64) -> [Int] {
    var lottery = Lottery(seed: SHA256.hash(Epoch(seed).encoded), size: size)
    for (count, key) in zip(tickets, Self.keys) { lottery.add(count, of: key) }
    return lottery.winners.compactMap { Self.keys.firstIndex(of: $0) }
  }

  @Test func `a draw is the start of an order that contains each ticket once`() {
    property(cases: 100) { draw in
      let tickets = (0..<draw.integer(in: 0...12)).map { _ in draw.integer(in: UInt8(0)...4) }
      let (size, seed) = (draw.integer(in: 0...30), draw.next())
      let all = winners(100, of: tickets, seed: seed)
      #expect(tickets.indices.map { holder in UInt8(all.count { $0 == holder }) } == tickets)
      #expect(winners(size, of: tickets, seed: seed) == Array(all.prefix(size)))
    }
  }

  @Test func `D4 all orders are equally likely`() {
    var counts: [[Int]: Int] = [:]
    let each = isSweeping ? 250 : 100
    for seed in 0..<UInt64(24 * each) {
      counts[winners(4, of: [1, 1, 1, 1], seed: seed), default: 0] += 1
    }
    #expect(counts.count == 24)
    #expect(excess(Array(counts.values), Array(repeating: Double(each), count: 24)) < 5)
  }

  @Test func `seats and the first seat are won in proportion to tickets`() {
    var (members, leaders) = ([0, 0, 0, 0], [0, 0, 0, 0])
    for seed in 0..<UInt64(2_000) {
      let drawn = winners(5, of: [1, 3, 10, 6], seed: seed)
      for holder in drawn { members[holder] += 1 }
      leaders[drawn[0]] += 1
    }
    #expect(excess(members, [500, 1_500, 5_000, 3_000]) < 5)
    #expect(excess(leaders, [100, 300, 1_000, 600]) < 5)
  }

  @Test func `a committee can be reproduced from its seed`() throws {
    var rollup = try TestRollup(validators: 20)
    try rollup.reach(4)
    var lottery = Lottery(seed: try need(rollup.contracts.committee(of: 1)).seed, size: 4)
    for key in Self.keys { lottery.add(1, of: key) }
    #expect(try (4..<8).map { try rollup.proposer(of: SlotNumber($0)) } == lottery.winners)
  }
}
