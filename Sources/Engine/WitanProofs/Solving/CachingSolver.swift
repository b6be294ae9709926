import Synchronization
import Witan

/// Caches the rulings of another solver, so that replicas in one process needn't each check
/// the same claim. Rulings that might differ on another attempt aren't cached.
package final class CachingSolver: ClaimSolver {
  private let solver: any ClaimSolver
  private let known: Mutex<Rulings>

  package init(_ solver: any ClaimSolver, limit: Int = 65_536) {
    self.solver = solver
    known = Mutex(Rulings(limit: limit))
  }

  package func rulings(on claims: [Claim]) -> [Ruling] {
    claims.map { claim in
      let digest = claim.digest
      if let ruling = known.withLock({ $0[digest] }) { return ruling }
      let ruling = solver.rulings(on: [claim]).first ?? .missing
      if ruling.isReproducible { known.withLock { $0.add(ruling, for: digest) } }
      return ruling
    }
  }
}
