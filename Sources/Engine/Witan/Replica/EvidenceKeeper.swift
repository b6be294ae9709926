/// The evidence that a replica has gathered: one piece of each kind against each member is enough.
struct EvidenceKeeper: Sendable {
  private struct Charge: Hashable {
    let culprit: PublicKey
    var kind: StatementKind
    var isOmission: Bool
  }

  /// The index of each piece.
  private var charges: [Charge: Int] = [:]
  private var culprits: Set<PublicKey> = []
  private(set) var evidence: [Evidence] = []

  /// Whether the owner of a key is proven faulty. Keys count, not IDs: a former key may have been
  /// stolen.
  func convicts(_ key: PublicKey) -> Bool { !culprits.isEmpty && culprits.contains(key) }

  /// Stores evidence. Returns false if there already is some of the same kind against this key.
  /// That of a later epoch replaces it, so that a member that continues can be slashed again.
  mutating func keep(_ proof: Evidence, against culprit: PublicKey) -> Bool {
    var charge = Charge(
      culprit: culprit, kind: proof.statement.statement.kind, isOmission: true)
    if case .conflict = proof { charge.isOmission = false }
    if case .omission = proof { charge.kind = .viewChange }
    if let index = charges[charge] {
      guard proof.epoch > evidence[index].epoch else { return false }
      evidence[index] = proof
      return true
    }
    charges[charge] = evidence.count
    culprits.insert(culprit)
    evidence.append(proof)
    return true
  }
}
