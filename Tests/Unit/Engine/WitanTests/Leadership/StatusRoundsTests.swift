import Testing

@testable import Witan

struct StatusRoundsTests {
  /// The rule for silent leaders and the report of a node's health rely on this interval.
  @Test func `each member gets a status in each pass, and is sometimes the first to get it`() {
    for members in 1...100 {
      var rounds = StatusRounds()
      let pass = StatusRounds.statusesPerPass(among: members)
      var latest = Array(repeating: 0, count: members)
      var firsts: Set<Int> = []
      var longestGap = 0
      for status in 1...(members + 2) * pass {
        let seats = rounds.nextSeats(among: members)
        firsts.insert(seats.lowerBound)
        longestGap = max(longestGap, status - (latest.min() ?? 0))
        for seat in seats { latest[seat % members] = status }
      }
      #expect(longestGap <= pass && pass <= members / 16 + 1, "\(members) members")
      #expect(firsts.count == members)
    }
  }
}
