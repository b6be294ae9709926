/// Remembers the shortest path, a list of steps, that has led to each situation. New test cases begin
/// with the paths to rare situations.
///
/// Cases run in parallel rounds, and see only what earlier rounds have found. So the same seed gives
/// the same cases.
struct Exploration<App: ReplicatedApplication>: Sendable {
  private struct Path {
    var steps: ArraySlice<Step<App>>
    /// The seed of the case that found this path. It decides between paths of the same length.
    var seed: UInt64
    var visits = 0
  }

  private var paths: [UInt64: Path] = [:]
  /// The paths for this round, each with the sum of the weights up to its own.
  private var offered: [(steps: ArraySlice<Step<App>>, sum: Int)] = []

  /// What is known so far, and at the beginning of this round.
  private var learnt = CommandOdds()
  private(set) var odds = CommandOdds()

  /// A longer path is mostly noise, and slow to repeat.
  private static var longestPath: Int { 32 }

  var situations: Int { paths.count }

  /// Records a list, with the number of steps after which it first reached each situation.
  mutating func add(_ steps: [Step<App>], reaching situations: [UInt64: Int], seed: UInt64) {
    learnt.add(steps.map(\.kind))
    // any order: each entry is handled alone
    for (situation, count) in situations where count <= Self.longestPath {
      var path = paths[situation] ?? Path(steps: steps.prefix(count), seed: seed)
      if (count, seed) < (path.steps.count, path.seed) {
        path.steps = steps.prefix(count)
        path.seed = seed
      }
      path.visits += 1
      paths[situation] = path
    }
  }

  /// Returns the number of situations that the round has added.
  mutating func endRound(with successes: [String: Int]) -> Int {
    learnt.successes = successes
    odds = learnt
    let before = offered.count
    var sum = 0
    offered = paths.sorted { $0.key < $1.key }.map { _, path in
      // The commands at the end of a workflow are the rarest, and what follows them is known least.
      let rarity = Set(path.steps.map(\.kind)).reduce(0) { $0 + odds.rarity(of: $1) }
      sum += 1 + 1_000 * rarity / path.visits
      return (path.steps, sum)
    }
    return offered.count - before
  }

  /// The steps with which a new list begins; sometimes none.
  func beginning(_ draw: inout Draw) -> ArraySlice<Step<App>> {
    guard let total = offered.last?.sum, draw.chance(0.85) else { return [] }
    let mark = draw.integer(in: 0...total - 1)
    return offered[bisect(offered.indices) { offered[$0].sum > mark }].steps
  }
}

/// What an attack has learnt about the kinds of command.
struct CommandOdds: Sendable {
  fileprivate var successes: [String: Int] = [:]
  /// For each kind that has changed a state, the kinds that had always done so before.
  private var prerequisites: [String: Set<String>] = [:]

  fileprivate mutating func add(_ kinds: [String]) {
    var earlier: Set<String> = []
    for kind in kinds where !earlier.contains(kind) {
      prerequisites[kind] = prerequisites[kind]?.intersection(earlier) ?? earlier
      earlier.insert(kind)
    }
  }

  /// From 1 for the kind that has succeeded most often.
  func rarity(of kind: String) -> Int {
    guard let own = successes[kind], own > 0 else { return 2 }
    let ratio = Double(successes.values.max() ?? own) / Double(own)
    return Int(min(4_096, ratio * ratio))
  }

  /// Whether a kind is likely to be possible after these.
  func isPrepared(_ kind: String, by done: Set<String>) -> Bool {
    prerequisites[kind]?.isSubset(of: done) ?? true
  }
}
