/// Runs grouped by the value of one dimension, for an analysis of variance (ε²). It works for
/// grids and random points, for numbers and names, and doesn't assume linear effects.
package struct Grouping: Sendable {
  /// The influence of a dimension on a figure.
  package struct Influence: Hashable, Sendable {
    /// The share of the variance that the dimension explains by itself, corrected for chance.
    package let share: Double
    /// Whether the figure rises with the dimension; nil for names and unclear effects.
    package let rises: Bool?
  }

  /// The runs of each group, in ascending order.
  package let groups: [[Int]]
  private let isOrdered: Bool

  /// One group per value, or groups of about the same size if there are many values.
  package init(_ positions: [Double], isOrdered: Bool) {
    self.isOrdered = isOrdered
    let order = positions.indices.sorted {
      positions[$0] == positions[$1] ? $0 < $1 : positions[$0] < positions[$1]
    }
    var groups: [[Int]] = []
    for run in order {
      if let last = groups.last?.last, positions[last] == positions[run] {
        groups[groups.count - 1].append(run)
      } else {
        groups.append([run])
      }
    }
    // With √n groups, both their number and their size grow with the number of runs.
    let most = max(2, min(12, Int(Double(positions.count).squareRoot())))
    guard groups.count > most else {
      self.groups = groups
      return
    }
    let size = (positions.count + most - 1) / most
    self.groups = groups.reduce(into: []) { merged, group in
      if let last = merged.last, last.count < size {
        merged[merged.count - 1] += group
      } else {
        merged.append(group)
      }
    }
  }

  package func influence(on values: [Double?]) -> Influence {
    let groups = groups.map { $0.compactMap { values[$0] } }.filter { !$0.isEmpty }
    let all = groups.flatMap { $0 }
    let none = Influence(share: 0, rises: nil)
    let free = Double(groups.count - 1)
    let rest = Double(all.count - groups.count)
    guard free > 0, rest > 0 else { return none }
    func mean(_ values: [Double]) -> Double { values.reduce(0, +) / Double(values.count) }
    func spread(_ values: [Double]) -> Double {
      let mean = mean(values)
      return values.reduce(0) { $0 + ($1 - mean) * ($1 - mean) }
    }
    let total = spread(all)
    let within = groups.reduce(0) { $0 + spread($1) }
    guard total > 0 else { return none }
    let share = max(0, (total - within - free * within / rest) / total)
    let ends = [mean(groups[0]), mean(groups[groups.count - 1])]
    let isClear = isOrdered && share > 0 && ends[0] != ends[1]
    return Influence(share: share, rises: isClear ? ends[1] > ends[0] : nil)
  }
}
