import WitanDraw

/// Shrinks a failing case by its recorded choices alone.
///
/// ```
///   best ──▶ delete spans, clear them, lower choices, ... ──▶ candidate
///    ▲                                                           │ run
///    └──────────── same failure, and smaller ◀───────────────────┘
/// ```
///
/// A candidate replaces the best case only if it fails in the same way and its recorded choices are
/// smaller (see ``Choices``). The best case is available at any time, and depends only on the first
/// case and the budget.
public struct Shrinker<Failure: Equatable & Sendable> {
  /// The outcome of a case.
  public enum Outcome: Sendable {
    /// The failure, and the choices that the case made.
    case failed(Failure, Recording)
    /// The case passed or was discarded.
    case passed
    /// The same, with the choices that the case made. They save many attempts.
    case passedAfter(Recording)
  }

  /// The failure that every candidate must reproduce.
  public let failure: Failure
  /// The smallest failing case so far.
  public private(set) var best: Recording
  /// The number of cases that were run.
  public private(set) var attempts = 0
  /// The number of cases that replaced the best one.
  public private(set) var improvements = 0
  /// The largest number of cases to run.
  public let budget: Int
  /// Whether no smaller case was found within the budget.
  public private(set) var isFinished = false

  private let run: (Choices) -> Outcome
  private let isOutOfTime: () -> Bool
  private var seen: Set<[UInt64]> = []
  private(set) var known = KnownRuns()

  /// A shrinker for a recorded case and its failure.
  ///
  /// - Parameters:
  ///   - budget: The largest number of cases to run.
  ///   - isOutOfTime: Checked before each case; true ends the search.
  ///   - run: Runs a case.
  public init(
    _ recording: Recording, failure: Failure, budget: Int = 5000,
    isOutOfTime: @escaping () -> Bool = { false },
    run: @escaping (Choices) -> Outcome
  ) {
    self.failure = failure
    best = recording
    self.budget = budget
    self.isOutOfTime = isOutOfTime
    self.run = run
    known.insert(recording)
  }

  /// Notes a case that is known to pass, so that it doesn't run again.
  public mutating func exclude(_ recording: Recording) { known.insert(recording) }

  /// Shrinks the case as far as possible within the budget.
  public mutating func shrink() {
    // From coarse to fine: each pass is cheap after those before it.
    let usual: [(inout Shrinker) -> Void] = [
      { $0.descend() }, { $0.deleteChildren() }, { $0.clearNumbers() }, { $0.lowerTogether() },
      { $0.lowerEach() }, { $0.sortChildren() },
    ]
    // These rarely help, and run only when the others are stuck.
    let rare: [(inout Shrinker) -> Void] = [
      { $0.deleteChildren(thoroughly: true) }, { $0.descend(deeply: true) }, { $0.deleteRuns() },
      { $0.lowerBranches() }, { $0.renumber() }, { $0.shiftPairs() },
      { $0.merge() }, { $0.exchangeBranches() }, { $0.lowerInSteps() },
    ]
    _ = consider([])
    var before: Int
    repeat {
      before = improvements
      for pass in usual where !isSpent { pass(&self) }
      for pass in rare where !isSpent && improvements == before { pass(&self) }
    } while !isSpent && improvements != before
    isFinished = !isSpent
  }

  /// Whether the budget or the time is used up.
  var isSpent: Bool { attempts >= budget || isOutOfTime() }

  var values: [UInt64] { best.entries.map(\.value) }

  /// Runs a candidate if it is smaller than the best case. Returns whether it became the best.
  mutating func consider(_ candidate: [UInt64]) -> Bool {
    guard !isSpent, Choices(candidate) < best.choices, seen.insert(candidate).inserted else {
      return false
    }
    let (count, isKnown) = known.predict(candidate)
    guard !isKnown, count <= best.entries.count else { return false }
    attempts += 1
    switch run(Choices(candidate)) {
    case .passed: return false
    case .passedAfter(let recording):
      known.insert(recording)
      return false
    case .failed(let found, let recording):
      known.insert(recording)
      guard found == failure, recording.choices < best.choices else { return false }
      best = recording
      improvements += 1
      return true
    }
  }

  /// Runs the best case with a change.
  mutating func consider(_ change: (inout [UInt64]) -> Void) -> Bool {
    var candidate = values
    change(&candidate)
    return consider(candidate)
  }

  /// Searches for the smallest number below `start` that works. If the first `small` numbers don't,
  /// it finds a step that works, and then takes as many such steps at once as possible.
  ///
  /// Steps of two keep the sign of an integer.
  mutating func lower(
    _ start: UInt64, small: UInt64 = 4, steps: ClosedRange<UInt64> = 1...2,
    works: (inout Shrinker, UInt64) -> Bool
  ) {
    for value in 0..<min(start, small) where works(&self, value) { return }
    var value = start
    while let step = steps.first(where: { $0 <= value && works(&self, value - $0) }) {
      let rest = value % step
      var low = small / step
      var high = value / step - 1
      while low < high, !isSpent {
        // Finds the magnitude first: small results are the most frequent.
        let bits = low.leadingZeroBitCount - high.leadingZeroBitCount
        let middle = bits > 2 ? high >> ((bits + 1) / 2) : low + (high - low) / 2
        if works(&self, rest + middle * step) { high = middle } else { low = middle + 1 }
      }
      value = rest + high * step
    }
  }
}
