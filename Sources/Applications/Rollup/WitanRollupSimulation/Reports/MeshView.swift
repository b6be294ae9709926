import WitanEvents
import WitanRollupEvents

/// The mesh of validators: links, presence and partitions.
package struct MeshView: EventView {
  package private(set) var links: [(Int, Int)] = []
  package private(set) var isOnline: [Bool] = []
  /// The side of each validator in a partition.
  private var sides: [UInt64] = []

  /// A larger number is an error in the file, and no memory is allocated for it.
  private static let most = 1 << 20

  package mutating func add(_ event: Event) {
    let node = Int(event.subject.rawValue)
    switch event.kind {
    case .simulationStart:
      let count = min(Int(clamping: event.value), Self.most)
      links = []
      isOnline = Array(repeating: true, count: count)
      sides = Array(repeating: 0, count: count)
    case .meshLink:
      let (a, b) = (Int(event.actor.rawValue), Int(event.subject.rawValue))
      if isOnline.indices.contains(a), isOnline.indices.contains(b) { links.append((a, b)) }
    case .nodeOnline, .nodeOffline:
      if isOnline.indices.contains(node) { isOnline[node] = event.kind == .nodeOnline }
    case .sideTaken:
      if sides.indices.contains(node) { sides[node] = event.value }
    default: break
    }
  }

  /// The connected component of each validator, 0 for the largest; nil for validators that are
  /// offline. Components of equal size are ordered by their lowest number.
  package var parts: [Int?] {
    // Union–find: each node points towards the lowest one of its component.
    var roots = Array(isOnline.indices)
    func root(_ node: Int) -> Int {
      var node = node
      while roots[node] != node {
        roots[node] = roots[roots[node]]
        node = roots[node]
      }
      return node
    }
    for (a, b) in links where isOnline[a] && isOnline[b] && sides[a] == sides[b] {
      let (one, other) = (root(a), root(b))
      roots[max(one, other)] = min(one, other)
    }
    var sizes = [Int](repeating: 0, count: roots.count)
    for node in roots.indices where isOnline[node] { sizes[root(node)] += 1 }
    let order = sizes.indices.filter { sizes[$0] > 0 }
      .sorted { sizes[$0] == sizes[$1] ? $0 < $1 : sizes[$0] > sizes[$1] }
    var ranks = [Int](repeating: 0, count: roots.count)
    for (rank, node) in order.enumerated() { ranks[node] = rank }
    return roots.indices.map { isOnline[$0] ? ranks[root($0)] : nil }
  }
}
