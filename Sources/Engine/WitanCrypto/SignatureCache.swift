import Synchronization

/// A thread-safe cache of verified signatures, for certificates that share most of their
/// signatures.
///
/// Only byte-identical signatures are skipped. That a quorum is known to have signed a statement
/// doesn't make another set of signatures over it valid.
package final class SignatureCache<Statement: Hashable & Sendable>: Sendable {
  /// For each statement, the signatures that were verified, indexed by the signer's number.
  private let known = Mutex<[Statement: [Signature?]]>([:])
  private let limit: Int

  /// Creates a cache for at most `limit` statements.
  package init(limit: Int) { self.limit = limit }

  /// Returns the first signer whose signature `check` rejects, or nil if all are valid. Signers are
  /// numbered below `count`.
  package func firstInvalidSignature(
    in signatures: some Sequence<(signer: Int, signature: Signature)>, over statement: Statement,
    among count: Int, check: (Int, Signature) -> Bool
  ) -> Int? {
    // Take the statement's entry out of the cache while updating it, so that the array isn't
    // copied. A concurrent call for the same statement finds no entry, and verifies all its
    // signatures itself.
    var verified = known.withLock { $0.removeValue(forKey: statement) } ?? []
    if verified.count != count { verified = Array(repeating: nil, count: count) }
    var faulty: Int?
    for (signer, signature) in signatures where verified[signer] != signature {
      guard check(signer, signature) else {
        faulty = signer
        break
      }
      verified[signer] = signature
    }
    known.withLock { known in
      if known.count >= limit { known.removeAll() }
      known[statement] = verified
    }
    return faulty
  }
}
