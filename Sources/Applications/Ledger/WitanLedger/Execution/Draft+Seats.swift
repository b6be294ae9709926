import Witan

/// Seats: which validators are members.
///
/// ```
/// stakes ─▶ a choice, once in a term ─▶ the engine waits for the nodes ─▶ members ─▶ roll calls
///               ▲                                 │ never ready                        │ three missed
///               └──────────── suspended, without a penalty ◀───────────────────────────┘
/// ```
extension Draft {
  private static let missedRollCallLimit: UInt64 = 3
  /// Fewer members tolerate no failure, so unseating one of these would only prevent its return.
  private static let leastMembers = 4

  /// Has the members chosen again.
  mutating func outdateChoice() throws(LedgerError) {
    var seating = try record(.seating).seating
    seating.isOutdated = true
    try set(.seating, .seating(seating))
  }

  mutating func chosenMembers() throws(LedgerError) -> EpochMembers {
    if let chosen = try record(.chosenMembers).epochMembers { return chosen }
    return try epochMembers()
  }

  private mutating func update(
    _ id: ReplicaID, _ change: (inout Validator) -> Void
  ) throws(LedgerError) {
    var validator = try validator(id)
    change(&validator)
    try set(.validator(id), .validator(validator))
  }

  // MARK: Choices

  /// Follows the stakes, at most once in a term: each epoch makes all later receipts longer.
  mutating func chooseMembers(in context: Context) throws(LedgerError) {
    var seating = try record(.seating).seating
    guard seating.isOutdated, context.timestamp >= seating.nextChoice else { return }
    let members = try epochMembers()
    let former = try chosenMembers()
    let isNew = { (id: ReplicaID) in members.index(of: id) == nil && former.index(of: id) == nil }
    var validators: [Validator] = []
    // A change waits for all its newcomers. A stream of absent ones could otherwise hold it up for
    // ever.
    for id in try roster() where former.seats == members.seats || !isNew(id) {
      validators.append(try validator(id))
    }
    let chosen = EpochMembers(
      epoch: members.epoch, members: context.economy.members(among: validators))
    seating.isOutdated = false
    if !chosen.seats.isEmpty, chosen.seats != former.seats {
      for seat in chosen.seats where isNew(seat.id) {
        try update(seat.id) { $0.nextRollCall = seating.rollCall }
      }
      seating.nextChoice = context.timestamp + context.economy.term
      seating.isOutdated = former.seats != members.seats
      try set(.chosenMembers, .epochMembers(chosen))
    }
    try set(.seating, .seating(seating))
  }

  /// Records the members of a new epoch.
  mutating func begin(_ next: EpochMembers, in context: Context) throws(LedgerError) {
    let former = try epochMembers()
    guard next.epoch > former.epoch else { return }
    try set(.epochMembers, .epochMembers(next))
    try set(.formerMembers, .epochMembers(former))
    let rollCall = try record(.seating).seating.rollCall
    for id in try roster() {
      try update(id) { validator in
        if former.index(of: id) == nil, next.index(of: id) != nil {
          validator.nextRollCall = rollCall
        }
        validator.release(
          power: next.power(of: id), after: context.economy.unstakeDelay, at: context.timestamp)
      }
    }
    try outdateChoice()
  }

  /// Takes over the members of an approved change or a recovery, before their epoch begins.
  mutating func appoint(_ members: [Member], in context: Context) throws(LedgerError) {
    let present = try epochMembers()
    let appointed = EpochMembers(epoch: present.epoch, members: members)
    for seat in present.seats where appointed.index(of: seat.id) == nil {
      try update(seat.id) {
        $0.isSuspended = true
        $0.isRemoved = true
      }
    }
    for member in members {
      var validator =
        try record(.validator(member.id)).validator
        ?? Validator(id: member.id, key: member.key, owner: member.key)
      if present.index(of: member.id) == nil {
        validator.isSuspended = false
        validator.isRemoved = false
      } else if validator.owner == validator.key, try record(.validatorKey(member.key)) == nil {
        // A stolen key must neither keep the stake that it owned, nor unstake it at the last
        // moment.
        validator.owner = member.key
        for part in validator.leaving where part.due == nil {
          validator.stake = try validator.stake.plus(part.amount)
        }
        validator.leaving.removeAll { $0.due == nil }
        try pay(0, to: member.key)
      }
      validator.key = member.key
      try set(.validator(member.id), .validator(validator))
      try set(.validatorKey(member.key), .name(member.id))
    }
    var seating = try record(.seating).seating
    seating.nextChoice = context.timestamp + context.economy.term
    try set(.seating, .seating(seating))
    try set(.chosenMembers, .epochMembers(appointed))
  }

