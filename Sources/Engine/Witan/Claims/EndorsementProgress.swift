/// Remembers when requests became endorsed, in order to tell a request that no quorum can prove from
/// one that waits in a slower member's backlog.
///
/// If a member declined the latter, its client would send another one. The slower member's backlog
/// would only grow, until each request was declined before that member got to it.
struct EndorsementProgress: Sendable {
  /// Both times rise from each element to the next.
  private var steps: ArraySlice<(arrival: Micros, endorsedAt: Micros)> = []

  /// Records that a request with this time of arrival has become endorsed, and forgets what
  /// happened more than `span` ago.
  mutating func record(arrival: Micros, at now: Micros, keeping span: Micros) {
    while let last = steps.last, last.arrival >= arrival { steps.removeLast() }
    steps = steps.drop { now - $0.endorsedAt > span }
    // A slice keeps the storage of the elements that it has dropped.
    if steps.startIndex > steps.count { steps = Array(steps)[...] }
    steps.append((arrival, now))
  }

  /// The latest time at which a request became endorsed that had arrived no later than `arrival`.
  func latest(forArrivalsUpTo arrival: Micros) -> Micros? {
    steps[..<steps.partitioningIndex { $0.arrival > arrival }].last?.endorsedAt
  }
}
