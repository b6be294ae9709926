import Witan

/// Claim settlement and rewards.
///
/// Settling a claim fixes its reward and each member's share of it. A share is paid for that
/// member's verdict or not at all, so leaving out a verdict gains nothing.
extension Draft {
  /// Settles a claim once a quorum has given verdicts, or adds verdicts to a settled one. Verdicts
  /// wait for their quorum, so that each validator can submit its own.
  mutating func settle(
    _ certificate: VerdictCertificate, _ events: inout [Ledger.Event], in context: Context
  ) throws(LedgerError) {
    var verdicts = certificate.verdicts
    guard let claim = verdicts.first?.outcome.claim else { throw .malformed }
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
    guard case .proof(let proved)? = try record(.proof(claim)) else { throw .unproved }
    guard let outcome = members.outcome(of: verdicts) else {
      guard Set(verdicts) != Set(earlier) else { throw .counted }
      return try set(.verdicts(claim), .verdicts(VerdictCertificate(verdicts)))
    }
    try set(.verdicts(claim), nil)
    let limit = try closeDeposit(of: proved, for: outcome, in: context)
    let settled = SettledClaim(
      outcome: outcome, height: context.height, time: context.timestamp, epoch: members.epoch,
      reward: try issue(forDifficulty: outcome.difficulty, upTo: limit, &events, in: context))
    try credit(verdicts, settled, among: members, &events, in: context)
  }

  private mutating func verify(
    _ verdicts: [SignedOutcome], of members: EpochMembers, in context: Context
  ) throws(LedgerError) {
    let network = try context.requireNetwork()
    var seen: Set<ReplicaID> = []
    for verdict in verdicts {
      guard seen.insert(verdict.signer).inserted else { throw .counted }
      guard members.index(of: verdict.signer) != nil else { throw .notMember }
      let validator = try validator(verdict.signer)
      guard validator.qualifies(with: validator.stake, under: context.economy) else {
        throw .notMember
      }
      guard verdict.isSigned(by: validator.key, in: network) else { throw .badSignature }
    }
  }

  /// Pays back a claim's deposit without its cost, and returns the most that the claim may earn.
  ///
  /// Padding can raise a difficulty beyond what the deposit covers. With a reward of at most twice
  /// the cost, a member with less than half of the stake still gets back less than it has burnt.
  private mutating func closeDeposit(
    of proved: ProvedClaim, for outcome: ClaimOutcome, in context: Context
  ) throws(LedgerError) -> Amount {
    let fees = context.economy.fees
    let cost = fees.cost(ofDifficulty: outcome.difficulty, deposit: proved.deposit)
    try release(proved.deposit, to: proved.submitter, burning: cost)
    guard proved.isFirst else { return 0 }
    return fees.work > 0 ? cost.times(2) : .limit
  }

  /// Issues a reward within the second's emission limit, adds the pool, and holds the sum.
  private mutating func issue(
    forDifficulty difficulty: UInt64, upTo limit: Amount, _ events: inout [Ledger.Event],
    in context: Context
  ) throws(LedgerError) -> Amount {
    guard difficulty > 0, limit > 0 else { return 0 }
    var supply = try supply()
    if context.economy.second(at: supply.rewardedAt) < context.economy.second(at: context.timestamp)
    {
      supply.recent = 0
    }
    let room = try context.economy.emissionLimit(at: context.timestamp).minus(supply.recent)
    let left = try Amount.limit.minus(supply.issued)
    let issued = min(context.economy.reward(forDifficulty: difficulty), limit, room, left)
    let sum = try issued.plus(supply.pool)
    supply.issued = try supply.issued.plus(issued)
    supply.rewarded = try supply.rewarded.plus(issued)
    supply.held = try supply.held.plus(sum)
    supply.pool = 0
    supply.rewardedAt = context.timestamp
    supply.recent = try supply.recent.plus(issued)
    try set(.supply, .supply(supply))
    if sum > 0 { events.append(.rewarded(amount: sum, difficulty: difficulty)) }
    return sum
  }

  /// Pays each new correct verdict its share by voting power, scaled by the validator's recent
  /// accuracy. A contrary verdict lowers the accuracy, and an undecided one has no effect.
  private mutating func credit(
    _ verdicts: [SignedOutcome], _ before: SettledClaim, among members: EpochMembers,
    _ events: inout [Ledger.Event], in context: Context
  ) throws(LedgerError) {
    var settled = before
    let outcome = settled.outcome
    let shares = RewardShares.split(settled.reward, by: members.seats.map(\.power.rawValue))
    for verdict in verdicts {
      guard let seat = members.index(of: verdict.signer),
        settled.count(seat: seat), verdict.outcome.finding != .undecided
      else {
        continue
      }
      var validator = try validator(verdict.signer)
      let id = validator.id
      let isRight = verdict.outcome.finding == outcome.finding
      validator.accuracy.record(isCorrect: isRight, window: context.economy.accuracyWindow)
      let accuracy = validator.accuracy.permille
      let share = isRight ? shares[seat].share(accuracy, of: 1_000) : 0
      validator.earned = validator.earned.tallied(with: share)
      try set(.validator(id), .validator(validator))
      try release(share, to: validator.owner)
      if accuracy < context.economy.accuracyFloor {
        events.append(.inaccurate(validator: id, permille: accuracy))
      }
      events.append(
        isRight
          ? .confirmed(validator: id, claim: outcome.claim)
          : .outvoted(validator: id, claim: outcome.claim))
      if share > 0 { events.append(.earned(validator: id, amount: share)) }
    }
    guard settled != before else { throw .settled }
    try set(.claim(outcome.claim), .claim(settled))
  }
}

extension EpochMembers {
  /// The outcome of verdicts of different members, or nil without a quorum. A recorded claim is
  /// proved, because a quorum has voted for its block.
  ///
  /// The difficulty is the median by voting power. Faulty members have less than half of any
  /// quorum, so they can't move it beyond the range of the correct ones.
  fileprivate func outcome(of verdicts: [SignedOutcome]) -> ClaimOutcome? {
    let total = verdicts.reduce(VotingPower(0)) { $0 + (power(of: $1.signer) ?? 0) }
    guard quorum.isReached(by: total) else { return nil }
    var below = VotingPower(0)
    for verdict in verdicts.sorted(by: { $0.outcome.difficulty < $1.outcome.difficulty }) {
      below += power(of: verdict.signer) ?? 0
      guard below.rawValue >= total.rawValue - below.rawValue else { continue }
      return ClaimOutcome(
        claim: verdict.outcome.claim, .proved, difficulty: verdict.outcome.difficulty)
    }
    return nil
  }
}
