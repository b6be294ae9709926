import Synchronization

/// A bounded, thread-safe cache of successful verifications whose result depends only on the
/// verified bytes. A hit costs one hash instead of elliptic-curve arithmetic.
///
/// Replicas and checkers that share a process verify the same bytes many times. A new entry
/// replaces the older of the two in its slot. Failures aren't cached.
public final class VerificationCache: Sendable {
  /// Digests of verified questions; the first 16 bits select the slot.
  private let known: Mutex<[(newer: Digest, older: Digest)]>
  private let slots: Int

  /// Creates an empty cache with a capacity between 2 and 65,536 entries.
  public init(capacity: Int = 1 << 12) {
    slots = max(2, min(capacity, 1 << 16)) / 2
    known = Mutex(Array(repeating: (.zero, .zero), count: slots))
  }

  /// Whether `question` is cached or `isSo` returns true. Different questions must have different
  /// digests.
  public func holds(_ question: Digest, or isSo: () -> Bool) -> Bool {
    let index = Int(question.withBytes { $0.loadUnaligned(as: UInt16.self) }) % slots
    // Threads that queue for this lock cost more than a rare repeated check.
    let slot = known.withLockIfAvailable { $0[index] }
    if slot?.newer == question || slot?.older == question { return true }
    guard isSo() else { return false }
    known.withLockIfAvailable { $0[index] = (question, $0[index].newer) }
    return true
  }

  /// The same result as ``SignatureScheme/ed25519``.
  func verifies(
    _ signature: Signature, of message: UnsafeRawBufferPointer, by key: PublicKey
  ) -> Bool {
    // Keys and signatures have fixed lengths, so the concatenation is unambiguous.
    var hash = SHA256()
    hash.update(key)
    hash.update(signature)
    hash.update(message)
    return holds(hash.finish()) { Ed25519.verifies(signature, of: message, by: key) }
  }
}

extension SignatureScheme {
  /// Verifies a signature by `key` with `check`, unless it is cached. A hit doesn't read the
  /// message: `digest` and `context` together must determine the key, the signature and the
  /// message.
  package func verifies(
    _ digest: Digest, in context: Digest, with check: (SignatureScheme) -> Bool
  ) -> Bool {
    guard case .remembered(let cache) = self else { return check(self) }
    // Shorter than a key and a signature, so that it equals no other question.
    var hash = SHA256()
    hash.update(context)
    hash.update(digest)
    return cache.holds(hash.finish()) { check(.ed25519) }
  }
}
