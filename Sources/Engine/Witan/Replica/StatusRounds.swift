/// Counts the rounds in which a replica asks for what it lacks, so that it asks other peers each
/// time.
struct StatusRounds: Sendable {
  /// Distinguishes this start of the replica from earlier ones, in the answers to its probes.
  var nonce: UInt64 = 0
  /// The time at which the replica started.
  var start: Micros = 0
  var number: UInt64 = 0
  var beganAt: Micros = 0
  /// The number of regular statuses, and the time of the last one.
  var regulars: UInt64 = 0
  var regularAt: Micros = 0
  /// The number of queries for manifests. The number of the round won't do to choose their
  /// receivers: an idle replica asks only in some.
  var manifestQueries = 0
  /// The first seat that receives the next status.
  private var firstAsked = 0
  /// The number of times that all seats have received a status.
  private var laps = 0

  /// The seats that receive the next status: all of a small network, and a few of a large one.
  mutating func nextSeats(among count: Int) -> Range<Int> {
    let asked = StatusBody.seatsAsked
    let first = firstAsked % count
    firstAsked = first + (count > asked ? asked : 1)
    // Each lap starts one seat later. Otherwise the same few members would always be asked for
    // blocks if the number of members is a multiple of `seatsAsked`.
    if count > asked, firstAsked >= count {
      laps += 1
      firstAsked = laps % count
    }
    return first..<first + min(count, asked)
  }
}
