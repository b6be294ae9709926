/// What a member has said in its latest status.
package struct PeerStanding: Sendable {
  package let peer: ReplicaID
  package let standing: StatusBody.Standing
  package let unheard: [ReplicaID]
  package let executed: SequenceNumber
  /// The uptime at which the status arrived.
  package let at: Micros
}

/// The part that each member takes, as far as its statuses show.
struct Standings: Sendable {
  /// The latest status of each seat. Empty until the first one.
  fileprivate var latest: [PeerStanding?] = []
  /// The members that this replica reports as unheard.
  fileprivate(set) var unheard: [ReplicaID] = []
  /// The time until which a member is taken to be rejoining.
  fileprivate var rejoiningUntil: Micros = 0
  /// The member for which blocks and views pass quickly, and the limits of that.
  fileprivate var haste: (seat: Seat, until: Micros, lastBlock: SequenceNumber)?
  /// The time at which each member has made up for the haste that it has caused.
  fileprivate var hasteDebts: [ReplicaID: Micros] = [:]

  mutating func beginEpoch(of members: Membership) {
    latest = []
    unheard = []
    haste = nil
    // any order: each entry is judged alone
    hasteDebts = hasteDebts.filter { members.seat(of: $0.key) != nil }
  }
}

extension Replica {
  var standing: StatusBody.Standing {
    rejoining != nil ? .rejoining : lacksState || split != nil ? .lackingState : .voting
  }

  mutating func record(_ sealed: Status, of seat: Seat, into effects: inout Effects) {
    let status = sealed.body
    if standings.latest.isEmpty { standings.latest = Array(repeating: nil, count: members.count) }
    let member = members[seat].id
    standings.latest[seat.index] = PeerStanding(
      peer: member, standing: status.standing, unheard: status.unheard,
      executed: sealed.statement.sequence, at: now)
    standings.unheard.removeAll { $0 == member }
    guard status.standing == .rejoining, parameters.certificationDelay > .zero else {
      if standings.haste?.seat == seat { standings.haste = nil }
      return
    }
    standings.rejoiningUntil = now + statusInterval * 2
    if !isInHaste { beginHaste(for: seat) }
    // That leader proposes nothing, and can't ask for the next view itself.
    if seat == leader, phase == .active { leave(for: view.next, because: nil, into: &effects) }
  }

  /// A faulty member can claim to rejoin at any time, and would cut the turns of all other leaders
  /// short. So each member gets haste only three times in a row, and then once in sixteen rounds of
  /// all leaders.
  private mutating func beginHaste(for seat: Seat) {
    let price = pacemaker.turn * UInt64(16 * members.count)
    let debt = max(now, standings.hasteDebts[members[seat].id] ?? 0)
    guard debt - now <= price * 2 else { return }
    standings.hasteDebts[members[seat].id] = debt + price
    standings.haste = (seat, now + pacemaker.turn * 2, executed.advanced(by: 2 * parameters.window))
  }

  private var isInHaste: Bool { standings.haste.map { now < $0.until } ?? false }

  /// The last block that a leader proposes without a pause for a rejoining member, or zero.
  var lastHastyBlock: SequenceNumber { isInHaste ? standings.haste?.lastBlock ?? 0 : 0 }

  /// A rejoining member needs two further views. The backups follow a leader that leaves.
  mutating func endTurnForRejoining(into effects: inout Effects) {
    guard isLeader, phase == .active, isInHaste, pacemaker.hasExecuted, pacemaker.isQuarterOver
    else { return }
    leave(for: view.next, because: nil, into: &effects)
  }

  /// Whether a member needs blocks and views to pass before it can vote again.
  @inline(__always)
  var awaitsRejoining: Bool { now < standings.rejoiningUntil }

  /// The longest time between two statuses of a member.
  private var statusInterval: Micros {
    let laps = (members.count + StatusBody.seatsAsked - 1) / StatusBody.seatsAsked
    return (Self.regularInterval + tick) * UInt64(laps)
  }

  /// Whether a quorum is in this replica's epoch. Fewer members won't do: they may be faulty, or
  /// left behind as well. The replica assumes so until its first regular status can have been
  /// answered.
  var hearsQuorum: Bool {
    rounds.regulars <= 1
      || quorum.isReached(by: members.power(of: peerStandings.map(\.peer) + [id]))
  }

  /// What other members have recently reported.
  package var peerStandings: [PeerStanding] {
    let silence = silence
    return standings.latest.compactMap(\.self).filter { now - $0.at <= silence }
  }

  /// The time without a status after which a member counts as unheard.
  private var silence: Micros { max(.seconds(5), statusInterval * 2) }

  package var unheardMembers: [ReplicaID] { standings.unheard }

  mutating func updateUnheard() {
    let silence = silence
    let unheard = zip(members.members, standings.latest).filter { member, last in
      member.id != id && now - (last?.at ?? rounds.start) > silence
    }
    standings.unheard = unheard.prefix(StatusBody.unheardLimit).map(\.0.id)
  }
}

extension Membership {
  /// The number of these members that can fail, whichever they are, while the rest is a quorum. Nil
  /// if they are no quorum.
  public func toleratedFailures(among voting: some Sequence<ReplicaID>) -> Int? {
    var powers = voting.map { power(of: [$0]) }.sorted()
    var count: Int?
    while quorum.isReached(by: powers.reduce(0, +)) {
      count = (count ?? -1) + 1
      powers.removeLast()
    }
    return count
  }
}
