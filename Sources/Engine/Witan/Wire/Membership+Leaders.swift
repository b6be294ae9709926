/// A weighted round robin: the leader of each view.
///
/// The seats are split into even and odd ones, which share the views in proportion to their voting
/// power and as evenly as possible. Each half is split in the same way. So a member's number of
/// turns stays close to its share in any range of views, however it splits its stake. With equal
/// powers, the seats follow each other in order.
package struct LeaderOrder: Sendable {
  /// The voting power of each group of seats. Element `step + seat` is for `seat`, `seat + step`,
  /// `seat + 2 * step` and so on, where `step` is a power of two.
  private var sums: [UInt64]
  /// The position of view 0 in the order.
  private var offset: UInt64 = 0

  /// `powers` are by seat, and their total is from 1 to `VotingPower.totalLimit`. View 0 is a turn
  /// of `first`.
  package init(powers: [VotingPower], first: Seat) {
    var leaves = 1
    while leaves < powers.count { leaves *= 2 }
    sums = Array(repeating: 0, count: 2 * leaves)
    for (seat, power) in powers.enumerated() { sums[leaves + seat] = power.rawValue }
    for step in sequence(first: leaves / 2, next: { $0 / 2 }).prefix(while: { $0 > 0 }) {
      for seat in 0..<step { sums[step + seat] = sums[2 * step + seat] + sums[3 * step + seat] }
      // The inverse of a step in `leader(of:)`.
      let half = UInt128(max(1, sums[2 * step + first.index % (2 * step)]))
      let product = UInt128(sums[step + first.index % step]) * UInt128(2 * offset + 1)
      offset = UInt64((first.index & step == 0 ? max(1, product) - 1 : product) / (2 * half))
    }
  }

  package func leader(of view: View) -> Seat {
    guard sums[1] > 0 else { return Seat(0) }
    var position = UInt128((view.rawValue % sums[1] + offset) % sums[1])
    var seat = 0
    var step = 1
    while 2 * step < sums.count {
      let even = UInt128(sums[2 * step + seat])
      let both = UInt128(sums[step + seat])
      // The even half's turns before this position, rounded to the nearest number.
      let (turns, rest) = (2 * position * even + both).quotientAndRemainder(dividingBy: 2 * both)
      if rest + 2 * even >= 2 * both {
        position = turns
      } else {
        position -= turns
        seat += step
      }
      step *= 2
    }
    return Seat(seat)
  }
}

/// The first leader of each epoch: a weighted round robin over epochs.
///
/// The member with the highest credit leads view 0, and pays one turn for it. With each epoch, all
/// members earn their share of a turn. No block has any influence, so that a leader that ends an
/// epoch can't choose its successor.
extension Membership {
  /// The credit for one turn.
  private static let turn: UInt64 = 1 << 32
  /// The highest credit. Only differences matter, so that credits are shifted to end here.
  static let creditLimit = 4 * turn

  @inline(__always)
  public func leader(of view: View) -> Seat { order.leader(of: view) }

  /// The membership of the next epoch. New members start behind all others.
  public func successor(_ next: [Member]) throws(ImpossibleMembership) -> Membership {
    try successor(Membership(next).members, parameters: parameters)
  }

  /// The same with learners, which have no credit, and with other parameters.
  package func successor(
    _ next: [Member], parameters: Parameters?
  ) throws(ImpossibleMembership) -> Membership {
    let first = leader(of: 0)
    let earned = zip(members, credits).enumerated().map { index, entry in
      let share = UInt128(entry.0.power.rawValue) * UInt128(Self.turn)
      return entry.1 + UInt64(share / UInt128(quorum.total.rawValue))
        + (index == first.index ? 0 : Self.turn)
    }
    let last = max(1, zip(members, earned).filter { $0.0.power > 0 }.map(\.1).min() ?? 0) - 1
    let kept = next.sorted { $0.id < $1.id }.map { member -> UInt64? in
      guard member.power > 0 else { return nil }
      return seat(of: member.id).flatMap { self[$0].power > 0 ? earned[$0.index] : nil } ?? last
    }
    let highest = kept.compactMap(\.self).max() ?? 0
    let credits = kept.map {
      $0.map { Self.creditLimit - min(Self.creditLimit, highest - $0) } ?? 0
    }
    return try Membership(next, credits: credits, parameters: parameters)
  }
}
