/// A replica's time-outs, and the clock of the leader's turn. See
/// `Documentation/Reference/Consensus.md`.
///
/// Time-outs follow the round trips among the members and this replica's own disk. They never
/// follow the duration of agreements, which a faulty leader controls.
struct Pacemaker: Sendable {
  /// The last two measurements of a duration. The shorter one counts, which excludes an outlier.
  private struct Estimate: Sendable {
    private var latest: Micros?
    private(set) var value: Micros = 0

    mutating func add(_ sample: Micros) {
      value = min(sample, latest ?? sample)
      latest = sample
    }
  }

  /// Enough to open a view if view-changes and blocks have to be fetched, or to decide a block
  /// although two messages are lost.
  private static let roundTripsPerTimeout: UInt64 = 8
  /// The number of rounds before they become rarer: by then random losses are repaired.
  private static let roundsAtOnce: UInt64 = 4

  private var parameters: Parameters

  /// The round trip to each member, and the time at which its latest answered probe was sent.
  private var roundTrips: [ReplicaID: (estimate: Estimate, sentAt: Micros)] = [:]
  private var hasNewRoundTrips = false
  /// The longest round trip that more than f voting power has reached, or nil until a quorum has
  /// answered.
  private var roundTrip: Micros?
  private var sync = Estimate()
  private var roundsWithoutProgress: UInt64 = 0
  /// The latest rewrite of the journal, during which this replica sends no vote.
  var rewrite: (began: Micros, ended: Micros?) = (0, 0)

  /// The number of times that the time-out is doubled.
  private(set) var backoff: UInt64 = 0
  /// The leaders whose latest view timed out, or decided blocks, since the back-off last changed.
  private var failed: Set<ReplicaID> = []
  private var succeeded: Set<ReplicaID> = []

  /// The time at which a block was last executed, or the view began.
  private(set) var progressAt: Micros = 0
  private(set) var hasExecuted = false
  /// Whether a wait in this view, or for it, took more than a quarter of the time-out.
  private var wasClose = false
  /// The part of the turn that was used at `countedAt`, and the time at which its clock stops.
  private var used: Micros = 0
  private var countedAt: Micros = 0
  private var stopsAt: Micros? = 0

  init(parameters: Parameters) { self.parameters = parameters }

  // MARK: Time-outs

  /// The view time-out: the time that a replica waits for progress, or for a view to open.
  var viewTimeout: Micros { viewTimeout(after: backoff) }

  private func viewTimeout(after backoff: UInt64) -> Micros {
    let measured = roundTrip.map {
      Micros(parameters.minimumViewTimeout) + ($0 + sync.value) * Self.roundTripsPerTimeout
    }
    return min(
      Micros(parameters.maximumViewTimeout),
      (measured ?? Micros(parameters.viewTimeout)) * (1 << backoff))
  }

  /// The additional time to wait if this replica's own application needed `validationTime` for a
  /// request or block: other replicas may need twice as long. The genesis' view time-out limits it,
  /// or an application that hangs would stop the network.
  func grant(_ validationTime: Micros) -> Micros {
    min(validationTime, Micros(parameters.viewTimeout)) * 2
  }

  /// The time before a message is requested again: two round trips.
  var retransmission: Micros {
    guard let roundTrip else { return Micros(parameters.minimumViewTimeout) / 2 }
    return max(
      Micros(parameters.minimumViewTimeout) / 4, min(viewTimeout / 2, (roundTrip + sync.value) * 2))
  }

  /// The time until the next round. It grows with the number of rounds without progress, up to half
  /// the time-out: otherwise questions and repetitions could saturate the links.
  var repetition: Micros {
    let span = retransmission
    let doublings = min(roundsWithoutProgress / Self.roundsAtOnce, 20)
    return max(span, min(viewTimeout / 2, span * (1 << doublings)))
  }

  /// The number of members to ask for a block. It doubles with each round without progress: any
  /// number of light members may claim to have the block, and withhold it.
  func widened(_ count: Int) -> Int { count << min(roundsWithoutProgress, 16) }

  var isRepairSlow: Bool { roundsWithoutProgress >= Self.roundsAtOnce / 2 }

  // MARK: Measuring

  /// Records a member's answer to a probe. Repeated and overtaken answers don't count.
  mutating func addAnswer(of member: ReplicaID, sentAt: Micros, at now: Micros) {
    var (estimate, latest) = roundTrips[member] ?? (Estimate(), 0)
    guard sentAt > latest else { return }
    estimate.add(now - sentAt)
    roundTrips[member] = (estimate, sentAt)
    hasNewRoundTrips = true
  }

