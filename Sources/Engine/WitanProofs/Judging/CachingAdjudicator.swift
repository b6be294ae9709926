import Witan

/// An adjudicator that caches the rulings of another one.
package struct CachingAdjudicator: Adjudicator {
  private let adjudicator: any Adjudicator
  private let memory: RulingCache

  package init(_ adjudicator: any Adjudicator, limit: Int = 65_536) {
    self.adjudicator = adjudicator
    memory = RulingCache(limit: limit)
  }

  package func rulings(on claims: [Claim]) -> [Ruling] {
    memory.rulings(on: claims) { adjudicator.rulings(on: $0) }
  }
}
