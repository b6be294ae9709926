import Witan

/// The seed of the next committee, while its contributions are collected.
///
/// A contribution is determined by its key and the current seed, and contributions commute. The
/// only choice of a validator or of L1's leader is to leave one out, which costs its validator more
/// than it can win.
struct NextSeed: Equatable, Sendable, Codable {
  var value: Digest
  var contributors: [PublicKey] = []
}

extension ContractDraft {
  /// If no contribution arrived, L1 may have been out of reach, and no validator is slashed.
  mutating func slashWithheldContributions(in epoch: Epoch) throws {
    let given = try nextSeed().contributors
    guard !given.isEmpty, let committee = try tx[L1.committees[epoch]] else { return }
    for key in committee.contributors(rules.timetable) where !given.contains(key) {
      try slashStake(0, of: key, for: .noContribution, atLeast: rules.withholdingPenalty)
    }
  }

  /// Adds a contribution to the next seed. One that arrives after its epoch is ignored.
  mutating func contribute(
    _ proof: [UInt8], in epoch: Epoch, from sender: PublicKey
  ) throws {
    guard epoch >= (try self.epoch()) else { return }
    guard let committee = try tx[L1.committees[epoch]] else { throw ContractError.noCommittee }
    var seed = try nextSeed()
    guard committee.contributors(rules.timetable).contains(sender),
      !seed.contributors.contains(sender)
    else { throw ContractError.notContributor }
    guard
      let output = committee.randomness(provedBy: proof, of: sender, network.scheme),
      let value = Digest(bytes: zip(seed.value.bytes, output.bytes).map { $0 ^ $1 })
    else { throw ContractError.badContribution }
    seed.value = value
    seed.contributors.append(sender)
    try tx.set(L1.seed, to: seed)
  }
}
