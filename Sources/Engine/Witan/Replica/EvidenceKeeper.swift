/// The evidence that a replica has gathered: one piece of each kind against each member is enough.
struct EvidenceKeeper: Sendable {
  private struct Charge: Hashable {
    let culprit: PublicKey
    var kind: StatementKind
    var isOmission: Bool
  }

  /// For each culprit and kind of offence, the index of its evidence in `evidence`.
  private var charges: [Charge: Int] = [:]
  private var culprits: Set<PublicKey> = []
  private(set) var evidence: [Evidence] = []

  /// Whether there is evidence against this key. Evidence is tracked by key and not by replica ID,
  /// because a member's former key may have been stolen, which says nothing about its new one.
  func hasEvidence(against key: PublicKey) -> Bool { !culprits.isEmpty && culprits.contains(key) }

  /// Stores evidence, and returns false if evidence of the same kind against this key is already
  /// stored. Evidence from a later epoch replaces the stored evidence instead, so that a member
  /// that keeps misbehaving can be slashed again.
  mutating func store(_ found: Evidence, against culprit: PublicKey) -> Bool {
    var charge = Charge(
      culprit: culprit, kind: found.statement.statement.kind, isOmission: true)
    if case .conflict = found { charge.isOmission = false }
    if case .omission = found { charge.kind = .viewChange }
    if let index = charges[charge] {
      guard found.epoch > evidence[index].epoch else { return false }
      evidence[index] = found
      return true
    }
    charges[charge] = evidence.count
    culprits.insert(culprit)
    evidence.append(found)
    return true
  }
}
