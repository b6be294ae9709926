import WitanDraw

/// Passes that remove or simplify choices at the price of others.
extension Shrinker {
  /// Removes a span and lowers all other numbers by one, or all later ones. They may be indices
  /// into a list.
  mutating func renumber() {
    forEachElement { shrinker, range in
      let entries = shrinker.best.entries
      let all = entries.indices.filter { entries[$0].isNumber && entries[$0].value > 0 }
      return [all, all.suffix(1)].contains { places in
        shrinker.consider { values in
          for index in places { values[index] -= 1 }
          values.removeSubrange(range)
        }
      }
    }
  }

  /// Removes a span and raises a number nearby to make up for it.
  mutating func merge() {
    forEachElement { shrinker, range in
      let entries = shrinker.best.entries
      guard let largest = entries[range].filter(\.isNumber).map(\.value).max(), largest > 0 else {
        return false
      }
      let around = (range.lowerBound - 4..<range.upperBound + 4).clamped(to: entries.indices)
      for index in around where !range.contains(index) && entries[index].isNumber {
        let entry = entries[index]
        let room = entry.bound - entry.value
        for more in [largest, largest &+ 1, 1, room] where entry.value > 0 && more <= room {
          let isFound = shrinker.consider { values in
            values[index] = entry.value + more
            values.removeSubrange(range)
          }
          if isFound { return true }
        }
      }
      return false
    }
  }

  /// Calls `change` for each span of several choices, and again after it has succeeded.
  private mutating func forEachElement(_ change: (inout Shrinker, Range<Int>) -> Bool) {
    var index = 0
    while index < best.spans.count, !isSpent {
      let range = best.spans[index].range
      if range.count < 2 || !change(&self, range) { index += 1 }
    }
  }
}
