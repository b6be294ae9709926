import WitanDraw

/// Passes that lower choices.
extension Shrinker {
  /// Sets numbers to zero and keeps the structure: all at once, then halves of long cases.
  mutating func clearNumbers(in range: Range<Int>? = nil) {
    let indexes = (range ?? best.entries.indices).clamped(to: best.entries.indices)
      .filter { best.entries[$0].isNumber && best.entries[$0].value > 0 }
    guard let last = indexes.last, !isSpent,
      !consider({ for index in indexes { $0[index] = 0 } }), indexes.count >= 8
    else { return }
    clearNumbers(in: indexes[indexes.count / 2]..<last + 1)
    clearNumbers(in: indexes[0]..<indexes[indexes.count / 2])
  }

  /// Lowers one of the first two choices of a span, which often select an alternative, and clears,
  /// removes or keeps the rest.
  mutating func lowerBranches() {
    var index = 0
    while index < best.spans.count, !isSpent {
      let range = best.spans[index].range
      _ = range.dropLast().prefix(2).contains { start in
        let rest = (start + 1)..<range.upperBound
        let tails = [rest.map { _ in 0 }, [], Array(values[rest])]
        return (0..<min(values[start], 6)).contains { branch in
          tails.contains { tail in
            consider { $0.replaceSubrange(start..<rest.upperBound, with: [branch] + tail) }
          }
        }
      }
      index += 1
    }
  }

  /// Lowers each choice by itself.
  mutating func lowerEach() {
    var index = 0
    while index < best.entries.count, !isSpent {
      let entry = best.entries[index]
      // The first choice of a span is left to `lowerBranches`.
      if entry.isNumber
        || !best.spans.contains(where: { $0.range.first == index && $0.range.count > 1 })
      {
        lower(entry.value, small: entry.value > 16 ? 4 : 1) { $0.consider($1, at: index) }
        while entry.isNumber, lowerAndDelete(at: index) {}
      }
      index += 1
    }
  }

  /// Lowers choices of which only some values fail, such as multiples of ten.
  mutating func lowerInSteps() {
    var index = 0
    while index < best.entries.count, !isSpent {
      let value = best.entries[index].value
      if !consider(value / 2, at: index), value > 10 {
        // Each smaller step divides one of these.
        if value <= 40 || (11...20).contains(where: { consider(value - $0, at: index) }),
          index < best.entries.count
        {
          lower(best.entries[index].value, small: 0, steps: 3...20) { $0.consider($1, at: index) }
        }
      } else if value > 4 {
        _ = consider(value - 4, at: index)
      }
      index += 1
    }
  }

  private mutating func consider(_ value: UInt64, at index: Int) -> Bool {
    index < best.entries.count && consider { $0[index] = value }
  }

  /// Lowers equal or close numbers together, for failures that depend on their difference.
  mutating func lowerTogether() {
    var index = 0
    while index < best.entries.count, !isSpent {
      let entry = best.entries[index]
      defer { index += 1 }
      guard entry.isNumber, entry.value > 0 else { continue }
      let indexes = best.entries.indices.filter { position in
        let other = best.entries[position]
        let distance = max(entry.value, other.value) - min(entry.value, other.value)
        return other.isNumber && distance <= (entry.value > 16 ? 8 : 0)
      }
      if indexes.count > 1, indexes[0] == index { lowerTogether(indexes) }
    }
  }

  private mutating func lowerTogether(_ indexes: [Int]) {
    let original = values
    let common = indexes.map { original[$0] }.min() ?? 0
    lower(common, small: 1) { shrinker, left in
      var candidate = original
      for index in indexes { candidate[index] -= common - left }
      return shrinker.consider(candidate)
    }
  }

  /// Lowers a number together with a later one, which keeps their difference, or raises the later
  /// one, which keeps their sum.
  mutating func shiftPairs() {
    var first = 0
    while first < best.entries.count, !isSpent {
      var second = first + 1
      while second < min(first + 32, best.entries.count), !isSpent {
        let (one, other) = (best.entries[first], best.entries[second])
        if one.value > 0, one.isNumber, other.isNumber {
          shift(first, second)
          if second < best.entries.count { lowerTogether([first, second]) }
        }
        second += 1
      }
      first += 1
    }
  }

  private mutating func shift(_ first: Int, _ second: Int) {
    let (one, other) = (best.entries[first], best.entries[second])
    lower(one.value, small: 1) { shrinker, left in
      shrinker.consider { values in
        guard second < values.count else { return }
        values[first] = left
        values[second] = other.value + min(one.value - left, other.bound - other.value)
      }
    }
  }
}
