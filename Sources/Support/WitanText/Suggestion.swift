/// Finds the intended word for a mistyped one.
package enum Suggestion {
  /// The nearest candidate within a third of the word's length. The first one wins a tie.
  package static func nearest(to word: String, among candidates: [String]) -> String? {
    // The word may come from a stranger, and each comparison takes time in its length.
    guard (1...256).contains(word.utf8.count) else { return nil }
    let allowance = max(1, (word.count + 1) / 3)
    var best: (candidate: String, distance: Int)?
    for candidate in candidates {
      // An abbreviation counts as one mistake.
      let isPrefix = word.count >= 2 && candidate.lowercased().hasPrefix(word.lowercased())
      let distance = isPrefix ? 1 : distance(word.lowercased(), candidate.lowercased())
      if distance <= allowance, distance < best?.distance ?? .max {
        best = (candidate, distance)
      }
    }
    return best?.candidate
  }

  /// A question about the nearest candidate, as the remedy of an error.
  package static func remedy(for word: String, among candidates: [String]) -> String? {
    nearest(to: word, among: candidates).map { "did you mean \($0)?" }
  }

  /// The optimal string alignment distance: insertions, deletions, replacements and swaps.
  package static func distance(_ left: String, _ right: String) -> Int {
    let a = Array(left)
    let b = Array(right)
    // Three rows of the table are enough, because a swap refers to the row before the last.
    var beforeLast = [Int](repeating: 0, count: b.count + 1)
    var last = Array(0...b.count)
    for i in a.indices {
      var row = [i + 1]
      row.reserveCapacity(b.count + 1)
      for j in b.indices {
        let replaced = last[j] + (a[i] == b[j] ? 0 : 1)
        var least = min(row[j] + 1, last[j + 1] + 1, replaced)
        if i > 0, j > 0, a[i] == b[j - 1], a[i - 1] == b[j] {
          least = min(least, beforeLast[j - 1] + 1)
        }
        row.append(least)
      }
      beforeLast = last
      last = row
    }
    return last[b.count]
  }
}
