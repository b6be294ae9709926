import WitanCrypto

/// The time during which a replica without its journal doesn't vote.
///
/// A replica whose journal is missing or damaged may have signed anything that a correct one signs,
/// and must not contradict it. It follows the others without a seat until none of its new votes can
/// concern what it voted on before:
///
/// 1. It collects the positions that members report after its start, and remembers the first of each.
///    Members with a quorum's voting power must have reported executed blocks up to its latest stable
///    checkpoint *c* at most, and views up to its own view *v* at most.
/// 2. Then it waits until a checkpoint at *c* + window is stable and the view has passed *v* + *r* + 1,
///    or until an epoch ends. Here *r* is the largest number of successive views whose leaders may
///    all be faulty.
///
/// **Proof.** Let *s* be the stable checkpoint that the replica knew before the loss. A quorum had
/// executed *s*. It shares a correct member with the quorum of step 1, so that *s* ≤ *c*. The replica
/// voted for blocks and states at most one window above *s*, and thus up to *c* + window. It asked
/// only for the next view after one that a quorum had asked for, and passed over at most *r* leaders.
/// The same argument shows that the quorum had asked for *v* at most. All later view-changes include
/// a checkpoint above its earlier commits. An epoch that ends after *c* is one in which the replica
/// hasn't voted.
///
/// The argument needs reports from after the loss: the transport must not deliver earlier messages.
/// It also counts the replica as faulty. As long as such replicas and Byzantine members have at most f
/// voting power together, the others continue without them, and the silence ends. A correct member
/// never reports less than a checkpoint that it voted for: after a restart it first executes up to there.
public struct Silence: Equatable, Sendable, Canonical {
  /// The last place where the replica may have voted.
  struct Limit: Equatable, Sendable, Canonical {
    let epoch: Epoch
    let sequence: SequenceNumber
    let view: View

    init(epoch: Epoch, sequence: SequenceNumber, view: View) {
      (self.epoch, self.sequence, self.view) = (epoch, sequence, view)
    }

    func encode(to writer: inout ByteWriter) {
      writer.write(epoch)
      writer.write(sequence)
      writer.write(view)
    }

    init(from reader: inout ByteReader) throws(Malformed) {
      try self.init(epoch: reader.read(), sequence: reader.read(), view: reader.read())
    }
  }

  /// The first position of each member, by seat. They belong to one epoch, and aren't stored.
  private var reports: [(sequence: SequenceNumber, view: View)?] = []
  private var epoch: Epoch = 0
  /// Nil in step 1.
  private(set) var limit: Limit?

  init() {}

  public static func == (a: Silence, b: Silence) -> Bool { a.limit == b.limit }

  mutating func note(_ status: Status, seat: Seat, members: Membership) {
    if reports.count != members.count || epoch != status.statement.epoch {
      reports = Array(repeating: nil, count: members.count)
      epoch = status.statement.epoch
    }
    guard reports[seat.index] == nil else { return }
    // A member that restarted during a state transfer may have executed more before.
    let sequence = max(status.statement.sequence, status.body.stable)
    reports[seat.index] = (sequence, status.statement.view)
  }

  /// Ends step 1 if the known positions suffice. Returns false if they don't.
  mutating func findLimit(
    stable: SequenceNumber, view: View, epoch: Epoch, members: Membership, window: UInt64
  ) -> Bool {
    guard limit == nil, self.epoch == epoch, reports.count == members.count else { return false }
    let power = zip(members.members, reports).reduce(VotingPower(0)) { sum, entry in
      guard let report = entry.1, report.sequence <= stable, report.view <= view else { return sum }
      return sum + entry.0.power
    }
    guard members.quorum.isReached(by: power) else { return false }
    limit = Limit(
      epoch: epoch, sequence: stable.advanced(by: window),
      view: view.advanced(by: members.longestFaultyRun + 1))
    return true
  }

  /// Whether nothing that the replica signs from here on can concern an earlier vote.
  func isOver(stable: SequenceNumber, view: View, epoch: Epoch) -> Bool {
    guard let limit else { return false }
    return epoch > limit.epoch || (stable >= limit.sequence && view > limit.view)
  }

  public func encode(to writer: inout ByteWriter) { writer.write(limit) }

  public init(from reader: inout ByteReader) throws(Malformed) {
    limit = try reader.readOptional("limit of a silence")
  }
}

extension Replica {
  /// Regains the seat when the silence is over.
  mutating func endSilence(into effects: inout Effects) {
    guard var silence else { return }
    if silence.findLimit(
      stable: window.low, view: view, epoch: epoch, members: members, window: parameters.window)
    {
      self.silence = silence
      effects.append(.persist(.silence(silence)))
    }
    guard silence.isOver(stable: window.low, view: view, epoch: epoch) else { return }
    self.silence = nil
    effects.append(.persist(.silence(nil)))
    setEpoch(epoch, members: members)
    effects.report(.votesAgain)
    advance(from: window.low.next, into: &effects)
  }
}
