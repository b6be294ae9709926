/// The members' answers to one question. Only a member's latest answer counts, so that none counts
/// twice (F13).
struct ClaimTally<Claim: Hashable & Sendable>: Sendable {
  private var claims: [Claim?]
  private var powers: [Claim: VotingPower] = [:]
  /// The voting power of all members that have answered.
  private(set) var heard: VotingPower = 0

  init(peers: Int) { claims = Array(repeating: nil, count: peers) }

  func claim(of seat: Seat) -> Claim? { claims[seat.index] }

  func power(of claim: Claim) -> VotingPower { powers[claim] ?? 0 }

  /// Replaces a member's claim. Returns the voting power of all members with the same claim.
  mutating func record(_ claim: Claim, of seat: Seat, members: Membership) -> VotingPower {
    let power = members[seat].power
    if let earlier = claims[seat.index] {
      let left = (powers[earlier] ?? power).rawValue - power.rawValue
      powers[earlier] = left == 0 ? nil : VotingPower(left)
    } else {
      heard += power
    }
    claims[seat.index] = claim
    let sum = (powers[claim] ?? 0) + power
    powers[claim] = sum
    return sum
  }

  /// Whether some claim could still reach a quorum if all remaining members agreed with it.
  func canAgree(_ quorum: Quorum) -> Bool {
    let silent = quorum.total.rawValue - heard.rawValue
    // The maximum doesn't depend on the order of the values.
    let best = powers.values.max() ?? 0
    return quorum.isReached(by: best + VotingPower(silent))
  }
}

/// The last executed sequence, as reported by the members. A sequence counts only if members with
/// more than f voting power report it or a later one: one of them is correct, so that a Byzantine
/// member can neither speed a client up nor delay it.
struct ExecutedClaims: Sendable {
  private var claims: [SequenceNumber?]
  /// The voting power of the members that have reported since the last `forget`.
  private(set) var heard: VotingPower = 0
  /// The latest credible sequence so far.
  private(set) var floor: SequenceNumber

  init(peers: Int, floor: SequenceNumber = 0) {
    claims = Array(repeating: nil, count: peers)
    self.floor = floor
  }

  /// Records a member's report.
  mutating func record(_ sequence: SequenceNumber, of seat: Seat, members: Membership) {
    guard let claim = claims[seat.index] else {
      claims[seat.index] = sequence
      heard += members[seat].power
      return
    }
    claims[seat.index] = max(claim, sequence)
  }

  /// Records a sequence that is proven to be executed.
  mutating func raise(to sequence: SequenceNumber) { floor = max(floor, sequence) }

  /// Removes all reports, but keeps the credible sequence.
  mutating func forget() {
    for index in claims.indices { claims[index] = nil }
    heard = 0
  }

  /// The highest sequence that members with more than f voting power have reached.
  ///
  /// Once a quorum has reported, this is at least the lowest report of a correct member.
  mutating func credible(_ members: Membership) -> SequenceNumber {
    if let claim = members.credible(claims) { raise(to: claim) }
    return floor
  }
}
