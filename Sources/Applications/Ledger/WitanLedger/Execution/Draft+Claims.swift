import Witan

/// Claim settlement and rewards.
///
/// Settling a claim fixes its reward and each member's share of it. A share is paid for that
/// member's verdict or not at all, so leaving out a verdict gains nothing.
extension Draft {
  /// Settles a claim with the outcome that a quorum signed, or adds verdicts to a settled one. Verdicts on a
  /// proved claim wait for their quorum, so that each validator can submit its own.
  mutating func settle(
    _ certificate: VerdictCertificate, _ events: inout [Ledger.Event], in context: Context
  ) throws(LedgerRefusal) {
    var verdicts = certificate.verdicts
    guard let claim = verdicts.first?.outcome.claim else { throw .noQuorum }
    guard verdicts.allSatisfy({ $0.outcome.claim == claim }) else { throw .malformed }
    var members = try epochMembers()
    if case .claim(let settled)? = try record(.claim(claim)) {
      if settled.epoch != members.epoch {
        members = try record(.formerMembers).epochMembers ?? members
      }
      let deadline = settled.time + context.economy.verdictPeriod
      guard settled.epoch == members.epoch, context.timestamp <= deadline else { throw .settled }
      try verify(verdicts, of: members, in: context)
      return try credit(verdicts, settled, among: members, &events, in: context)
    }
    try verify(verdicts, of: members, in: context)
    let earlier = try record(.verdicts(claim)).verdicts
    let signers = Set(verdicts.map(\.signer))
    verdicts += earlier.filter {
      !signers.contains($0.signer) && members.index(of: $0.signer) != nil
    }
    guard let outcome = members.outcome(of: verdicts) else {
      guard try record(.proof(claim)) != nil else { throw .noQuorum }
      guard Set(verdicts) != Set(earlier) else { throw .counted }
      return try set(.verdicts(claim), .verdicts(VerdictCertificate(verdicts)))
    }
    try set(.verdicts(claim), nil)
    let difficulty = try closeDeposit(for: outcome, in: context) ? outcome.difficulty : 0
    let settled = SettledClaim(
      outcome: outcome, height: context.height, time: context.timestamp, epoch: members.epoch,
      reward: try issue(forDifficulty: difficulty, &events, in: context))
    try credit(verdicts, settled, among: members, &events, in: context)
  }

  private mutating func verify(
    _ verdicts: [SignedOutcome], of members: EpochMembers, in context: Context
  ) throws(LedgerRefusal) {
    let network = try context.requireNetwork()
    var seen: Set<ReplicaID> = []
    for verdict in verdicts {
      guard seen.insert(verdict.signer).inserted else { throw .counted }
      guard members.index(of: verdict.signer) != nil else { throw .notMember }
      let validator = try validator(verdict.signer)
      guard validator.stake >= context.economy.minimumStake else { throw .notMember }
      guard verdict.isSigned(by: validator.key, in: network) else { throw .badSignature }
    }
  }

  /// Pays back a claim's deposit without its cost, and returns whether the claim earns a reward. A
  /// network without a solver records no claims: its validators choose what they sign.
  private mutating func closeDeposit(
    for outcome: ClaimOutcome, in context: Context
  ) throws(LedgerRefusal) -> Bool {
    guard case .proof(let proved)? = try record(.proof(outcome.claim)) else {
      guard context.network?.genesis.parameters.solver == SolverVersion.none else {
        throw .unproved
      }
      return true
    }
    let cost = context.economy.fees.cost(ofDifficulty: outcome.difficulty, deposit: proved.deposit)
    try release(
      proved.deposit, to: proved.submitter, burning: outcome.isProved ? cost : proved.deposit)
    return proved.isFirst
  }

  /// Issues a reward within the second's emission limit, adds the pool, and holds the sum.
  private mutating func issue(
    forDifficulty difficulty: UInt64, _ events: inout [Ledger.Event], in context: Context
  ) throws(LedgerRefusal) -> Amount {
    guard difficulty > 0 else { return 0 }
    var supply = try supply()
    if context.economy.second(at: supply.rewardedAt) < context.economy.second(at: context.timestamp)
    {
      supply.recent = 0
    }
    let room = try context.economy.emissionLimit(at: context.timestamp).minus(supply.recent)
    let left = try Amount.limit.minus(supply.issued)
    let issued = min(context.economy.reward(forDifficulty: difficulty), room, left)
    let sum = try issued.plus(supply.pool)
    supply.issued = try supply.issued.plus(issued)
    supply.rewarded = try supply.rewarded.plus(issued)
    supply.held = try supply.held.plus(sum)
    supply.pool = 0
    supply.rewardedAt = context.timestamp
    supply.recent = try supply.recent.plus(issued)
    try set(.supply, .supply(supply))
    if sum > 0 { events.append(.rewarded(sum, difficulty: difficulty)) }
    return sum
  }

  /// Pays each new correct verdict its share by voting power, scaled by the validator's recent
  /// accuracy. Other verdicts lower the accuracy.
  private mutating func credit(
    _ verdicts: [SignedOutcome], _ before: SettledClaim, among members: EpochMembers,
    _ events: inout [Ledger.Event], in context: Context
  ) throws(LedgerRefusal) {
    var settled = before
    let outcome = settled.outcome
    let shares = RewardShares.split(settled.reward, by: members.seats.map(\.power.rawValue))
    for verdict in verdicts {
      guard verdict.outcome.solver == outcome.solver, let seat = members.index(of: verdict.signer),
        settled.count(seat: seat)
      else {
        continue
      }
      var validator = try validator(verdict.signer)
      let id = validator.id
      let isRight = verdict.outcome == outcome
      validator.accuracy.record(isCorrect: isRight, window: context.economy.accuracyWindow)
      let accuracy = validator.accuracy.permille
      let share = isRight ? shares[seat].share(accuracy, of: 1_000) : 0
      validator.earned = validator.earned.tallied(with: share)
      try set(.validator(id), .validator(validator))
      try release(share, to: validator.owner)
      if accuracy < context.economy.accuracyFloor {
        events.append(.inaccurate(id, permille: accuracy))
      }
      events.append(
        isRight ? .confirmed(id, claim: outcome.claim) : .outvoted(verdict))
      if share > 0 { events.append(.earned(id, share)) }
    }
    guard settled != before else { throw .settled }
    try set(.claim(outcome.claim), .claim(settled))
  }
}

extension EpochMembers {
  /// The outcome that has a quorum among verdicts of different members, if any.
  fileprivate func outcome(of verdicts: [SignedOutcome]) -> ClaimOutcome? {
    var powers: [ClaimOutcome: VotingPower] = [:]
    for verdict in verdicts {
      powers[verdict.outcome, default: 0] += power(of: verdict.signer) ?? 0
    }
    // any order: at most one outcome has a quorum.
    return powers.first { quorum.isReached(by: $0.value) }?.key
  }
}
