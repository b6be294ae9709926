/// The signing keys of a replica. It holds several during a key rotation, because different epochs
/// know it by different keys.
struct Keyring: Sendable {
  /// The key with which the replica signs.
  private(set) var signer: Signer
  private(set) var all: [Signer]

  private static let limit = 8

  init(_ signer: Signer, others: [Signer]) {
    self.signer = signer
    all = [signer] + others
  }

  mutating func add(_ signer: Signer) {
    all.append(signer)
    if all.count > Self.limit { all.removeFirst() }
  }

  /// The key by which `members` know the replica `id`, or nil if the keyring doesn't have it.
  func key(of id: ReplicaID, among members: Membership) -> Signer? {
    members.seat(of: id).flatMap { seat in all.last { $0.publicKey == members[seat].key } }
  }

  /// Switches to the key by which `members` know the replica `id`, if the keyring has it.
  mutating func switchKey(for id: ReplicaID, among members: Membership) {
    signer = key(of: id, among: members) ?? signer
  }

  /// Switches to a different key in each round, for a replica that doesn't know which of its keys
  /// the members accept.
  mutating func switchKey(forRound round: UInt64) { signer = all[Int(round % UInt64(all.count))] }
}
