import Testing
import WitanCrypto

@testable import Witan

/// The quorum rule, checked with all subsets of members.
struct QuorumTests {
  /// All weights from 1 to 3 of up to seven members, in one order: the rule depends on the sum.
  private static let weightings: [[UInt64]] = (1...7).flatMap { count in
    var vectors: [[UInt64]] = [[]]
    for _ in 0..<count {
      vectors = vectors.flatMap { vector in ((vector.last ?? 1)...3).map { vector + [$0] } }
    }
    return vectors
  }

  /// The weight of each subset, by its bits.
  private static func subsetWeights(_ weights: [UInt64]) -> [UInt64] {
    (0..<1 << weights.count).map { subset in
      weights.indices.reduce(0) { $0 + (subset >> $1 & 1 == 1 ? weights[$1] : 0) }
    }
  }

  private static func membership(_ weights: [UInt64]) throws -> Membership {
    try Network(powers: weights).members
  }

  @Test("TOCS §4.1: two quorums share more than the fault bound, and the correct members form one")
  func intersection() throws {
    #expect(Self.weightings.count == 119)
    for weights in Self.weightings {
      let quorum = try Self.membership(weights).quorum
      let weighs = Self.subsetWeights(weights)
      let quorums = weighs.indices.filter { quorum.isReached(by: VotingPower(weighs[$0])) }
      #expect(!quorums.isEmpty)
      for (index, first) in quorums.enumerated() {
        for second in quorums[index...] where weighs[first & second] <= quorum.faultBound.rawValue {
          Issue.record("\(weights): \(first) and \(second) share too little")
        }
      }
      let all = weighs.count - 1
      #expect(3 * quorum.faultBound.rawValue < weighs[all])
      for faulty in weighs.indices where weighs[faulty] <= quorum.faultBound.rawValue {
        let correct = VotingPower(weighs[all & ~faulty])
        if !quorum.isReached(by: correct) { Issue.record("\(weights): \(faulty) stop the rest") }
        if !quorum.includesCorrect(correct) || quorum.includesCorrect(VotingPower(weighs[faulty])) {
          Issue.record("\(weights): \(faulty) pass for correct")
        }
      }
    }
  }

  @Test("TOCS §3: 3f + 1 members tolerate f faults, and no rule tolerates more")
  func heads() {
    for count in 1...16 {
      let quorum = Quorum(total: VotingPower(UInt64(count)))
      let size = Int(quorum.threshold.rawValue)
      for faulty in 0...count {
        let isSafe = 2 * size - count > faulty
        let isLive = count - faulty >= size
        #expect((isSafe && isLive) == (faulty <= quorum.faultBound.rawValue), "\(count), \(faulty)")
        let anyRule = (1...count).contains { 2 * $0 - count > faulty && count - faulty >= $0 }
        #expect(anyRule == (3 * faulty < count), "\(count), \(faulty)")
      }
    }
  }

  @Test("A network that survives some members that stop also survives as many that lie")
  func margin() {
    for count in 1...200 {
      let size = Int(Quorum(total: VotingPower(UInt64(count))).threshold.rawValue)
      #expect(2 * size - count > count - size, "\(count)")
    }
  }

  @Test("The largest weights don't overflow, and an empty set isn't a quorum")
  func extremes() {
    let most = UInt64.max
    for total in [most, most - 1, most - 2, most / 2, most / 2 + 1, 1 << 62, 3, 2, 1] {
      let quorum = Quorum(total: VotingPower(total))
      let bound = UInt128(quorum.faultBound.rawValue)
      let threshold = UInt128(quorum.threshold.rawValue)
      #expect(bound == (UInt128(total) - 1) / 3)
      #expect(threshold == 2 * UInt128(total) / 3 + 1)
      #expect(2 * threshold > UInt128(total) + bound && threshold <= UInt128(total) - bound)
    }

    #expect(!Quorum(total: 0).isReached(by: 0))
    #expect(Quorum(total: 0).faultBound == 0)
    #expect(!Quorum(total: 1).isReached(by: 0) && Quorum(total: 1).isReached(by: 1))
  }
}
