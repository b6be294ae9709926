/// The keys of a replica. It needs several while the members replace its key.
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

  /// The key by which these members know a replica, if it is here.
  func key(of id: ReplicaID, among members: Membership) -> Signer? {
    members.seat(of: id).flatMap { seat in all.last { $0.publicKey == members[seat].key } }
  }

  /// Signs with that key from now on, if it is here.
  mutating func select(for id: ReplicaID, among members: Membership) {
    signer = key(of: id, among: members) ?? signer
  }

  /// Rotates among the keys.
  mutating func select(forRound round: UInt64) { signer = all[Int(round % UInt64(all.count))] }
}
