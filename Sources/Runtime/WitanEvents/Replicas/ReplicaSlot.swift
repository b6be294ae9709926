import Witan

/// A replica's progress at one sequence number, with the votes that it has.
public struct ReplicaSlot: Sendable {
  public enum Stage: String, CaseIterable, Sendable {
    /// No proposal in this view.
    case open
    case proposed
    case refused
    /// The replica has a prepared certificate.
    case prepared
    /// The replica has a commit certificate.
    case decided
    case executed
  }

  struct Ballot: Hashable {
    let kind: StatementKind
    let view: View
    let block: UInt64
  }

  public private(set) var stage = Stage.open
  /// The digest's first bytes of the decided or proposed block, or else of the block that the
  /// replica is locked on.
  public private(set) var block: UInt64?
  /// The view of the last prepared certificate. Proposals of later views must match its block.
  public private(set) var lockedIn: View?
  private var view: View?
  private var votes: [Ballot: [ReplicaID]] = [:]

  /// The members whose prepares it has.
  public var prepares: [ReplicaID] { voters(.prepare) }
  /// The members whose commits it has.
  public var commits: [ReplicaID] { voters(.commit) }

  private func voters(_ kind: StatementKind) -> [ReplicaID] {
    guard let view, let block else { return [] }
    return votes[Ballot(kind: kind, view: view, block: block)]?.sorted() ?? []
  }

  /// Whether there is anything to show.
  var isVisible: Bool { stage != .open || lockedIn != nil || !votes.isEmpty }

  private var isOver: Bool { stage == .decided || stage == .executed }

  // MARK: Updates

  /// Starts another view. Decisions hold in all views; votes must be repeated.
  mutating func begin(_ view: View) {
    guard self.view != view else { return }
    guard !isOver else { return }
    votes = votes.filter { $0.key.view >= view }
    stage = .open
    self.view = nil
    if lockedIn == nil { block = nil }
  }

  mutating func propose(_ block: UInt64, in view: View) {
    self.block = block
    self.view = view
    if !isOver { stage = .proposed }
  }

  mutating func refuse() { reach(.refused) }

  mutating func prepare(in view: View) {
    reach(.prepared)
    lockedIn = view
  }

  mutating func decide(_ block: UInt64, in view: View) {
    self.block = block
    self.view = max(view, self.view ?? view)
    lockedIn = max(view, lockedIn ?? view)
    reach(.decided)
  }

  mutating func execute(_ block: UInt64) {
    self.block = block
    reach(.executed)
  }

  private mutating func reach(_ stage: Stage) {
    // A decision is final.
    if !isOver || stage == .executed { self.stage = stage }
  }

  mutating func vote(_ ballot: Ballot, of voter: ReplicaID) {
    if votes[ballot]?.contains(voter) != true { votes[ballot, default: []].append(voter) }
  }

  /// The leader's pre-prepare counts as its prepare.
  mutating func voteOfLeader(_ leader: ReplicaID, in view: View) {
    guard let block, self.view == view else { return }
    vote(Ballot(kind: .prepare, view: view, block: block), of: leader)
  }

  /// After a restart, votes and proposals are lost; locks and decisions are in the journal.
  /// Blocks after the state on disk are executed again.
  mutating func remember(isInState: Bool) {
    votes = [:]
    if stage == .refused || stage == .proposed { stage = .open }
    if stage == .executed, !isInState { stage = .decided }
  }
}
