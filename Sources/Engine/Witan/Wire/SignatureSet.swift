/// The signatures of several members for the same statement.
public struct SignatureSet: Equatable, Sendable, Canonical {
  public let seats: SeatSet
  /// The signatures, in ascending order of their signers' seats.
  public let signatures: [Signature]

  public init(seats: SeatSet, signatures: [Signature]) {
    self.seats = seats
    self.signatures = signatures
  }

  static let minimumSize = 2

  public func encode(to writer: inout ByteWriter) {
    let words = seats.words
    writer.write(UInt16(words.count))
    for word in words { writer.write(word) }
    for signature in signatures { writer.write(signature) }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    let wordCount = Int(try reader.readUInt16())
    let limit = Membership.memberLimit / 64
    guard wordCount <= limit else {
      throw .tooLong("words of a set of seats", count: wordCount, limit: limit)
    }
    var words: [UInt64] = []
    for _ in 0..<wordCount { words.append(try reader.readUInt64()) }
    guard words.last != 0 else { throw .notCanonical("set of seats") }
    seats = SeatSet(words: words)
    let count = seats.count
    guard count <= reader.remaining / Signature.byteCount else { throw .truncated }
    var signatures: [Signature] = []
    signatures.reserveCapacity(count)
    for _ in 0..<count { signatures.append(try reader.readFixed()) }
    self.signatures = signatures
  }

  /// The reason why these aren't the signatures of a quorum for `statement`, or nil if they are.
  ///
  /// The voting power of `other` counts towards the quorum without a signature here: it is the
  /// leader, whose pre-prepare the caller has checked. `votes` is a cache of signatures that
  /// needn't be verified again.
  func validationError(
    of statement: Statement, by members: Membership, chain: Digest, scheme: SignatureScheme,
    counting other: Seat? = nil, remembering votes: SignatureCache<Statement>? = nil
  ) -> CertificateError? {
    guard signatures.count == seats.count else { return .wrongSignatureCount }
    if let last = seats.last, last.index >= members.count { return .unknownSeat(last) }
    var power: VotingPower = 0
    if let other {
      if seats.contains(other) { return .leaderCountedTwice }
      power += members[other].power
    }
    power += members.power(of: seats)
    guard members.quorum.isReached(by: power) else {
      return .noQuorum(power, needed: members.quorum.threshold)
    }
    return firstInvalidSignature(in: statement, by: members, chain: chain, scheme: scheme, votes)
      .map {
        .badSignature(members[$0].id)
      }
  }

  /// The seat of the first signer whose signature of `statement` isn't valid, or nil if all are
  /// valid.
  func firstInvalidSignature(
    in statement: Statement, by members: Membership, chain: Digest, scheme: SignatureScheme,
    _ votes: SignatureCache<Statement>?
  ) -> Seat? {
    statement.withSignedBytes(chain: chain) { bytes in
      let isSigned = { (seat: Int, signature: Signature) in
        scheme.verifies(signature, of: bytes, by: members.members[seat].key)
      }
      let signed = zip(seats, signatures).lazy.map { (signer: $0.0.index, signature: $0.1) }
      let faulty =
        votes.map {
          $0.firstInvalidSignature(
            in: signed, over: statement, among: members.count, check: isSigned)
        } ?? signed.first { !isSigned($0.signer, $0.signature) }?.signer
      return faulty.map(Seat.init)
    }
  }
}

/// The reason why a certificate isn't valid.
@_documentation(visibility: internal)
public enum CertificateError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The numbers of signatures and seats differ.
  case wrongSignatureCount
  case unknownSeat(Seat)
  /// There is a prepare by the leader, whose proposal already counts as one.
  case leaderCountedTwice
  /// The signers have too little voting power.
  case noQuorum(VotingPower, needed: VotingPower)
  case badSignature(ReplicaID)
  case unknownEpoch(Epoch)
  /// The sequence is outside the range of blocks that the members of this epoch may certify.
  case outsideTerm(Epoch, SequenceNumber)
  /// The epoch is known to have ended at this sequence, and the checkpoint contradicts that end.
  case otherEnd(Epoch, SequenceNumber)
  /// The parts of the certificate contradict each other.
  case mismatch(StaticName)

  public var description: String {
    switch self {
    case .wrongSignatureCount: "the numbers of signatures and seats differ"
    case .unknownSeat(let seat): "the epoch has no \(seat)"
    case .leaderCountedTwice: "the leader's proposal already counts as its prepare"
    case .noQuorum(let power, let needed): "signed by \(power) of the \(needed) that are needed"
    case .badSignature(let id): "the signature of \(id) isn't valid"
    case .unknownEpoch(let epoch): "the members of epoch \(epoch) aren't known"
    case .outsideTerm(let epoch, let sequence):
      "sequence \(sequence) is outside the term of epoch \(epoch), whose members signed"
    case .otherEnd(let epoch, let sequence):
      "epoch \(epoch) ended at sequence \(sequence) in another state"
    case .mismatch(let name): "\(name) doesn't match the rest"
    }
  }
}

extension SignatureSet {
  func signature(of seat: Seat) -> Signature? {
    zip(seats, signatures).first { $0.0 == seat }?.1
  }
}
