/// Counts the retransmission rounds, in which a replica asks for what it lacks. The counters rotate
/// its queries among the peers, so that it doesn't keep asking a faulty one.
struct StatusRounds: Sendable {
  /// A number that identifies this run of the replica. Peers echo it in their answers to probes, so
  /// that answers meant for a process before a restart can be ignored.
  var nonce: UInt64 = 0
  /// The time at which the replica started.
  var start: Micros = 0
  var number: UInt64 = 0
  var beganAt: Micros = 0
  /// The number of regular statuses, which are sent about once a second even by an idle replica,
  /// and the time of the last one.
  var regulars: UInt64 = 0
  var regularAt: Micros = 0
  /// The number of queries for a manifest so far, which selects the peers for the next query. Using
  /// the round number could skip some peers for ever, because an idle replica asks only in some
  /// rounds.
  var manifestQueries = 0
  /// The number of statuses so far, including the regular ones.
  private var statuses = 0

  /// The number of statuses in a row that together reach all members. If one status isn't enough,
  /// the last one of a pass reaches the first member again, which is the last of the next pass.
  static func statusesPerPass(among members: Int) -> Int {
    members <= StatusBody.seatsAsked ? 1 : members / StatusBody.seatsAsked + 1
  }

  /// The seats (indices of members) that receive the next status: all of a small network, and the
  /// next few of a large one. The caller takes them modulo `count`.
  mutating func nextSeats(among count: Int) -> Range<Int> {
    let asked = min(count, StatusBody.seatsAsked)
    let (pass, step) = statuses.quotientAndRemainder(dividingBy: Self.statusesPerPass(among: count))
    statuses += 1
    // Start each pass one seat later. Only the first receivers of a status are asked for blocks, and
    // without the shift these would always be the same few members.
    let first = (pass + step * asked) % count
    return first..<first + asked
  }
}
