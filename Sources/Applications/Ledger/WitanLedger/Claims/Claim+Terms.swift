import Witan
import WitanProofs

/// An item that can be spent once, with its owner.
public struct Spend: Hashable, Comparable, Sendable, Canonical {
  /// The key that owns the item. It must belong to the author of the claim that spends the item, or
  /// to one of the parties that also sign that claim.
  public let owner: PublicKey
  /// The item's identity, chosen by its owner.
  public let thing: Digest

  public init(owner: PublicKey, thing: Digest) {
    self.owner = owner
    self.thing = thing
  }

  public static func < (a: Spend, b: Spend) -> Bool {
    a.owner == b.owner ? a.thing < b.thing : a.owner < b.owner
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(owner)
    writer.write(thing)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    owner = try reader.readFixed()
    thing = try reader.readFixed()
  }
}

/// The ledger attaches two lists to a claim: the parties that must sign it, and the items that it
/// spends. A claim with neither has an empty attachment.
extension Claim {
  public static let partyLimit = 64
  public static let spendLimit = 256

  /// Throws if a limit is exceeded, or if a party or a spend is repeated.
  public init(
    _ title: String, script: [UInt8], expectation: Expectation = .unsatisfiable,
    budget: UInt32 = Claim.defaultBudget, parties: [PublicKey] = [], spends: [Spend]
  ) throws(FormatError) {
    let terms = Terms(parties: parties.sorted(), spends: spends.sorted())
    try self.init(
      title, script: script, expectation: expectation, budget: budget, attachment: terms.attachment)
    _ = try self.terms
  }

  /// The keys that must sign in addition to the author, in ascending order.
  public var parties: [PublicKey] { (try? terms.parties) ?? [] }

  /// The items that the claim spends, in ascending order. Two claims in one block can't spend the
  /// same item.
  public var spends: [Spend] { (try? terms.spends) ?? [] }

  /// Throws unless the attachment is the one encoding of valid lists. `SignedClaim` checks this when
  /// it is decoded, so the ledger never executes a claim with any other attachment.
  var terms: Terms {
    get throws(FormatError) { attachment.isEmpty ? Terms() : try Terms(decoding: attachment) }
  }

  struct Terms: Canonical {
    var parties: [PublicKey] = []
    var spends: [Spend] = []

    var attachment: [UInt8] { parties.isEmpty && spends.isEmpty ? [] : encoded }

    func encode(to writer: inout ByteWriter) {
      writer.write(parties)
      writer.write(spends)
    }
  }
}

extension Claim.Terms {
  init(from reader: inout ByteReader) throws(FormatError) {
    parties = try reader.readFixedArray("parties", limit: Claim.partyLimit)
    spends = try reader.readArray("spends", limit: Claim.spendLimit, minimumSize: 64)
    guard parties.isStrictlyAscending else { throw .notCanonical("list of parties") }
    guard spends.isStrictlyAscending else { throw .notCanonical("list of spends") }
    guard !parties.isEmpty || !spends.isEmpty else { throw .notCanonical("attachment") }
  }
}

extension Array where Element: Comparable {
  fileprivate var isStrictlyAscending: Bool { zip(self, dropFirst()).allSatisfy { $0 < $1 } }
}
