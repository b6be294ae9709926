import Witan
import WitanProofs

/// An offence for which a validator is slashed. Its digest doesn't depend on the evidence, so that
/// it is punished once.
public struct Offence: Hashable, Sendable {
  public enum Kind: UInt8, Codable, Sendable, CaseIterable {
    /// Equivocated, or voted in an epoch after its term.
    case doubleSigning = 2
    /// Omitted a prepared certificate from a view change.
    case omission = 3
    /// Voted for a block with an invalid claim, or said that it had proved a false one.
    case falseVote = 4
  }

  public let kind: Kind
  public let culprit: ReplicaID
  /// The identity of the offence, whichever evidence proves it.
  public let digest: Digest

  private init(
    _ kind: Kind, by culprit: ReplicaID, identifiedBy write: (inout ByteWriter) -> Void
  ) {
    self.kind = kind
    self.culprit = culprit
    var writer = ByteWriter()
    writer.write(culprit)
    writer.write(kind.rawValue)
    write(&writer)
    digest = SHA256.hash(writer.bytes)
  }

  public init(_ evidence: Evidence) {
    let culprit = evidence.culprit
    switch evidence {
    case .conflict(let signed, _):
      let statement = signed.statement
      // A replica sends one view-change and one new-view per view, whatever their sequence number.
      let isOnePerView = statement.kind == .viewChange || statement.kind == .newView
      self.init(.doubleSigning, by: culprit) { writer in
        writer.write(statement.kind.rawValue)
        writer.write(statement.epoch)
        writer.write(statement.view)
        writer.write(isOnePerView ? SequenceNumber(0) : statement.sequence)
      }
    case .omission(let commit, let viewChange):
      self.init(.omission, by: culprit) { writer in
        writer.write(commit.statement.epoch)
        writer.write(viewChange.statement.view)
      }
    case .overstay(let vote, _, _):
      // All votes after a term count as one offence per epoch.
      self.init(.doubleSigning, by: culprit) { writer in
        writer.write(UInt8(0))
        writer.write(vote.statement.epoch)
      }
    }
  }

  /// All false votes of the same term are one offence, because a wrong solver can be
  /// made to repeat its mistake.
  public init(_ vote: FalseVote, under economy: Economy) {
    let term = vote.time.rawValue / max(1, Micros(economy.term).rawValue)
    self.init(.falseVote, by: vote.culprit) { $0.write(term) }
  }
}

extension Economy {
  /// The penalty for an offence, in basis points of the stake.
  public func penalty(for kind: Offence.Kind) -> UInt64 {
    switch kind {
    case .falseVote: falseVotePenalty
    case .doubleSigning: doubleSigningPenalty
    case .omission: omissionPenalty
    }
  }
}

/// Slashing on verifiable evidence. Absence is never punished.
extension Draft {
  /// Slashes for evidence that the consensus core collected. A validator's key never changes, so
  /// evidence from any epoch can be verified.
  mutating func convict(
    _ evidence: Evidence, _ events: inout [Ledger.Event], in context: Context
  ) throws(LedgerError) {
    let network = try context.requireNetwork()
    // Otherwise a validator could have its future offences punished while it has no stake.
    guard try evidence.epoch <= epochMembers().epoch else { throw .early }
    let key = try validator(evidence.culprit).key
    do throws(EvidenceError) {
      try evidence.verify(key: key, chain: network.genesis.digest, scheme: network.scheme)
    } catch { throw .noOffence }
    try report(Offence(evidence), by: .convict(evidence), &events, in: context)
  }

  /// Punishes an offence once, and pays its bounty once.
  ///
  /// The bounty needs a deposit that is older than the punishment and than the report delay, so a
  /// copy of a report earns nothing. It is taken in addition to the penalty, so a culprit that
  /// reports itself under another key still loses the whole penalty.
  mutating func report(
    _ offence: Offence, by operation: LedgerOperation, _ events: inout [Ledger.Event],
    in context: Context
  ) throws(LedgerError) {
    let economy = context.economy
    let (since, paidAt, _) = try useDeposit(for: operation, in: context)
    var punished: SequenceNumber?
    if case .mark(let height)? = try record(.offence(offence.digest)) { punished = height }
    let isInTime =
      since < punished ?? context.height
      && paidAt + economy.reportDelay <= context.timestamp
    let isOwner = try validator(offence.culprit).owner == context.client
    let earnsBounty = try record(.bounty(offence.digest)) == nil && isInTime && !isOwner
    guard punished == nil || earnsBounty else { throw .punished }
    let stake = try validator(offence.culprit).stake
    var taken = punished == nil ? try punish(offence, in: context) : 0
    if earnsBounty {
      let rate = economy.penalty(for: offence.kind) * economy.whistleblowerShare
      let bounty = try slash(offence.culprit, rate, of: 10_000 * 10_000)
      try pay(bounty, to: context.client)
      try set(.bounty(offence.digest), .mark(context.height))
      taken = try taken.plus(bounty)
    }
    if offence.kind == .falseVote {
      try recordFalseVote(of: offence.culprit, isNew: punished == nil, had: stake, in: context)
    }
    // Offences of a validator without stake must not buy records.
    if taken < economy.fees.record { try charge(records: 1, in: context) }
    events.append(.slashed(validator: offence.culprit, offence: offence.kind, amount: taken))
  }

  /// Counts a false vote in the culprit's accuracy, and notes what it has lost of its former `stake`.
  private mutating func recordFalseVote(
    of id: ReplicaID, isNew: Bool, had stake: Amount, in context: Context
  ) throws(LedgerError) {
    var validator = try validator(id)
    if isNew { validator.accuracy.record(isCorrect: false, window: context.economy.accuracyWindow) }
    validator.lostByFalseVotes = validator.lostByFalseVotes.tallied(
      with: try stake.minus(validator.stake))
    try set(.validator(id), .validator(validator))
  }

  /// Takes the penalty for an offence, and returns it.
  private mutating func punish(
    _ offence: Offence, in context: Context
  ) throws(LedgerError) -> Amount {
    let taken = try slash(offence.culprit, context.economy.penalty(for: offence.kind), of: 10_000)
    try set(.offence(offence.digest), .mark(context.height))
    var supply = try supply()
    switch context.economy.forfeit {
    case .burnt: supply.burnt = try supply.burnt.plus(taken)
    case .redistributed: supply.pool = try supply.pool.plus(taken)
    }
    try set(.supply, .supply(supply))
    return taken
  }

  /// Takes a share of all of a validator's stake, including stake that is being withdrawn.
  private mutating func slash(
    _ id: ReplicaID, _ share: UInt64, of whole: UInt64
  ) throws(LedgerError) -> Amount {
    var validator = try validator(id)
    var taken = validator.stake.share(share, of: whole)
    validator.stake = try validator.stake.minus(taken)
    for index in validator.leaving.indices {
      let part = validator.leaving[index].amount.share(share, of: whole)
      validator.leaving[index].amount = try validator.leaving[index].amount.minus(part)
      taken = try taken.plus(part)
    }
    validator.slashed = validator.slashed.tallied(with: taken)
    try set(.validator(id), .validator(validator))
    try outdateChoice()
    return taken
  }
}
