import WitanDraw

/// Passes that remove choices.
extension Shrinker {
  /// Removes children of each span. This shortens collections and command lists. Unless it is
  /// thorough, it leaves a list after two children in a row that are needed.
  mutating func deleteChildren(thoroughly: Bool = false) {
    var parent = -1
    while parent < best.spans.count, !isSpent {
      deleteChildren(of: parent, thoroughly: thoroughly)
      parent += 1
    }
  }

  /// Keeps only the first two children, or four, or eight. Then removes the others from the last to
  /// the first, twice as many after each success.
  private mutating func deleteChildren(of parent: Int, thoroughly: Bool) {
    if improvements == 0, case let children = removable(in: parent), children.count > 2 {
      // Often the values don't matter.
      var candidate = best.entries.map { $0.isNumber ? 0 : $0.value }
      candidate.removeSubranges(RangeSet(children[2...]))
      _ = consider(candidate)
    }
    var kept = 2
    while case let children = removable(in: parent), 2 * kept <= children.count,
      !delete(children[kept...], of: parent)
    {
      kept *= 2
    }
    var end = Int.max
    var size = 1
    var misses = 0
    while !isSpent {
      let children = removable(in: parent)
      end = min(end, children.count)
      guard end > 0, thoroughly || misses < 2 else { return }
      size = min(size, end)
      if delete(children[(end - size)..<end], of: parent) {
        end -= size
        size *= 2
        misses = 0
      } else if size > 1 {
        size /= 2
      } else {
        end -= 1
        misses += 1
      }
    }
  }

  /// The children that look like elements of a list, without the choice that ends the list.
  private func removable(in parent: Int) -> [Range<Int>] {
    guard parent < best.spans.count else { return [] }
    let children = best.children(of: parent)
    let counts = Dictionary(children.map { (best.spans[$0].label, 1) }, uniquingKeysWith: +)
    let own = parent < 0 ? nil : best.spans[parent].label
    return children.filter { !best.endsList($0) }.map { best.spans[$0] }
      .filter { counts[$0.label] != 1 && $0.label != own && !$0.range.isEmpty }.map(\.range)
  }

  private mutating func delete(_ ranges: ArraySlice<Range<Int>>, of parent: Int) -> Bool {
    var candidates = [values]
    // A full list has no choice that ends it, but needs one when it gets shorter.
    if let last = best.children(of: parent).last.map({ best.spans[$0].range }),
      best.entries[last].first == .init(value: 1, bound: 1)
    {
      candidates.append(values)
      candidates[0].insert(0, at: last.upperBound)
    }
    return candidates.contains { consider(Array($0.removingSubranges(RangeSet(ranges)))) }
  }

  /// Replaces a span by one of the same kind inside it: a tree becomes one of its branches.
  mutating func descend(deeply: Bool = false) {
    var outer = 0
    while outer < best.spans.count, !isSpent {
      let span = best.spans[outer]
      var end = 0
      // Usually only the outermost ones: the next round reaches those inside them.
      let inner = best.spans[(outer + 1)...].prefix { $0.depth > span.depth }.filter {
        guard $0.label == span.label, $0.range.count < span.range.count, $0.range.lowerBound >= end,
          best.bounds(at: $0.range, match: span.range)
        else { return false }
        if !deeply { end = $0.range.upperBound }
        return true
      }
      let found = inner.contains { inner in
        let branch = Array(values[inner.range])
        // A leaf at the depth limit may make no choice, but needs one further up.
        var padded = branch
        for leaf in best.spans.reversed()
        where leaf.label == span.label && leaf.range.isEmpty
          && inner.range.contains(leaf.range.lowerBound - 1)
        {
          padded.insert(0, at: leaf.range.lowerBound - inner.range.lowerBound)
        }
        return [padded, branch].contains { new in
          consider { $0.replaceSubrange(span.range, with: new) }
        }
      }
      if !found { outer += 1 }
    }
  }

  /// Removes runs of choices regardless of spans, if the choice that moves up has the same bound.
  /// This joins neighbouring lists.
  mutating func deleteRuns() {
    for size in [2, 1, 3, 4, 8] {
      var end = best.entries.count
      while end >= size, !isSpent {
        let run = (end - size)..<end
        let isAligned =
          end == best.entries.count || best.entries[end].bound == best.entries[end - size].bound
        if isAligned, consider({ $0.removeSubrange(run) }) {
          end = min(end, best.entries.count)
        } else {
          end -= 1
        }
      }
    }
  }

  /// Lowers a choice and removes choices after it, for loops whose count was drawn first.
  mutating func lowerAndDelete(at index: Int) -> Bool {
    guard index < best.entries.count, best.entries[index].value > 0 else { return false }
    let original = values
    var lowered = original
    lowered[index] -= 1
    let (count, isKnown) = known.predict(lowered)
    guard count < original.count else { return false }
    let following = best.spans.map(\.range).filter { $0.lowerBound > index && !$0.isEmpty }
    let runs = (isKnown ? [original.count - count] : [1, 2, 3, 4])
      .map { (index + 1)..<(index + 1 + $0) }
    let before = improvements
    for range in runs + following.prefix(24) where improvements == before {
      lower(original[index], small: 0, steps: 1...1) { shrinker, value in
        let times = original[index] - value
        guard times <= (original.count - range.lowerBound) / range.count else { return false }
        var candidate = original
        candidate[index] = value
        candidate.removeSubrange(range.lowerBound..<range.lowerBound + Int(times) * range.count)
        return shrinker.consider(candidate)
      }
    }
    return improvements > before
  }
}

extension Recording {
  /// The spans directly within another one; those at the top for −1.
  func children(of parent: Int) -> [Int] {
    guard parent >= 0 else { return spans.indices.filter { spans[$0].depth == 0 } }
    let span = spans[parent]
    let rest = spans[(parent + 1)...]
    let end = rest.firstIndex { $0.depth <= span.depth } ?? spans.count
    return ((parent + 1)..<end).filter { spans[$0].depth == span.depth + 1 }
  }

  /// Whether a span is the decision that no further element follows.
  func endsList(_ index: Int) -> Bool {
    entries[spans[index].range] == [Entry(value: 0, bound: 1)]
      && (index + 1 == spans.count || spans[index + 1].depth < spans[index].depth)
  }

  /// Whether two spans begin with the same kinds of choices, or the first is too short to tell.
  fileprivate func bounds(at one: Range<Int>, match other: Range<Int>) -> Bool {
    one.count <= 2
      || zip(one, other).prefix(2).allSatisfy { entries[$0].isNumber == entries[$1].isNumber }
  }
}

extension Recording.Entry {
  /// Whether it is more than a decision between two ways.
  var isNumber: Bool { bound > 1 }
}
