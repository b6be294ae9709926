/// The last executed sequence, as reported by the members. A sequence counts only if members with
/// more than f voting power report it or a later one: one of them is correct, so that a Byzantine
/// member can neither speed a client up nor delay it.
struct ReportedProgress: Sendable {
  private var reports: [SequenceNumber?]
  /// The voting power of the members that have reported since the last `removeReports`.
  private(set) var heard: VotingPower = 0
  /// The highest sequence so far that a correct member is known to have executed.
  private(set) var known: SequenceNumber

  init(peers: Int, known: SequenceNumber = 0) {
    reports = Array(repeating: nil, count: peers)
    self.known = known
  }

  /// Records a member's report.
  mutating func record(_ sequence: SequenceNumber, of seat: Seat, members: Membership) {
    guard let report = reports[seat.index] else {
      reports[seat.index] = sequence
      heard += members[seat].power
      return
    }
    reports[seat.index] = max(report, sequence)
  }

  /// Records a sequence that is proven to be executed.
  mutating func raise(to sequence: SequenceNumber) { known = max(known, sequence) }

  /// Removes all reports, but keeps the credible sequence.
  mutating func removeReports() {
    for index in reports.indices { reports[index] = nil }
    heard = 0
  }

  /// The highest sequence that members with more than f voting power have reached.
  ///
  /// Once a quorum has reported, the result is at least the lowest report of a correct member, so
  /// faulty members can't hold it back.
  mutating func credibleSequence(among members: Membership) -> SequenceNumber {
    if let report = members.credible(reports) { raise(to: report) }
    return known
  }
}
