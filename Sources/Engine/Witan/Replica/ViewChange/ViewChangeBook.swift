/// The view-changes that a replica has received, and what else it collects to open the next view.
/// Only the latest view-change of each member is kept, so a faulty member that asks for many views,
/// or a huge one, can neither fill the memory nor displace the others (F24, F43).
struct ViewChangeBook: Sendable {
  /// A locked block that this replica has sent to a member free of its rate limit, because a new
  /// view may have to propose it.
  struct ServedBlock: Hashable, Sendable {
    let seat: Seat
    let digest: Digest
  }

  private let peers: Int
  /// The latest view-change of each member, by seat. The array is allocated only when the first one
  /// arrives.
  private var latest: [ViewChange?] = []

  /// A new-view with missing view-changes, which the replica waits for.
  var awaited: Opening?
  /// The time at which this replica last asked for a view.
  var askedAt: Micros = 0
  /// The start of the view-change timer: the time at which this replica learned that a quorum has
  /// left the earlier views. Nil until then.
  var openingSince: Micros?
  /// The blocks that this replica, as the new leader, has requested in the current retransmission
  /// round in order to open its view.
  var requestedBlocks: Set<Digest> = []
  /// The locked blocks that members have fetched free of their rate limit in this view. Each member
  /// gets each block free only once.
  var servedBlocks: Set<ServedBlock> = []

  init(peers: Int) { self.peers = peers }

  /// Clears the state that belongs to one view change, when the replica leaves or enters a view.
  /// The members' view-changes are kept.
  mutating func clearViewChangeProgress() {
    awaited = nil
    openingSince = nil
    requestedBlocks.removeAll()
    servedBlocks.removeAll()
  }

  subscript(seat: Seat) -> ViewChange? { latest.isEmpty ? nil : latest[seat.index] }

  /// Replaces a member's earlier view-change.
  mutating func store(_ viewChange: ViewChange, from seat: Seat) {
    if latest.isEmpty { latest = Array(repeating: nil, count: peers) }
    latest[seat.index] = viewChange
  }

  /// The view-changes for a view, by seat.
  func viewChanges(for view: View) -> [ViewChange] {
    latest.compactMap { $0 }.filter { $0.statement.view == view }
  }

  /// The bit of `StatusBody.held` that says whether the view-change of this seat has arrived.
  static func bit(of seat: Seat) -> UInt64 { 1 << UInt64(seat.index & 63) }

  /// A bit mask of the members whose view-change for this view or a later one has arrived. It goes
  /// into the status, so that these members don't send theirs again. Seats that are 64 apart share
  /// a bit, which is set only if all their view-changes have arrived.
  func maskOfSenders(from view: View) -> UInt64 {
    guard !latest.isEmpty else { return 0 }
    var known: UInt64 = 0
    var missing: UInt64 = 0
    for (index, viewChange) in latest.enumerated() {
      let bit = Self.bit(of: Seat(index))
      if let viewChange, viewChange.statement.view >= view { known |= bit } else { missing |= bit }
    }
    return known & ~missing
  }

  /// The voting power of the members that ask for this view.
  func power(for view: View, members: Membership) -> VotingPower {
    members.power(of: viewChanges(for: view).map(\.signer))
  }

  /// The voting power of the members that ask for this view or a later one.
  func power(from view: View, members: Membership) -> VotingPower {
    members.power(of: latest.compactMap { $0 }.filter { $0.statement.view >= view }.map(\.signer))
  }

  /// The highest view above `view` that members with more than f voting power have asked for or
  /// gone beyond, or nil. At least one of them is correct, so this replica should join them (the f
  /// + 1 rule of OSDI '99 §4.5.2, F23).
  func supportedView(above view: View, members: Membership) -> View? {
    members.credible(latest.map { $0?.statement.view }).flatMap { $0 > view ? $0 : nil }
  }
}
