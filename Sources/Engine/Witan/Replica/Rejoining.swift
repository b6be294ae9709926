/// The state of a replica that has lost its journal, and must not vote for a while.
///
/// A replica whose journal is missing or damaged may have signed anything that a correct one signs,
/// and must not contradict it. It therefore follows the others without voting, until its new votes
/// can't concern any sequence or view in which it voted before:
///
/// 1. The replica probes the members, and remembers the first executed sequence and view that each
///    reports. It waits until members with a quorum's voting power have reported sequences no
///    higher than its own latest stable checkpoint *c*, and views no higher than its own view *v*.
/// 2. It then waits until a checkpoint at *c* + window or later is stable and it has entered a view
///    after *v* + 1, or until an epoch ends whose last block that quorum hadn't executed.
///
/// **Proof.** Let *s* be the stable checkpoint that the replica knew before the loss. A quorum had
/// executed *s*. That quorum shares a correct member with the quorum of step 1, so *s* ≤ *c*. The
/// replica voted for blocks and states at most one window above *s*, and thus up to *c* + window.
/// It asked at most for the view after one that a quorum had asked for, and by the same argument
/// that view is at most *v*. All its later view-changes include a checkpoint above its earlier
/// commits. If an epoch ends after *c*, the replica hasn't voted in the next one.
///
/// The probes contain a nonce, which ensures that the answers were sent after the loss. A correct
/// member never reports a lower sequence than a checkpoint that it has voted for.
///
/// The proof assumes at most f faulty members, including this replica, in the epoch of step 1. That
/// epoch may be long over, and its members can't be slashed for false answers. The state that ends
/// the rejoining must therefore also have a timestamp from after the loss. To deceive the replica,
/// a quorum of former members would have to certify a false timestamp. They are trusted not to do
/// so during the trusting period, and a `Host` doesn't rejoin from an older state.
@_documentation(visibility: internal)
public struct Rejoining: Equatable, Sendable, Canonical {
  /// Upper bounds for the sequence and the view in which the replica may have voted before it lost
  /// its journal.
  struct Limit: Equatable, Sendable, Canonical {
    let epoch: Epoch
    let sequence: SequenceNumber
    let view: View

    init(epoch: Epoch, sequence: SequenceNumber, view: View) {
      self.epoch = epoch
      self.sequence = sequence
      self.view = view
    }

    func encode(to writer: inout ByteWriter) {
      writer.write(epoch)
      writer.write(sequence)
      writer.write(view)
    }

    init(from reader: inout ByteReader) throws(FormatError) {
      try self.init(epoch: reader.read(), sequence: reader.read(), view: reader.read())
    }
  }

  /// The executed sequence and the view that each member first reported, by seat. All reports
  /// belong to `epoch`. They aren't written to the journal.
  private var reports: [(sequence: SequenceNumber, view: View)?] = []
  private var epoch: Epoch = 0
  /// The bounds on the forgotten votes, or nil while the replica is still collecting reports.
  fileprivate(set) var limit: Limit?

  init() {}

  public static func == (a: Rejoining, b: Rejoining) -> Bool { a.limit == b.limit }

  mutating func recordStatus(_ status: Status, seat: Seat, members: Membership) {
    if reports.count != members.count || epoch != status.statement.epoch {
      reports = Array(repeating: nil, count: members.count)
      epoch = status.statement.epoch
    }
    // Keep only a member's first report. Ignore a member that is rejoining too, because it has also
    // forgotten how far it had come.
    guard reports[seat.index] == nil, status.body.standing != .rejoining else { return }
    // Take the member's stable checkpoint if that is higher than its execution. A member that
    // restarted during a state transfer may have executed more before than it reports.
    let sequence = max(status.statement.sequence, status.body.stable)
    reports[seat.index] = (sequence, status.statement.view)
  }

  /// Sets `limit` once members with a quorum's voting power have reported positions at or below
  /// `stable` and `view`. The forgotten votes then lie at most one window and one view beyond
  /// these.
  mutating func boundForgottenVotes(
    stable: SequenceNumber, view: View, epoch: Epoch, members: Membership, window: UInt64
  ) {
    guard limit == nil, self.epoch == epoch, reports.count == members.count else { return }
    let power = zip(members.members, reports).reduce(VotingPower(0)) { sum, entry in
      guard let report = entry.1, report.sequence <= stable, report.view <= view else { return sum }
      return sum + entry.0.power
    }
    guard members.quorum.isReached(by: power) else { return }
    limit = Limit(epoch: epoch, sequence: stable.advanced(by: window), view: view.next)
  }

  public func encode(to writer: inout ByteWriter) { writer.write(limit) }

  public init(from reader: inout ByteReader) throws(FormatError) {
    limit = try reader.readOptional("limit of a rejoining")
  }
}

extension Replica {
  /// Tries to bound the forgotten votes when an epoch ends. If a quorum had reported that it hadn't
  /// executed the epoch's last block, this replica can't have voted in the next epoch. The reported
  /// views don't matter, because the next epoch starts again in view 0.
  mutating func boundForgottenVotesAtEpochEnd() {
    guard let end = lineage.change(to: epoch.next)?.certificate.sequence else { return }
    rejoining?.boundForgottenVotes(
      stable: end.previous, view: View(.max), epoch: position.epoch, members: position.members,
      window: 0)
  }

  /// Advances the rejoining, and lets the replica vote again once the stable checkpoint and the
  /// view, or the epoch, have passed everything that it may have voted on before it lost its
  /// journal.
  mutating func endRejoiningIfSafe(into effects: inout Effects) {
    guard let before = rejoining else { return }
    let lostAt = timeOfDay - Duration(now - rounds.start)
    var rejoining = before
    var isOver = false
    if let limit = rejoining.limit, epoch > limit.epoch {
      isOver = lineage.change(to: epoch)?.certificate.summary.timestamp ?? 0 > lostAt
      // The limit belongs to an epoch that has ended. If the present epoch began before the journal
      // was lost, the limit came from former members and can't be trusted, so a new one has to be
      // found.
      rejoining.limit = nil
    }
    rejoining.boundForgottenVotes(
      stable: window.low, view: view, epoch: epoch, members: members, window: parameters.window)
    if let limit = rejoining.limit, window.low >= limit.sequence, votedView > limit.view {
      isOver = isOver || stable?.summary.timestamp ?? 0 > lostAt
    }
    self.rejoining = isOver ? nil : rejoining
    if self.rejoining != before { effects.append(.persist(.rejoining(self.rejoining))) }
    guard isOver else { return }
    updateOwnSeat()
    effects.report(.votesAgain)
    sendStatus(into: &effects)
    advanceSlots(from: window.low.next, into: &effects)
  }
}
