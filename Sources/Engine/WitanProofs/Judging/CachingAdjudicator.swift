import Witan

/// An adjudicator that caches the rulings of another one.
public struct CachingAdjudicator: Adjudicator {
  private let adjudicator: any Adjudicator
  private let memory: RulingCache

  public init(_ adjudicator: any Adjudicator, limit: Int = 65_536) {
    self.adjudicator = adjudicator
    memory = RulingCache(limit: limit)
  }

  public func rulings(on claims: [Claim]) -> [Ruling] {
    memory.rulings(on: claims) { adjudicator.rulings(on: $0) }
  }
}