  /// Records the duration of a write to the journal.
  mutating func addSync(_ span: Micros) { sync.add(span) }

  /// Records the end of a round. `isStuck` is true if this replica was waiting for something.
  mutating func endRound(isStuck: Bool) {
    roundsWithoutProgress = isStuck ? roundsWithoutProgress + 1 : 0
  }

  /// Derives the round trip of the network from those to each member.
  mutating func measure(at own: ReplicaID, among members: Membership) {
    guard hasNewRoundTrips else { return }
    hasNewRoundTrips = false
    let spans = members.members.compactMap { member in
      (member.id == own ? 0 : roundTrips[member.id]?.estimate.value).map { ($0, member.power) }
    }
    guard members.quorum.isReached(by: spans.reduce(0) { $0 + $1.1 }) else { return }
    // Faulty members can claim any round trip. Skip the longest ones until a correct member is
    // included.
    var power: VotingPower = 0
    for (span, weight) in spans.sorted(by: { $0.0 > $1.0 }) {
      power += weight
      if members.quorum.includesCorrect(power) { return roundTrip = span }
    }
  }

  /// Records progress, or the beginning or end of a view. Returns true if rounds had become rarer,
  /// so that the next one may be far off.
  mutating func recordRoundProgress() -> Bool {
    defer { roundsWithoutProgress = 0 }
    return roundsWithoutProgress >= Self.roundsAtOnce
  }

  /// Forgets replicas that are no longer members.
  mutating func beginEpoch(of members: Membership, parameters: Parameters) {
    self.parameters = parameters
    // any order: each entry is judged alone
    roundTrips = roundTrips.filter { members.seat(of: $0.key) != nil }
    // any order: each entry is judged alone
    failed = failed.filter { members.seat(of: $0) != nil }
    // any order: each entry is judged alone
    succeeded = succeeded.filter { members.seat(of: $0) != nil }
  }

  // MARK: Views

  mutating func beginView(at now: Micros) {
    progressAt = now
    hasExecuted = false
    beginTurn(at: now)
  }

  mutating func beginTurn(at now: Micros) {
    used = 0
    countedAt = now
    stopsAt = now
  }

  /// Records an executed block, or an installed state.
  mutating func recordProgress(at now: Micros) {
    progressAt = now
    hasExecuted = true
  }

  /// Records the time that is left until the view times out.
  mutating func record(left: Micros) {
    if backoff > 0, left < viewTimeout * 3 / 4 { wasClose = true }
  }

  /// Doubles the time-out if leaders with more than f voting power have timed out, and halves it if
  /// as many have decided blocks in a quarter of it. In both cases one of them is correct. Round
  /// trips alone can mislead: a faulty member may answer probes, and not vote.
  mutating func endView(of leader: ReplicaID, isTimeout: Bool, among members: Membership) {
    defer {
      hasExecuted = false
      wasClose = false
    }
    if isTimeout {
      failed.insert(leader)
      guard members.quorum.includesCorrect(members.power(of: failed)) else { return }
      if viewTimeout < Micros(parameters.maximumViewTimeout) { backoff += 1 }
      failed = []
      succeeded = []
    } else if hasExecuted {
      failed.remove(leader)
      if !wasClose { succeeded.insert(leader) }
      guard members.quorum.includesCorrect(members.power(of: succeeded)) else { return }
      backoff = max(backoff, 1) - 1
      succeeded = []
    }
  }

  // MARK: Turns

  /// The length of a turn.
  var turn: Micros {
    // Back-offs differ. If one replica's turn ended early, the others would time out, and back off
    // further.
    max(Micros(parameters.turn), viewTimeout(after: hasExecuted ? 0 : backoff) * 2)
  }

  /// Advances the turn's clock. It runs while there is work, and for an eighth of a turn
  /// afterwards: replicas see short pauses differently, and would end the turn far apart.
  mutating func count(hasWork: Bool, at now: Micros) {
    used = used + (min(now, stopsAt ?? now) - countedAt)
    countedAt = now
    stopsAt = hasWork ? nil : stopsAt ?? now + Micros(parameters.turn) / 8
  }

  /// The time at which the turn ends, or nil if its clock stops earlier.
  var turnEnd: Micros? {
    let end = countedAt + (turn - used)
    return end <= stopsAt ?? end ? end : nil
  }

  /// Whether more than half of the turn is over.
  var isTurnEnding: Bool { used >= turn / 2 }

  var isQuarterOver: Bool { used >= turn / 4 }
}
