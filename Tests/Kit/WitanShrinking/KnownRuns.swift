import WitanDraw

/// The recordings of all cases so far, as a tree of their common prefixes.
///
/// A case depends only on the choices that it reads. Many different candidates therefore lead to a
/// case that has run before, and needn't run again.
struct KnownRuns {
  private struct Branch: Hashable {
    let run: Int
    let position: Int
    let value: UInt64
  }

  private var runs: [[Recording.Entry]] = []
  private var branches: [Branch: Int] = [:]
  /// The number of choices that may still be stored.
  private var room = 1 << 21

  mutating func insert(_ recording: Recording) {
    guard recording.entries.count <= room else { return }
    if !runs.isEmpty {
      guard let branch = follow(recording.choices.values).exit else { return }
      branches[branch] = runs.count
    }
    runs.append(recording.entries)
    room -= recording.entries.count
  }

  /// The least number of choices that a candidate makes, and whether its case has run.
  func predict(_ candidate: [UInt64]) -> (count: Int, isKnown: Bool) {
    guard !runs.isEmpty else { return (0, false) }
    let (count, exit) = follow(candidate)
    return (count, exit == nil)
  }

  /// Replays a candidate until a run ends, or until it leaves all runs.
  private func follow(_ candidate: [UInt64]) -> (count: Int, exit: Branch?) {
    var run = 0
    var position = 0
    while position < runs[run].count {
      let entry = runs[run][position]
      let value = position < candidate.count ? min(candidate[position], entry.bound) : 0
      if value != entry.value {
        let branch = Branch(run: run, position: position, value: value)
        guard let next = branches[branch] else { return (position + 1, branch) }
        run = next
      }
      position += 1
    }
    return (position, nil)
  }
}
