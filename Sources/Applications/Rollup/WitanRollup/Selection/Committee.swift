import Witan

/// The validators that propose and attest in an epoch, in random order.
public struct Committee: Hashable, Sendable, CodableAsBytes {
  public let epoch: Epoch
  /// The randomness from which the committee was drawn.
  public let seed: Digest
  /// The holder of each seat. A validator with several tickets can have several seats.
  public let members: [PublicKey]

  /// The maximum size, limited by the size of a record.
  public static let limit = 1_000

  public init(epoch: Epoch, seed: Digest, members: [PublicKey]) {
    self.epoch = epoch
    self.seed = seed
    self.members = members
  }

  /// The number of signatures that a block needs: more than two thirds, such as 33 of 48.
  public var threshold: Int { Self.threshold(of: members.count) }

  public static func threshold(of size: Int) -> Int { 2 * size / 3 + 1 }

  /// The member whose turn a slot is.
  public func proposer(of slot: SlotNumber) -> PublicKey? {
    members.isEmpty ? nil : members[Int(slot.rawValue % UInt64(members.count))]
  }

  /// The most contributions to a seed. Leaving some out gives a choice of at most 2⁸ seeds.
  public static let contributorLimit = 8

  /// The members that contribute to the next seed: the holders of the best tickets.
  public func contributors(_ timetable: Timetable) -> [PublicKey] {
    let first = Int(timetable.firstSlot(of: epoch).rawValue % UInt64(max(1, members.count)))
    var seen: Set<PublicKey> = []
    return (members[first...] + members[..<first]).prefix(Self.contributorLimit)
      .filter { seen.insert($0).inserted }
  }

  /// A contributor's call; nil only if libsodium can't start.
  public func contribution(by signer: Signer) -> ContractCall? {
    signer.randomnessProof(of: seedInput).map { .contribute(epoch, proof: $0) }
  }

  var seedInput: [UInt8] { Array("witan/1e".utf8) + seed.bytes }

  public func encode(to writer: inout ByteWriter) {
    writer.write(epoch)
    writer.write(seed)
    writer.write(members)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    epoch = try Epoch(from: &reader)
    seed = try reader.readFixed()
    members = try reader.readFixedArray("committee members", limit: Self.limit)
  }
}
