import Synchronization
import Testing
import Witan

@testable import WitanProofs

struct RulingTests {
  /// Counts the claims that it checks.
  private final class CountingSolver: ClaimSolver {
    let asked = Mutex(0)

    func rulings(on claims: [Claim]) -> [Ruling] {
      asked.withLock { $0 += claims.count }
      return claims.map { Ruling($0.title == "large" ? .rejected(.outOfMemory) : .proved) }
    }
  }

  @Test func `a cache keeps reproducible rulings and drops the oldest`()
    throws
  {
    let counter = CountingSolver()
    let cache = CachingSolver(counter, limit: 2)
    let counts = try ["a", "a", "large", "large", "b", "c", "b", "a"].map { title in
      _ = try cache.rulings(on: [Claim(title, script: [])])
      return counter.asked.withLock { $0 }
    }
    #expect(counts == [1, 1, 2, 3, 4, 5, 5, 6])
  }

  @Test func `rulings can be encoded and decoded`() throws {
    let outcomes: [Ruling.Outcome] = [
      .proved, .refuted("x = 1"), .undecided(.overBudget), .undecided(.incomplete),
      .rejected(.script("no")),
      .rejected(.witness("no")), .rejected(.crashed(signal: 11)), .rejected(.outOfMemory),
      .rejected(.timedOut),
      .rejected(.unavailable("no")),
    ]
    for outcome in outcomes {
      let ruling = Ruling(outcome, resources: 99, size: 5)
      #expect(try Ruling(decoding: ruling.encoded) == ruling)
      #expect((ruling.difficulty == 104) == ruling.isProved)
    }
    #expect(throws: FormatError.self) { try Ruling(decoding: [99]) }
    let long = Ruling(.refuted(String(repeating: "é", count: 5_000)))
    #expect(try Ruling(decoding: long.encoded).outcome.word == "refuted")
  }
}
