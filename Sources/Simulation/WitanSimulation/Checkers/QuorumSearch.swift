import Witan

/// Searches for a quorum whose members are all connected, by excluding members.
struct QuorumSearch {
  /// Members with the same connections, among themselves and to others. A quorum contains all of
  /// them or none.
  struct Circle {
    let nodes: [Int]
    let power: VotingPower
    /// The nodes connected to each of them, including themselves.
    let heard: NodeSet

    func hears(_ other: Circle) -> Bool { heard.contains(other.nodes[0]) }
  }

  /// The voting power of a quorum.
  let threshold: VotingPower
  /// The number of pairs to examine before giving up. A few cuts make a few circles; only dozens of
  /// members with individual cuts would take too long.
  private var budget = 1 << 20

  init(threshold: VotingPower) { self.threshold = threshold }

  /// Circles that form a connected quorum; nil if there are none.
  mutating func quorum(of circles: [Circle]) -> [Circle]? {
    budget -= circles.count * circles.count
    guard budget > 0 else { return nil }
    // Of two circles that aren't connected, one must be excluded.
    var rest = circles
    var lost = VotingPower(0)
    var pair: (Circle, Circle)?
    while let one = rest.popLast() {
      guard let index = rest.firstIndex(where: { !one.hears($0) }) else { continue }
      let other = rest.remove(at: index)
      lost = lost + min(one.power, other.power)
      pair = pair ?? (one, other)
    }
    guard circles.reduce(0, { $0 + $1.power }) >= threshold + lost else { return nil }
    guard let (one, other) = pair else { return circles }
    return quorum(of: circles.filter { $0.nodes != one.nodes })
      ?? quorum(of: circles.filter { $0.nodes != other.nodes })
  }
}
