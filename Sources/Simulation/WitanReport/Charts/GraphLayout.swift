/// A force-directed graph layout (Fruchterman and Reingold, *Graph Drawing by Force-directed
/// Placement*, 1991).
package struct GraphLayout: Sendable {
  /// Coordinates from 0 to 1.
  private(set) var positions: [(x: Double, y: Double)]

  /// Larger graphs are drawn as a grid without links: the layout would take too long and show
  /// nothing.
  package static let most = 1_000

  /// Links that aren't steady attract only weakly.
  init(count: Int, links: [(Int, Int)], isSteady: [Bool]) {
    guard count <= Self.most, !links.isEmpty else {
      positions = Self.rows(count)
      return
    }
    // Multiples of these constants fill a square evenly and deterministically.
    positions = (0..<count).map { index in
      let (x, y) = (0.7548776662466927 * Double(index), 0.5698402909980532 * Double(index))
      return (x - x.rounded(.down), y - y.rounded(.down))
    }
    let rounds = 120
    for round in 0..<rounds {
      relax(links, isSteady, reach: 0.12 * Double(rounds - round) / Double(rounds))
    }
    fill()
  }

  private static func rows(_ count: Int) -> [(x: Double, y: Double)] {
    let columns = max(1, Int((Double(count) * 1.75).squareRoot().rounded(.up)))
    let rows = max(1, (count + columns - 1) / columns)
    return (0..<count).map { index in
      let (row, column) = index.quotientAndRemainder(dividingBy: columns)
      return ((Double(column) + 0.5) / Double(columns), (Double(row) + 0.5) / Double(rows))
    }
  }

  /// Moves each node by the forces on it, but no farther than `reach`.
  private mutating func relax(_ links: [(Int, Int)], _ isSteady: [Bool], reach: Double) {
    let count = positions.count
    let ideal = (1 / Double(count)).squareRoot()
    var forces = [(x: Double, y: Double)](repeating: (0, 0), count: count)
    for a in 0..<count {
      for b in a + 1..<count {
        let (dx, dy) = (positions[a].x - positions[b].x, positions[a].y - positions[b].y)
        let push = ideal * ideal / max(dx * dx + dy * dy, 1e-9)
        forces[a].x += dx * push
        forces[a].y += dy * push
        forces[b].x -= dx * push
        forces[b].y -= dy * push
      }
    }
    for (index, (a, b)) in links.enumerated() {
      let (dx, dy) = (positions[a].x - positions[b].x, positions[a].y - positions[b].y)
      let pull = (dx * dx + dy * dy).squareRoot() / ideal * (isSteady[index] ? 1 : 0.05)
      forces[a].x -= dx * pull
      forces[a].y -= dy * pull
      forces[b].x += dx * pull
      forces[b].y += dy * pull
    }
    for node in 0..<count {
      let force = forces[node]
      let strength = max((force.x * force.x + force.y * force.y).squareRoot(), 1e-9)
      let step = min(strength, reach) / strength
      positions[node].x += force.x * step
      positions[node].y += force.y * step
    }
  }

  /// Scales the layout to the full area.
  private mutating func fill() {
    let (xs, ys) = (positions.map(\.x), positions.map(\.y))
    guard let left = xs.min(), let right = xs.max(), let top = ys.min(), let bottom = ys.max()
    else { return }
    let (width, height) = (max(right - left, 1e-9), max(bottom - top, 1e-9))
    positions = positions.map { (($0.x - left) / width, ($0.y - top) / height) }
  }
}
