import Witan

/// Anonymous attribution of theorems by ring signatures.
extension Draft {
  /// Registers a ring. Any client may do so; being listed commits a key to nothing.
  mutating func formRing(_ keys: [PublicKey], in context: Context) throws(LedgerError) {
    guard RingSignature.ringSizes.contains(keys.count),
      zip(keys, keys.dropFirst()).allSatisfy({ $0 < $1 })
    else { throw .badRing }
    try charge(records: keys.count, in: context)
    try set(.ring(LedgerOperation.ringDigest(keys)), .ring(keys))
  }

  /// Attributes the client's theorem to an anonymous member of a ring, whose tag can't be used
  /// again in that ring.
  mutating func attribute(
    _ digest: Digest, to ring: Digest, _ signature: RingSignature, in context: Context
  ) throws(LedgerError) {
    let network = try context.requireNetwork()
    guard case .ring(let keys)? = try record(.ring(ring)) else { throw .unknownRing }
    guard var theorem = try record(.theorem(digest)).theorem else { throw .unproved }
    guard theorem.author == context.client else { throw .notAuthor }
    guard theorem.ghost == nil else { throw .attributed }
    let spent = StateKey.ringTag(ring: ring, tag: signature.tag)
    guard try record(spent) == nil else { throw .acted }
    let message = LedgerOperation.attribution(
      theorem: digest, ring: ring, chain: network.genesis.digest)
    guard signature.verifies(message, in: keys, scope: ring) else { throw .badSignature }
    theorem.ghost = .init(ring: ring, tag: signature.tag)
    try set(.theorem(digest), .theorem(theorem))
    try set(spent, .mark(context.height))
  }
}

extension Ledger {
  /// The maximum number of ring signatures and counterexamples in a block. Verifying one may take
  /// as long as hundreds of signatures.
  static let verificationLimit = 16
}
