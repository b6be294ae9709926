/// A replica's time-outs. They follow the measured network delay, double when a view fails although
/// its leader is online, and decrease again with progress. Also measures the leaders' turns. See
/// <doc:Time>.
///
/// The delay is the lower quartile of the latest samples, which are durations of whole agreements:
/// slower ones contain retransmissions, and would make replicas wait and retransmit even later. The
/// deviation is computed from samples close to the quartile. Patience is a multiple of the delay
/// with a margin, between a floor and a ceiling, and grows before a timer fires in vain: with half
/// a second of delay, a request may take several seconds.
struct Pacemaker: Sendable {
  /// The maximum number of one-way delays in an agreement without faults: request, pre-prepare,
  /// prepare, commit, and one retransmission of each.
  static let delaysPerAgreement: UInt64 = 8
  /// The number of samples. A quarter of them is enough to follow a change within a few agreements.
  static let sampleCount = 16

  private let initial: Micros
  /// The length of the present leader's turn. It is longer if agreements took longer before.
  private var turn: Micros
  private let floor: Micros
  private let ceiling: Micros
  /// The maximum patience under the present leader, without back-off. A leader controls how long
  /// agreements take: if each took almost the whole patience, the next leader would get several
  /// times as much.
  private var limit: Micros

  private var samples: [Micros] = []
  private var sorted: [Micros] = []
  private var oldest = 0
  /// The one-way delay between replicas, and its deviation. Nil before the first sample.
  private(set) var delay: Micros?
  private(set) var deviation: Micros = 0
  /// The number of times that the patience is doubled.
  private(set) var backoff: UInt64 = 0
  private var decisionsInView: UInt64 = 0
  private var answers = AnswerTimes()
  /// The time that a quorum needs to answer a proposal if nothing is lost, or nil if too few
  /// answers were measured.
  private var answer: Micros?
  /// The number of successive rounds without progress.
  private var roundsWithoutProgress: UInt64 = 0

  /// The leaders of failed views since the last one opened that haven't sent a view-change.
  private var unheard = SeatSet()
  /// Members that were silent when they should have led, and ever since.
  private(set) var absent = SeatSet()
  private var beganAt: Micros = 0
  /// The time at which a block was last executed, or the view began.
  private(set) var progressAt: Micros = 0

  init(parameters: Parameters) {
    initial = parameters.patience
    turn = parameters.turn
    floor = parameters.patienceFloor
    ceiling = parameters.patienceCeiling
    limit = ceiling
  }

  // MARK: Patience

  /// The patience without back-off.
  var basePatience: Micros {
    guard let delay else { return initial }
    let measured = (delay + deviation * 4) * Self.delaysPerAgreement
    return max(floor, min(limit, max(measured, min(initial, measured * 2 + floor))))
  }

  /// The time that a replica waits for progress, or for a view to open.
  var patience: Micros {
    min(ceiling, basePatience * (1 << min(backoff, 20)))
  }

  /// The additional time to wait if this replica's own application needed `look` for a request or
  /// block: other replicas may need twice as long. The genesis' patience limits it, or an
  /// application that hangs would stop the network.
  func grant(_ look: Micros) -> Micros { min(look, initial) * 2 }

  /// The time before a message is requested again: two round trips.
  ///
  /// When much is lost and every member is needed, nearly all agreements wait for a retransmission,
  /// so that the measured delay depends on this time. If this time also depended on the delay
  /// without a limit, both would grow forever. Therefore single answers determine the round trip if
  /// they are faster (see `AnswerTimes`). The other limit is a quarter of the genesis' patience,
  /// unless even the fastest agreement takes long: then the network is slow.
  var retransmission: Micros {
    guard let delay else { return floor / 2 }
    let limit = min(max(initial / 4, (sorted.first ?? 0) * 3), (answer ?? .milliseconds(.max)) * 4)
    return max(floor / 4, min(patience / 2, min(limit, (delay + deviation) * 4)))
  }

  /// The time until the next round. It grows with the number of rounds without progress: otherwise
  /// questions and repetitions could saturate the links and delay the answers. Half the patience is
  /// the maximum, which also grows as views fail.
  var repetition: Micros {
    let span = retransmission
    return max(
      span, min(patience / 2, span * (1 << min(roundsWithoutProgress / Self.roundsAtOnce, 20))))
  }

  /// The number of rounds before they become rarer: by then random losses are repaired.
  private static let roundsAtOnce: UInt64 = 4

  // MARK: Measuring

  /// Records the time between a proposal and a member's prepare.
  @inline(__always)
  mutating func note(answer span: Micros, of seat: Seat, among count: Int) {
    answers.note(span, of: seat, among: count)
  }

