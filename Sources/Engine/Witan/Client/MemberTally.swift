/// The members' answers to one question. Only a member's latest answer counts, so that none counts
/// twice (F13).
struct MemberTally<Content: Hashable & Sendable>: Sendable {
  private var contents: [Content?]
  private var powers: [Content: VotingPower] = [:]
  /// The voting power of all members that have answered.
  private(set) var heard: VotingPower = 0

  init(peers: Int) { contents = Array(repeating: nil, count: peers) }

  func content(of seat: Seat) -> Content? { contents[seat.index] }

  func power(of content: Content) -> VotingPower { powers[content] ?? 0 }

  /// Replaces a member's answer. Returns the voting power of all members with the same content.
  mutating func record(_ content: Content, of seat: Seat, members: Membership) -> VotingPower {
    let power = members[seat].power
    if let earlier = contents[seat.index] {
      let left = (powers[earlier] ?? power).rawValue - power.rawValue
      powers[earlier] = left == 0 ? nil : VotingPower(left)
    } else {
      heard += power
    }
    contents[seat.index] = content
    let sum = (powers[content] ?? 0) + power
    powers[content] = sum
    return sum
  }

  /// Whether some content could still reach a quorum if all remaining members agreed with it.
  func canAgree(_ quorum: Quorum) -> Bool {
    let silent = quorum.total.rawValue - heard.rawValue
    // The maximum doesn't depend on the order of the values.
    let best = powers.values.max() ?? 0
    return quorum.isReached(by: best + VotingPower(silent))
  }
}
