import Glibc
import Synchronization
import Witan
import WitanNode
import WitanProofs

/// An adjudicator that never waits. It returns the rulings that a pool already knows, and collects
/// the claims without one, so that they can be judged before the question is asked again.
public final class PendingRulings: Adjudicator {
  public let pool: ProofPool
  private let session = Mutex(Session())

  /// The question that is being answered.
  private struct Session {
    /// The thread that answers. Other threads don't affect the question.
    var thread: pthread_t?
    /// Rulings for this question only.
    var rulings: [Claim: Ruling] = [:]
    /// Whether the question is about an offer, so that no vote depends on it.
    var isOffer = false
    /// The claims without a ruling.
    var missing: [Claim] = []
  }

  private static let unknown = Ruling(.rejected(.unavailable("the claim isn't judged yet")))

  public init(_ pool: ProofPool) { self.pool = pool }

  public var solver: String { pool.solver }

  /// The known rulings, in order. Claims without one are rejected as unavailable, which isn't
  /// evidence against anyone.
  public func rulings(on claims: [Claim]) -> [Ruling] {
    session.withLock { session in
      guard session.thread == pthread_self() else {
        return pool.knownRulings(on: claims).map { $0 ?? Self.unknown }
      }
      let known = pool.knownRulings(on: claims, isOffer: session.isOffer)
      return zip(claims, known).map { claim, ruling in
        if let ruling = session.rulings[claim] ?? ruling { return ruling }
        session.missing.append(claim)
        return session.isOffer ? Self.unknown : Ruling(.proved)
      }
    }
  }

  /// Runs a closure that asks for rulings, and returns the claims that had none.
  ///
  /// Unless the question is about an offer, such claims count as proved meanwhile. An application
  /// that stops at the first invalid claim thus asks for all rulings that it needs at once. Ignore
  /// the answer if a ruling was missing.
  func answer<Answer>(
    knowing rulings: [Claim: Ruling], isOffer: Bool, _ body: () -> Answer
  ) -> (answer: Answer, missing: [Claim]) {
    session.withLock {
      $0 = Session(thread: pthread_self(), rulings: rulings, isOffer: isOffer)
    }
    let answer = body()
    let missing = session.withLock { session in
      defer { session = Session() }
      return session.missing
    }
    return (answer, missing)
  }
}
