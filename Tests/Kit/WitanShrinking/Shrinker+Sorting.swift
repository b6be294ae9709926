import WitanDraw

/// A pass that reorders choices.
extension Shrinker {
  /// Sorts the children of each span, all at once or by exchanging neighbours.
  mutating func sortChildren() {
    var parent = -1
    while parent < best.spans.count, !isSpent {
      for label in labels(within: parent) { sort(label, within: parent) }
      parent += 1
    }
  }

  private func labels(within parent: Int) -> [UInt64] {
    var labels: [UInt64] = []
    for child in best.children(of: parent) where !labels.contains(best.spans[child].label) {
      labels.append(best.spans[child].label)
    }
    return labels
  }

  private func ranges(_ label: UInt64, within parent: Int) -> [Range<Int>] {
    guard parent < best.spans.count else { return [] }
    return best.children(of: parent).filter { !best.endsList($0) }.map { best.spans[$0] }
      .filter { $0.label == label && !$0.range.isEmpty }.map(\.range)
  }

  private mutating func sort(_ label: UInt64, within parent: Int) {
    let ranges = ranges(label, within: parent)
    let parts = ranges.map { Array(values[$0]) }
    guard parts.count > 1, !consider(arranged(parts.sorted(by: precedes), in: ranges)) else {
      return
    }
    // Moves each part forward past more complex ones.
    var index = 1
    while index < self.ranges(label, within: parent).count, !isSpent {
      var position = index
      while position > 0, exchange(position - 1, position, label, within: parent) { position -= 1 }
      index += 1
    }
  }

  private mutating func exchange(
    _ one: Int, _ other: Int, _ label: UInt64, within parent: Int
  ) -> Bool {
    let ranges = ranges(label, within: parent)
    guard other < ranges.count else { return false }
    var parts = ranges.map { Array(values[$0]) }
    guard precedes(parts[other], parts[one]) else { return false }
    parts.swapAt(one, other)
    return consider(arranged(parts, in: ranges))
  }

  private func precedes(_ one: [UInt64], _ other: [UInt64]) -> Bool {
    one.lexicographicallyPrecedes(other)
  }

  /// The best choices with the contents of some ranges replaced.
  private func arranged(_ parts: [[UInt64]], in ranges: [Range<Int>]) -> [UInt64] {
    let values = values
    var result = [UInt64]()
    var end = 0
    for (part, range) in zip(parts, ranges) {
      result += values[end..<range.lowerBound] + part
      end = range.upperBound
    }
    return result + values[end...]
  }
}

/// A pass that changes the shape of trees.
extension Shrinker {
  private enum Token: Hashable {
    case open, close
    case choice(UInt64)
  }

  /// Tries the trees that result from exchanging branches, also several times in a row: the trees in
  /// between may pass.
  mutating func exchangeBranches() {
    let spans = best.spans
    guard
      let root = spans.indices.first(where: { parent in
        best.children(of: parent).count { spans[$0].label == spans[parent].label } > 1
      }), spans[root].range.count <= 64
    else { return }
    var trees = [tokens(of: root)]
    var seen = Set(trees)
    var next = 0
    while next < trees.count, trees.count < 64 {
      trees += Self.exchanges(in: trees[next]).filter { seen.insert($0).inserted }
      next += 1
    }
    let candidates = trees.map { tree in
      Choices(tree.compactMap { if case .choice(let value) = $0 { value } else { nil } })
    }
    _ = candidates.sorted().contains { tree in
      consider { $0.replaceSubrange(spans[root].range, with: tree.values) }
    }
  }

  private func tokens(of index: Int) -> [Token] {
    let span = best.spans[index]
    var result = [Token.open]
    var end = span.range.lowerBound
    for child in best.children(of: index) where best.spans[child].label == span.label {
      result +=
        values[end..<best.spans[child].range.lowerBound].map(Token.choice) + tokens(of: child)
      end = best.spans[child].range.upperBound
    }
    return result + values[end..<span.range.upperBound].map(Token.choice) + [.close]
  }

  private static func exchanges(in tree: [Token]) -> [[Token]] {
    var starts = [Int]()
    var branches = [ClosedRange<Int>]()
    for (index, token) in tree.enumerated() {
      if token == .open { starts.append(index) }
      if token == .close, let start = starts.popLast() { branches.append(start...index) }
    }
    return branches.flatMap { one in
      branches.filter { $0.lowerBound > one.upperBound }.map { other in
        var result = tree
        result.replaceSubrange(other, with: tree[one])
        result.replaceSubrange(one, with: tree[other])
        return result
      }
    }
  }
}
