import Synchronization
import Testing
import WitanDraw

/// The source of a case's choices.
enum CaseSource: Codable, Sendable, Hashable {
  case seed(UInt64)
  case choices(Choices)
  /// A fuzzer's input.
  case bytes([UInt8])

  func draw(limit: Int) -> Draw {
    switch self {
    case .seed(let seed): Draw(recording: seed, limit: limit)
    case .choices(let choices): Draw(replaying: choices, limit: limit)
    case .bytes(let bytes): Draw(bytes: bytes, limit: limit)
    }
  }
}

/// The outcome of a case.
struct CaseResult: Codable, Sendable {
  enum Ending: Codable, Sendable {
    case passed, discarded
    case failed(PropertyError)
  }

  var ending: Ending
  var recording: Recording
  var log: CaseLog.Content
  var seconds: Double
  /// The source, if the process ended before it could report its choices.
  var unrecorded: CaseSource?
  /// The call stack of a trap.
  var stack: CallStack?

  /// The result of a case that couldn't report its choices.
  static func lost(_ source: CaseSource, _ failure: PropertyError) -> CaseResult {
    CaseResult(
      ending: .failed(failure), recording: Recording(), log: .init(), seconds: 0, unrecorded: source
    )
  }

  var failure: PropertyError? {
    if case .failed(let failure) = ending { failure } else { nil }
  }
  /// Whether it has failed, and is too slow for a search for further failures.
  var endsSearch: Bool { failure != nil && log.ownShrinking != nil }
  var isDiscarded: Bool {
    if case .discarded = ending { true } else { false }
  }
  /// The outcome for the shrinker.
  var outcome: Shrinker<PropertyError>.Outcome {
    failure.map { .failed($0, recording) } ?? .passedAfter(recording)
  }
}

/// The closure of a property.
typealias Body = @Sendable (inout Draw) async throws -> Void

/// A case that is waiting, running or finished.
final class Attempt: Sendable {
  let source: CaseSource
  let log: CaseLog
  private let draw: Draw
  private let start = Mutex<ContinuousClock.Instant?>(nil)
  private let ended = Mutex<CaseResult?>(nil)

  init(
    _ source: CaseSource, isExplaining: Bool = false, limit: Int, announcer: Announcer? = nil,
    shrinkingTime: Duration = PropertyOptions().shrinkingTime
  ) {
    self.source = source
    log = CaseLog(isExplaining: isExplaining, announcer: announcer, shrinkingTime: shrinkingTime)
    draw = source.draw(limit: limit)
    draw.companion = log
  }

  /// Nil until the case has ended.
  var result: CaseResult? { ended.withLock { $0 } }

  /// For a case that hangs in code that draws nothing.
  var choicesSoFar: CaseSource { draw.recording.map { .choices($0.choices) } ?? source }

  func run(_ body: Body) async {
    var draw = draw
    start.withLock { $0 = .now }
    do {
      try await body(&draw)
      end(log.all.failures.first.map { .failed($0) } ?? .passed)
    } catch {
      // Errors of `#require` were already recorded as issues.
      if let failure = log.all.failures.first {
        end(.failed(failure))
      } else {
        end(error is DiscardError ? .discarded : .failed(PropertyError(error)))
      }
    }
  }

  /// Ends the case. After a trap, another thread calls this.
  func end(_ ending: CaseResult.Ending, stack: CallStack? = nil) {
    let began = start.withLock { $0 } ?? .now
    let seconds = (ContinuousClock.now - began) / .seconds(1)
    let result = CaseResult(
      ending: ending, recording: draw.recording ?? Recording(), log: log.all, seconds: seconds,
      stack: stack)
    ended.withLock { $0 = result }
  }
}
