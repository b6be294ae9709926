import Witan

/// The key of a record.
public enum StateKey: Hashable, Sendable {
  case account(PublicKey)
  case validator(ReplicaID)
  /// The name of the validator that uses a key.
  case validatorKey(PublicKey)
  /// The names of validators that hold a stake.
  case roster
  /// The members of the current epoch.
  case epochMembers
  case supply
  case economy
  case claim(Digest)
  /// A punished ``Offence``.
  case offence(Digest)
  case ring(Digest)
  /// A tag that a ring member has used.
  case ringTag(ring: Digest, tag: PublicKey)
  /// A proved claim, by its digest.
  case proof(Digest)
  /// A `Spend` of a proved claim, by its digest.
  case spend(Digest)
  /// A client's deposit, by ``LedgerOperation/commitment(by:)``.
  case deposit(PublicKey, commitment: Digest)
  /// A statement, by `Claim.theorem`.
  case theorem(Digest)
  /// The paid bounty for an ``Offence``.
  case bounty(Digest)
  /// The members before the current ones.
  case formerMembers
  /// The members that the ledger has named last.
  case chosenMembers
  case seating
  /// The verdicts on a proved claim that have no quorum yet.
  case verdicts(Digest)
}

/// Keys are ordered by their encodings.
extension StateKey: OrderedKey {
  public func append(toKey bytes: inout [UInt8]) { encoded.append(toKey: &bytes) }

  public init(key bytes: inout ArraySlice<UInt8>) throws {
    try self.init(decoding: [UInt8](key: &bytes))
  }
}

extension StateKey: CodableAsBytes {
  public var row: Row<Record> { Ledger.Rules.records[self] }

  public func encode(to writer: inout ByteWriter) {
    switch self {
    case .account(let key): writer.write(tag: 1, key)
    case .validator(let id): writer.write(tag: 2, id)
    case .validatorKey(let key): writer.write(tag: 3, key)
    case .roster: writer.write(UInt8(4))
    case .epochMembers: writer.write(UInt8(5))
    case .supply: writer.write(UInt8(6))
    case .economy: writer.write(UInt8(7))
    case .claim(let digest): writer.write(tag: 8, digest)
    case .offence(let digest): writer.write(tag: 9, digest)
    case .ring(let digest): writer.write(tag: 10, digest)
    case .ringTag(let ring, let tag):
      writer.write(UInt8(11))
      writer.write(ring)
      writer.write(tag)
    case .proof(let digest): writer.write(tag: 12, digest)
    case .spend(let digest): writer.write(tag: 13, digest)
    case .deposit(let client, let commitment):
      writer.write(tag: 14, client)
      writer.write(commitment)
    case .theorem(let digest): writer.write(tag: 15, digest)
    case .bounty(let digest): writer.write(tag: 16, digest)
    case .formerMembers: writer.write(UInt8(17))
    case .chosenMembers: writer.write(UInt8(18))
    case .verdicts(let digest): writer.write(tag: 19, digest)
    case .seating: writer.write(UInt8(20))
    }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    switch try reader.readUInt8() {
    case 1: self = .account(try reader.readFixed())
    case 2: self = .validator(try ReplicaID(from: &reader))
    case 3: self = .validatorKey(try reader.readFixed())
    case 4: self = .roster
    case 5: self = .epochMembers
    case 6: self = .supply
    case 7: self = .economy
    case 8: self = .claim(try reader.readFixed())
    case 9: self = .offence(try reader.readFixed())
    case 10: self = .ring(try reader.readFixed())
    case 11:
      let ring: Digest = try reader.readFixed()
      self = .ringTag(ring: ring, tag: try reader.readFixed())
    case 12: self = .proof(try reader.readFixed())
    case 13: self = .spend(try reader.readFixed())
    case 14: self = .deposit(try reader.readFixed(), commitment: try reader.readFixed())
    case 15: self = .theorem(try reader.readFixed())
    case 16: self = .bounty(try reader.readFixed())
    case 17: self = .formerMembers
    case 18: self = .chosenMembers
    case 19: self = .verdicts(try reader.readFixed())
    case 20: self = .seating
    case let tag: throw .unknownTag(tag, of: "state key")
    }
  }
}
