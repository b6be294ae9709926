import Synchronization
import Witan

/// A bounded, thread-safe cache of rulings.
///
/// By default only reproducible rulings are cached, so that claims which failed because of the
/// machine are tried again.
package final class RulingCache: Sendable {
  private struct Contents {
    var rulings: [Digest: Ruling] = [:]
    /// Keys in insertion order, as a ring buffer.
    var ring: [Digest] = []
    var next = 0
  }

  private let contents = Mutex(Contents())
  private let limit: Int

  /// Creates a cache for at most `limit` rulings; the oldest are dropped first.
  package init(limit: Int = 65_536) {
    self.limit = max(1, limit)
  }

  /// Returns a ruling for each claim; `judge` is called once with all claims that aren't cached.
  package func rulings(on claims: [Claim], by judge: ([Claim]) -> [Ruling]) -> [Ruling] {
    var rulings = known(claims)
    let open = rulings.indices.filter { rulings[$0] == nil }
    if !open.isEmpty {
      let asked = open.map { claims[$0] }
      let made = judge(asked)
      for (index, ruling) in zip(open, made) { rulings[index] = ruling }
      keep(made, on: asked)
    }
    return rulings.map { $0 ?? Ruling(.rejected(.unavailable("the judge gave no ruling"))) }
  }

  /// The cached rulings; nil for unknown claims.
  package func known(_ claims: [Claim]) -> [Ruling?] {
    let keys = claims.map(\.digest)
    return contents.withLock { contents in keys.map { contents.rulings[$0] } }
  }

  /// Caches all reproducible rulings, or those that another condition selects.
  package func keep(
    _ rulings: [Ruling], on claims: [Claim], where isKept: (Ruling) -> Bool = \.isReproducible
  ) {
    for (ruling, claim) in zip(rulings, claims) where isKept(ruling) {
      let key = claim.digest
      contents.withLock { contents in
        guard contents.rulings.updateValue(ruling, forKey: key) == nil else { return }
        if contents.ring.count < limit {
          contents.ring.append(key)
        } else {
          contents.rulings[contents.ring[contents.next]] = nil
          contents.ring[contents.next] = key
          contents.next = (contents.next + 1) % limit
        }
      }
    }
  }
}
