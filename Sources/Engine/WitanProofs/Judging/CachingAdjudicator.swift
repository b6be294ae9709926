import Synchronization
import Witan

/// Remembers the reproducible rulings of another adjudicator, for replicas that share a process.
package final class CachingAdjudicator: Adjudicator {
  private let adjudicator: any Adjudicator
  private let known: Mutex<Rulings>

  package init(_ adjudicator: any Adjudicator, limit: Int = 65_536) {
    self.adjudicator = adjudicator
    known = Mutex(Rulings(limit: limit))
  }

  package func rulings(on claims: [Claim]) -> [Ruling] {
    claims.map { claim in
      let digest = claim.digest
      if let ruling = known.withLock({ $0[digest] }) { return ruling }
      let ruling = adjudicator.rulings(on: [claim]).first ?? .missing
      if ruling.isReproducible { known.withLock { $0.add(ruling, for: digest) } }
      return ruling
    }
  }
}
