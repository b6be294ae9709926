import Witan

/// When the network reached each of its latest blocks. That tells for how long a member has been
/// behind, which means the same whether blocks take a millisecond or a second.
struct ExecutionFrontier {
  /// The time between two entries, and their number. Longer lags than these cover are understated.
  private static let step = Micros.milliseconds(250)
  private static let limit = 2_400

  /// In ascending order: a block, and a time by which a correct member had executed it.
  private var entries: [(block: SequenceNumber, at: Micros)] = []

  /// Records how far members with more than f voting power have executed. Fewer might be lying, and
  /// make all others look slow.
  mutating func record(
    _ executed: [ReplicaID: SequenceNumber], among members: Membership, at now: Micros
  ) {
    guard let block = members.credible(members.members.map { executed[$0.id] }),
      entries.last.map({ block > $0.block && now >= $0.at + Self.step }) ?? true
    else { return }
    if entries.count == Self.limit { entries.removeFirst() }
    entries.append((block, now))
  }

  /// The time for which a member had been behind when it had executed only up to this block.
  func lag(after block: SequenceNumber, at time: Micros) -> Micros {
    // Most members are up to date, so the search begins at the end.
    let next = entries.lastIndex { $0.block <= block }.map { $0 + 1 } ?? 0
    return next < entries.count ? time - entries[next].at : 0
  }
}
