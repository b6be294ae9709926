/// The latest view-change of each member. A member with a huge view number occupies only its own
/// place (F24, F43). The book also has what a replica gathers to open the next view.
struct ViewChangeBook: Sendable {
  /// A block that a member got because a view may have to propose it.
  struct ServedBlock: Hashable, Sendable {
    let seat: Seat
    let digest: Digest
  }

  private let peers: Int
  /// By seat. Empty until the first view-change: most epochs have none.
  private var latest: [ViewChange?] = []

  /// A new-view with missing view-changes, which the replica waits for.
  var awaited: Opening?
  /// The time since which a quorum is known to wait for the view to open.
  var openingSince: Micros?
  /// The blocks that this replica has requested in this round to open a view.
  var requestedBlocks: Set<Digest> = []
  /// The blocks that members got in this view because this replica is locked on them.
  var servedBlocks: Set<ServedBlock> = []

  init(peers: Int) { self.peers = peers }

  /// The replica leaves or enters a view.
  mutating func endView() {
    awaited = nil
    openingSince = nil
    requestedBlocks.removeAll()
    servedBlocks.removeAll()
  }

  subscript(seat: Seat) -> ViewChange? { latest.isEmpty ? nil : latest[seat.index] }

  /// Replaces a member's earlier view-change.
  mutating func keep(_ viewChange: ViewChange, from seat: Seat) {
    if latest.isEmpty { latest = Array(repeating: nil, count: peers) }
    latest[seat.index] = viewChange
  }

  /// The view-changes for a view, by seat.
  func viewChanges(for view: View) -> [ViewChange] {
    latest.compactMap { $0 }.filter { $0.statement.view == view }
  }

  /// The bit in a status for the view-change of a seat.
  static func bit(of seat: Seat) -> UInt64 { 1 << UInt64(seat.index & 63) }

  /// The bits of the members whose view-change for this view or a later one is here. Seats 64 apart
  /// share a bit, which is set if all their view-changes are here.
  func heard(from view: View) -> UInt64 {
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

  /// The highest view that members with more than f voting power ask for, or have gone beyond. A
  /// correct one among them has left every earlier view (the f + 1 rule of OSDI '99 §4.5.2, F23).
  func supportedView(above view: View, members: Membership) -> View? {
    members.credible(latest.map { $0?.statement.view }).flatMap { $0 > view ? $0 : nil }
  }
}
