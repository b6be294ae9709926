/// The part that each member takes, as far as its statuses show.
struct Standings: Sendable {
  /// The latest status of each seat. Empty until the first one.
  fileprivate var latest: [(standing: StatusBody.Standing, at: Micros)?] = []
  /// The time until which a member is taken to be rejoining.
  fileprivate var rejoiningUntil: Micros = 0

  mutating func beginEpoch() { latest = [] }
}

extension Replica {
  var standing: StatusBody.Standing {
    rejoining != nil ? .rejoining : lacksState || split != nil ? .lackingState : .voting
  }

  mutating func record(_ standing: StatusBody.Standing, of seat: Seat) {
    if standings.latest.isEmpty { standings.latest = Array(repeating: nil, count: members.count) }
    standings.latest[seat.index] = (standing, now)
    guard standing == .rejoining, parameters.certificationDelay > .zero else { return }
    standings.rejoiningUntil = now + statusInterval * 2
  }

  /// Whether a member needs blocks and views to pass before it can vote again.
  @inline(__always)
  var awaitsRejoining: Bool { now < standings.rejoiningUntil }

  /// The longest time between two statuses of a member.
  private var statusInterval: Micros {
    let laps = (members.count + StatusBody.seatsAsked - 1) / StatusBody.seatsAsked
    return max(pacemaker.retransmission * Self.idleRounds, pacemaker.repetition) * UInt64(laps)
  }

  /// Whether a quorum is in this replica's epoch. Fewer members won't do: they may be faulty, or left behind
  /// as well. The replica assumes so until its first regular status can have been answered.
  var hearsQuorum: Bool {
    rounds.number <= Self.idleRounds
      || quorum.isReached(by: members.power(of: peerStandings.map(\.peer) + [id]))
  }

  /// The standings that other members have recently reported.
  package var peerStandings: [(peer: ReplicaID, standing: StatusBody.Standing)] {
    let silence = max(.seconds(5), statusInterval * 2)
    return zip(members.members, standings.latest).compactMap { member, last in
      last.flatMap { now - $0.at <= silence ? (member.id, $0.standing) : nil }
    }
  }
}

extension Membership {
  /// The number of these members that can fail, whichever they are, while the rest is a quorum. Nil if they
  /// are no quorum.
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