  /// Records the end of a round. `isStuck` is true if this replica was waiting for something.
  /// `silent` are the leader and this replica, which don't answer.
  mutating func noteRound(isStuck: Bool, among members: Membership, besides silent: SeatSet) {
    if answers.areNews(besides: silent) { answer = answers.ofQuorum(members, besides: silent) }
    roundsWithoutProgress = isStuck ? roundsWithoutProgress + 1 : 0
  }

  /// Records progress, or the beginning or end of a view. Returns true if rounds had become rarer,
  /// so that the next one may be far off.
  mutating func noteRoundProgress() -> Bool {
    defer { roundsWithoutProgress = 0 }
    return roundsWithoutProgress >= Self.roundsAtOnce
  }

  /// Records a sample of the one-way delay between replicas.
  mutating func note(delay sample: Micros) {
    if samples.count == Self.sampleCount {
      if let place = sorted.firstIndex(of: samples[oldest]) { sorted.remove(at: place) }
      samples[oldest] = sample
      oldest = (oldest + 1) % Self.sampleCount
    } else {
      samples.append(sample)
    }
    sorted.insert(sample, at: sorted.firstIndex { $0 > sample } ?? sorted.count)
    let quartile = sorted[sorted.count / 4]
    var sum: Micros = 0
    var near: UInt64 = 0
    for other in sorted where other > quartile && other <= quartile * 4 {
      sum = sum + (other - quartile)
      near += 1
    }
    delay = quartile
    deviation = near == 0 ? quartile / 4 : sum / near
  }

  // MARK: Views

  /// Starts the term of a leader, which may have at most four times the previous patience.
  mutating func beginTerm(at now: Micros) {
    let start = max(initial, basePatience)
    limit = min(ceiling, start * 4)
    turn = start * Parameters.patiencesPerTurn
    decisionsInView = 0
    unheard.removeAll()
    (beganAt, progressAt) = (now, now)
  }

  mutating func beginEpoch() {
    answers.removeAll()
    absent.removeAll()
    answer = nil
    roundsWithoutProgress = 0
  }

  /// Records that a view failed. Its time may have been too short if the leader is online, now or
  /// once its view-change arrives. The next views then have twice the time. Offline leaders don't
  /// lengthen it: otherwise several successive ones would double it each time.
  mutating func noteFailedView(of leader: Seat, wasHeard: Bool) {
    decisionsInView = 0
    if wasHeard {
      lengthen()
    } else {
      unheard.insert(leader)
      absent.insert(leader)
    }
  }

  /// Records a view-change. If its sender led a failed view since the last one opened, that leader
  /// is online.
  mutating func noteViewChange(of member: Seat) {
    absent.remove(member)
    guard unheard.contains(member) else { return }
    unheard.remove(member)
    lengthen()
  }

  /// Records that a member has sent a message.
  mutating func notePresence(of member: Seat) { absent.remove(member) }

  private mutating func lengthen() { backoff = min(backoff + 1, 20) }

  /// Records an executed block, which gradually reduces the back-off.
  mutating func noteExecuted(at now: Micros) {
    progressAt = now
    decisionsInView += 1
    if decisionsInView.isMultiple(of: 4), backoff > 0 { backoff -= 1 }
  }

  /// Records that the application has finished something that delayed the leader.
  mutating func noteProgress(at now: Micros) { progressAt = now }

  /// Whether the leader's turn is over. It ends with a checkpoint, when a view-change has few locks
  /// to show. Without a checkpoint it ends after twice the time, if there were enough blocks: a
  /// leader that stays just below the time-out has decided one in each patience, and the patience
  /// may have grown since. Fewer blocks mean that clients send few requests. The back-off doesn't
  /// count: it decreases only in turns with several blocks.
  func isTurnOver(at now: Micros, isCheckpoint: Bool) -> Bool {
    if isCheckpoint { return now - beganAt >= turn }
    return now - beganAt >= turn * 2
      && max(turn / Parameters.patiencesPerTurn, basePatience) * decisionsInView >= turn * 2
  }

  /// Whether the leader may hand over early: it has had the shortest turn, and some blocks.
  func mayHandOver(at now: Micros) -> Bool {
    now - beganAt >= initial * Parameters.patiencesPerTurn && decisionsInView >= 4
  }

  /// Whether the leader may end its turn itself. Half of either condition suffices, because its own
  /// turn may have started earlier.
  func isTurnEnding(at now: Micros) -> Bool {
    now - beganAt >= turn / 2
      || (now - beganAt >= initial * Parameters.patiencesPerTurn / 2 && decisionsInView >= 2)
  }
}
