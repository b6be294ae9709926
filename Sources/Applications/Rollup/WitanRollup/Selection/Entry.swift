import Witan

/// A sequencer's entry for Fernet's lottery of a slot. The contracts let proposers take turns
/// instead.
public struct Entry: Hashable, Sendable, CodableAsBytes {
  public let sequencer: PublicKey
  /// The number of one of the sequencer's tickets.
  public let ticket: UInt8
  /// A verifiable random output of 64 bytes, determined by the key, the ticket and the slot.
  public let score: [UInt8]
  public let proof: VRF.Proof

  /// Creates an entry; nil only if libsodium can't start.
  public init?(
    for slot: SlotNumber, in committee: Committee, by secret: Ed25519.SecretKey, ticket: UInt8 = 0
  ) {
    let input = committee.randomness(of: slot) + [ticket]
    guard let made = VRF.prove(input, by: secret) else { return nil }
    sequencer = secret.publicKey
    self.ticket = ticket
    score = made.output
    proof = made.proof
  }

  /// Whether the score belongs to the sequencer and the slot.
  public func isValid(for slot: SlotNumber, in committee: Committee) -> Bool {
    VRF.verify(proof, of: committee.randomness(of: slot) + [ticket], by: sequencer) == score
  }

  /// Whether this entry ranks before another: lower scores first, then lower keys.
  public func leads(_ other: Entry) -> Bool {
    if score == other.score { return sequencer < other.sequencer }
    return score.lexicographicallyPrecedes(other.score)
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(sequencer)
    writer.write(ticket)
    writer.write(bytes: score)
    writer.write(bytes: proof.bytes)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    sequencer = try reader.readFixed()
    ticket = try reader.readUInt8()
    score = try reader.readBytes("bytes of a score", limit: 64)
    let bytes = try reader.readBytes("bytes of a proof", limit: VRF.Proof.byteCount)
    guard score.count == 64 else { throw .invalid("score") }
    guard let proof = VRF.Proof(bytes: bytes) else { throw .invalid("proof of a score") }
    self.proof = proof
  }
}
