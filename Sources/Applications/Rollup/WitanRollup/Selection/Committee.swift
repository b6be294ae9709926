import Witan
import WitanLedger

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

  /// A contributor's call, which carries a VRF proof; nil only if libsodium can't start.
  public func contribution(by secret: Ed25519.SecretKey) -> ContractCall? {
    VRF.prove(seedInput, by: secret).map { .contribute(epoch, proof: $0.proof.bytes) }
  }

  /// A contributor's call in a simulation. A simulated key has exactly one signature for each
  /// message, so that signature takes the place of the VRF proof.
  public func contribution(bySimulated signer: Signer) -> ContractCall {
    .contribute(epoch, proof: seedInput.withUnsafeBytes(signer.sign).bytes)
  }

  /// The random value that a contribution proves; nil if its proof is invalid.
  func randomness(provedBy proof: [UInt8], of key: PublicKey, _ scheme: SignatureScheme) -> Digest?
  {
    guard case .simulated = scheme else {
      let output = VRF.Proof(bytes: proof).flatMap { VRF.verify($0, of: seedInput, by: key) }
      return output.map { SHA256.hash($0) }
    }
    guard let signature = Signature(bytes: proof),
      seedInput.withUnsafeBytes({ scheme.verifies(signature, of: $0, by: key) })
    else { return nil }
    return SHA256.hash(proof)
  }

  var seedInput: [UInt8] { Array("witan/1e".utf8) + seed.bytes }

  public func encode(to writer: inout ByteWriter) {
    writer.write(epoch)
    writer.write(seed)
    writer.write(members)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    epoch = try Epoch(from: &reader)
    seed = try reader.readFixed()
    members = try reader.readFixedArray("committee members", limit: Self.limit)
  }
}