  // MARK: Roll calls

  /// Records a member's answer to the open roll call, or a late one to the last. A quorum's answers
  /// close it.
  ///
  /// Correct members answer only after a term by their own clocks. So neither a leader's timestamps
  /// nor a halt of the network can make a member miss several roll calls at once.
  mutating func attend(
    _ number: UInt64, _ events: inout [Ledger.Event], in context: Context
  ) throws(LedgerError) {
    let members = try epochMembers()
    guard case .name(let id)? = try record(.validatorKey(context.client)),
      members.index(of: id) != nil, try validator(id).key == context.client
    else { throw .notMember }
    var seating = try record(.seating).seating
    guard number <= seating.rollCall, try validator(id).nextRollCall <= number else {
      throw .wrongRollCall
    }
    try update(id) { $0.nextRollCall = number + 1 }
    guard number == seating.rollCall else { return }
    if !seating.present.contains(id) { seating.present.append(id) }
    let power = seating.present.reduce(VotingPower(0)) { $0 + (members.power(of: $1) ?? 0) }
    let closes = members.quorum.isReached(by: power)
    if closes {
      seating.rollCall += 1
      seating.present = []
    }
    try set(.seating, .seating(seating))
    if closes { try suspendAbsent(after: number, &events, in: context) }
  }

  private mutating func suspendAbsent(
    after rollCall: UInt64, _ events: inout [Ledger.Event], in context: Context
  ) throws(LedgerError) {
    let members = try epochMembers()
    var chosen: [Validator] = []
    for seat in try chosenMembers().seats { chosen.append(try validator(seat.id)) }
    var remaining = chosen.count { !$0.isSuspended && members.index(of: $0.id) != nil }
    for validator in chosen where !validator.isSuspended {
      let isMember = members.index(of: validator.id) != nil
      // A newcomer shows its presence by getting ready.
      guard isMember || context.awaitedMembers.contains(validator.id) else {
        try update(validator.id) { $0.nextRollCall = rollCall + 1 }
        continue
      }
      guard validator.nextRollCall + Self.missedRollCallLimit <= rollCall,
        !isMember || remaining > Self.leastMembers
      else { continue }
      if isMember { remaining -= 1 }
      try update(validator.id) { $0.isSuspended = true }
      try outdateChoice()
      events.append(.suspended(validator: validator.id))
    }
  }
}

extension Economy {
  /// The validators that have a right to a seat, weighted by stake.
  fileprivate func members(among validators: [Validator]) -> [Member] {
    // If there are too many, the largest stakes win, then the lowest names.
    validators.filter { $0.qualifies(with: $0.stake, under: self) && !$0.isSuspended }
      .sorted { $0.stake == $1.stake ? $0.id < $1.id : $0.stake > $1.stake }
      .prefix(EpochMembers.limit)
      .map { Member(id: $0.id, key: $0.key, power: VotingPower($0.stake.units)) }
      .sorted { $0.id < $1.id }
  }
}

extension Ledger {
  /// The members that the present stakes call for. Nil if these are the present ones, or no
  /// validator qualifies.
  public var nextMembers: [Member]? {
    let members = economy.members(among: (try? validators()) ?? [])
    let present = try? epochMembers()?.seats
    return members.isEmpty || members.map(EpochMembers.Seat.init) == present ? nil : members
  }
}
