import Witan
import WitanProofs

/// A record of the state. Large payloads are indirect to keep accounts, the most common records,
/// compact.
public enum Record: Equatable, Sendable {
  case account(Account)
  indirect case validator(Validator)
  /// The name of the validator that uses a key.
  case name(ReplicaID)
  /// The names of validators that hold a stake, in order.
  case roster([ReplicaID])
  indirect case epochMembers(EpochMembers)
  indirect case supply(Supply)
  indirect case economy(Economy)
  /// The settled outcome of a claim.
  indirect case claim(SettledClaim)
  /// The block in which something was recorded, such as a spend.
  case mark(SequenceNumber)
  /// The keys of a ring.
  case ring([PublicKey])
  case deposit(Deposit)
  indirect case proof(ProvedClaim)
  indirect case theorem(Theorem)
  case verdicts(VerdictCertificate)
  indirect case seating(Seating)

  static let rosterLimit = 4_096

  /// The value held by the record. Issued tokens count as negative, so that the sum over the state
  /// is zero.
  var holdings: Int128 {
    switch self {
    case .account(let account): Int128(account.balance.units)
    case .validator(let validator):
      validator.leaving.reduce(Int128(validator.stake.units)) { $0 + Int128($1.amount.units) }
    case .supply(let supply):
      Int128(supply.burnt.units) + Int128(supply.pool.units) + Int128(supply.held.units)
        - Int128(supply.issued.units)
    case .name, .roster, .epochMembers, .economy, .claim, .mark, .ring, .deposit, .proof, .theorem,
      .verdicts, .seating:
      0
    }
  }
}

extension Record: CodableAsBytes {
  /// The record in an entry of the state; nil for the entries of other tables.
  public init?(key: [UInt8], value: [UInt8]) throws {
    guard key.count > 1, key[0] < Access.private.rawValue else { return nil }
    self = try CBOR.decode(from: value)
  }

  public func encode(to writer: inout ByteWriter) {
    switch self {
    case .account(let account): writer.write(tag: 1, account)
    case .validator(let validator): writer.write(tag: 2, validator)
    case .name(let id): writer.write(tag: 3, id)
    case .roster(let ids):
      writer.write(UInt8(4))
      writer.write(ids)
    case .epochMembers(let epochMembers): writer.write(tag: 5, epochMembers)
    case .supply(let supply): writer.write(tag: 6, supply)
    case .economy(let economy): writer.write(tag: 7, economy)
    case .claim(let claim): writer.write(tag: 8, claim)
    case .mark(let height): writer.write(tag: 9, height)
    case .ring(let keys):
      writer.write(UInt8(10))
      writer.write(keys)
    case .deposit(let deposit): writer.write(tag: 11, deposit)
    case .proof(let claim): writer.write(tag: 12, claim)
    case .theorem(let theorem): writer.write(tag: 13, theorem)
    case .verdicts(let verdicts): writer.write(tag: 14, verdicts)
    case .seating(let seating): writer.write(tag: 15, seating)
    }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    switch try reader.readUInt8() {
    case 1: self = .account(try Account(from: &reader))
    case 2: self = .validator(try Validator(from: &reader))
    case 3: self = .name(try ReplicaID(from: &reader))
    case 4:
      self = .roster(try reader.readArray("names", limit: Self.rosterLimit, minimumSize: 4))
    case 5: self = .epochMembers(try EpochMembers(from: &reader))
    case 6: self = .supply(try Supply(from: &reader))
    case 7: self = .economy(try Economy(from: &reader))
    case 8: self = .claim(try SettledClaim(from: &reader))
    case 9: self = .mark(try SequenceNumber(from: &reader))
    case 10:
      self = .ring(
        try reader.readFixedArray("keys of a ring", limit: RingSignature.ringSizes.upperBound))
    case 11: self = .deposit(try Deposit(from: &reader))
    case 12: self = .proof(try ProvedClaim(from: &reader))
    case 13: self = .theorem(try Theorem(from: &reader))
    case 14: self = .verdicts(try VerdictCertificate(from: &reader))
    case 15: self = .seating(try Seating(from: &reader))
    case let tag: throw .unknownTag(tag, of: "record")
    }
  }
}

extension Record? {
  /// The account; empty if there is none.
  public var account: Account {
    if case .account(let account) = self { account } else { Account() }
  }
  public var validator: Validator? {
    if case .validator(let validator) = self { validator } else { nil }
  }
  public var roster: [ReplicaID] { if case .roster(let ids) = self { ids } else { [] } }
  public var epochMembers: EpochMembers? {
    if case .epochMembers(let epochMembers) = self { epochMembers } else { nil }
  }
  public var seating: Seating {
    if case .seating(let seating) = self { seating } else { Seating() }
  }
  public var deposit: Deposit? { if case .deposit(let deposit) = self { deposit } else { nil } }
  public var theorem: Theorem? { if case .theorem(let theorem) = self { theorem } else { nil } }
  var verdicts: [SignedOutcome] { if case .verdicts(let all) = self { all.verdicts } else { [] } }
  public var supply: Supply { if case .supply(let supply) = self { supply } else { Supply() } }
}
