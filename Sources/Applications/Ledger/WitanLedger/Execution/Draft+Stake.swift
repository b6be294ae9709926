import Witan

/// Registration and stake.
extension Draft {
  /// Adds a validator without stake.
  mutating func addValidator(
    _ id: ReplicaID, key: PublicKey, owner: PublicKey
  ) throws(LedgerError) -> Validator {
    guard try record(.validator(id)) == nil, try record(.validatorKey(key)) == nil else {
      throw .taken
    }
    let validator = Validator(id: id, key: key, owner: owner)
    try set(.validator(id), .validator(validator))
    try set(.validatorKey(key), .name(id))
    return validator
  }

  /// Adds a validator to the roster. A place costs the minimum stake for as long as it is held;
  /// otherwise the roster could be filled for free.
  mutating func enroll(_ id: ReplicaID) throws(LedgerError) {
    var roster = try roster()
    let index = roster.firstIndex { $0 >= id } ?? roster.endIndex
    if index < roster.endIndex, roster[index] == id { return }
    guard roster.count < Record.rosterLimit else { throw .crowded }
    roster.insert(id, at: index)
    try set(.roster, .roster(roster))
  }

  /// The validator's key must sign its registration; otherwise anyone could block a key by
  /// registering it first.
  mutating func register(
    _ id: ReplicaID, key: PublicKey, _ signature: Signature, in context: Context
  ) throws(LedgerError) {
    let network = try context.requireNetwork()
    let signed = LedgerOperation.registration(
      id, owner: context.client, chain: network.genesis.digest)
    guard signed.withUnsafeBytes({ network.scheme.verifies(signature, of: $0, by: key) }) else {
      throw .badSignature
    }
    _ = try addValidator(id, key: key, owner: context.client)
    try charge(records: 2, in: context)
  }

  mutating func stake(
    _ amount: Amount, on id: ReplicaID, in context: Context
  ) throws(LedgerError) {
    var validator = try validator(id, of: context.client)
    let before = validator.stake
    validator.stake = try before.plus(amount)
    if validator.isSuspended {
      // Until the next choice has dropped it, an absent validator could keep itself chosen for
      // ever.
      guard !validator.isRemoved, try chosenMembers().index(of: id) == nil else { throw .suspended }
      validator.isSuspended = false
    }
    try set(.validator(id), .validator(validator))
    if !validator.qualifies(with: before, under: context.economy),
      validator.qualifies(with: validator.stake, under: context.economy)
    {
      try enroll(id)
    }
    try outdateChoice()
  }

  /// Unstaked value keeps its vote until the epoch ends. The delay starts then, and the value can
  /// be slashed until it is paid out.
  mutating func unstake(
    _ amount: Amount, of id: ReplicaID, in context: Context
  ) throws(LedgerError) {
    guard amount > 0 else { throw .nothing }
    var validator = try validator(id, of: context.client)
    guard validator.leaving.count < Validator.leavingLimit else { throw .crowded }
    validator.stake = try validator.stake.minus(amount)
    validator.leaving.append(.init(amount: amount, due: nil))
    validator.release(
      power: try epochMembers().power(of: id), after: context.economy.unstakeDelay,
      at: context.timestamp)
    try set(.validator(id), .validator(validator))
    try outdateChoice()
  }

  /// Pays out what is due, unless it still backs the validator's vote because the epoch hasn't
  /// ended.
  mutating func withdraw(_ id: ReplicaID, in context: Context) throws(LedgerError) {
    var validator = try validator(id, of: context.client)
    let isDue = { (part: Validator.Leaving) in part.due.map { $0 <= context.timestamp } ?? false }
    let due = validator.leaving.filter(isDue)
    validator.leaving.removeAll(where: isDue)
    var left = validator.stake
    for part in validator.leaving { left = try left.plus(part.amount) }
    let power = try epochMembers().power(of: id) ?? 0
    guard !due.isEmpty, VotingPower(left.units) >= power else { throw .notDue }
    try set(.validator(id), .validator(validator))
    for part in due { try pay(part.amount, to: validator.owner) }
    guard !validator.qualifies(with: left, under: context.economy) else { return }
    var roster = try roster()
    roster.removeAll { $0 == id }
    try set(.roster, .roster(roster))
  }
}

extension Validator {
  /// Starts the delay of withdrawals that no longer back a vote.
  mutating func release(power: VotingPower?, after delay: Duration, at timestamp: Timestamp) {
    guard power ?? 0 <= VotingPower(stake.units) else { return }
    for index in leaving.indices where leaving[index].due == nil {
      leaving[index].due = timestamp + delay
    }
  }
}
