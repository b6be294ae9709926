import Witan

/// A linkable ring signature: it proves that one of several Ed25519 keys signed, without revealing
/// which (Liu, Wei and Wong, ACISP '04).
///
/// The tag is derived from the signer's secret and a scope. Two signatures of one key in one scope
/// have the same tag, so no member can act twice. Tags of different scopes or keys can't be linked
/// without the secrets, as long as the decisional Diffie-Hellman problem is hard in this group.
///
/// Only the signer's identity is hidden. The members, the scope and the message are visible, and so
/// is everything outside the signature, such as who sends it and when.
public struct RingSignature: Hashable, Sendable {
  /// The value that links signatures: it is identical for all signatures by one key in one scope.
  public let tag: PublicKey
  /// The challenge for the ring's first member. Verification derives each member's challenge from
  /// the previous one, and must arrive at this value again after the last member.
  public let challenge: Scalar
  /// One response per member.
  public let responses: [Scalar]

  /// Creates a signature without verifying it.
  public init(tag: PublicKey, challenge: Scalar, responses: [Scalar]) {
    self.tag = tag
    self.challenge = challenge
    self.responses = responses
  }

  /// The number of members a ring may have; fewer than three provide almost no anonymity.
  public static let ringSizes = 3...100

  /// Signs as a member of the ring; nil if the key isn't a member or the ring is invalid.
  ///
  /// Signing is deterministic: nonces are derived from the secret and the signed data.
  public init?(
    _ message: [UInt8], by secret: Ed25519.SecretKey, in ring: [PublicKey], scope: Digest
  ) {
    guard let position = ring.firstIndex(of: secret.publicKey),
      let context = RingContext(message, ring, scope)
    else { return nil }
    let scalar = secret.scalar
    guard let tag = context.base.times(scalar) else { return nil }
    let transcript = context.transcript(tag: tag)
    func hidden(_ index: Int) -> Scalar {
      .hash([Array("witan/1N".utf8), scalar.bytes, transcript, [UInt8(index)]])
    }
    var responses = ring.indices.map(hidden)
    let nonce = hidden(ring.count)
    guard let left = PublicKey.base(nonce), let right = context.base.times(nonce) else {
      return nil
    }
    var challenge = context.challenge(transcript, left, right)
    var first = challenge
    for step in 1...ring.count {
      let index = (position + step) % ring.count
      if index == 0 { first = challenge }
      guard index != position else { break }
      guard let next = context.next(transcript, challenge, responses[index], index, tag) else {
        return nil
      }
      challenge = next
    }
    responses[position] = nonce - challenge * scalar
    self.init(tag: tag, challenge: first, responses: responses)
  }

  /// Whether a member of the ring signed this message in this scope.
  public func verifies(_ message: [UInt8], in ring: [PublicKey], scope: Digest) -> Bool {
    guard responses.count == ring.count, challenge.isReduced, responses.allSatisfy(\.isReduced),
      tag.isGroupElement, let context = RingContext(message, ring, scope)
    else { return false }
    let transcript = context.transcript(tag: tag)
    var current = challenge
    for index in ring.indices {
      guard let next = context.next(transcript, current, responses[index], index, tag) else {
        return false
      }
      current = next
    }
    return current == challenge
  }
}

/// The values that signing and verification need for every member of a ring.
private struct RingContext {
  let ring: [PublicKey]
  /// The scope's base point, of which tags are multiples. Its discrete logarithm is unknown.
  let base: PublicKey
  private let bound: [UInt8]

  init?(_ message: [UInt8], _ ring: [PublicKey], _ scope: Digest) {
    guard Ed25519.hasGroup, RingSignature.ringSizes.contains(ring.count),
      Set(ring).count == ring.count,
      ring.allSatisfy(\.isGroupElement), let base = PublicKey(hashedFrom: scope)
    else { return nil }
    self.ring = ring
    self.base = base
    var hash = SHA256()
    // Hash the ring's size first, so that the boundary between the keys and the scope is
    // unambiguous. Otherwise a scope could be read as one more key, and two different inputs could
    // have the same hash. Their signatures would then share a nonce, which reveals the secret key.
    withUnsafeBytes(of: UInt32(ring.count).littleEndian) { hash.update($0) }
    for key in ring { hash.update(key) }
    hash.update(scope)
    message.withUnsafeBytes { hash.update($0) }
    bound = hash.finish().bytes
  }

  func transcript(tag: PublicKey) -> [UInt8] { bound + tag.bytes }

  func challenge(_ transcript: [UInt8], _ left: PublicKey, _ right: PublicKey) -> Scalar {
    .hash([Array("witan/1g".utf8), transcript, left.bytes, right.bytes])
  }

  /// Computes the challenge for the member after `index`, by hashing s·B + c·P and s·H + c·T. Here
  /// s is the response, c the challenge, B the group's generator, P the member's key, H the scope's
  /// base point and T the tag.
  func next(
    _ transcript: [UInt8], _ challenge: Scalar, _ response: Scalar, _ index: Int, _ tag: PublicKey
  ) -> Scalar? {
    guard let left = PublicKey.sum(PublicKey.base(response), ring[index].times(challenge)),
      let right = PublicKey.sum(base.times(response), tag.times(challenge))
    else { return nil }
    return self.challenge(transcript, left, right)
  }
}

extension RingSignature: CodableAsBytes {
  public func encode(to writer: inout ByteWriter) {
    writer.write(tag)
    writer.write(challenge)
    writer.write(responses)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    try self.init(
      tag: reader.read(), challenge: reader.read(),
      responses: reader.readArray(
        "answers of a ring", limit: Self.ringSizes.upperBound, minimumSize: 32))
  }
}
