import Synchronization
import Testing
import WitanDraw

/// The labels, drawn values and failures of a running case.
final class CaseLog: Sendable {
  struct Content: Codable, Sendable {
    var labels: Set<String> = []
    /// Required shares by name, and whether this case counts.
    var covers: [String: Cover] = [:]
    /// The drawn values, for the report.
    var drawn: [String] = []
    /// The notes, for the report.
    var notes: [String] = []
    var failures: [PropertyError] = []
    /// The step that was running, to explain a trap or a hang.
    var activity: String?
    /// Values that must be the same in another process.
    var outputs: [Output] = []
    /// Nil unless the case has failed, and shrinks its own value.
    var ownShrinking: OwnShrinking?
    fileprivate var depth = 0
  }

  struct OwnShrinking: Codable, Sendable {
    var attempts = 0
    var isFinished = false
  }

  struct Output: Codable, Sendable {
    var value: String
    var mismatch: PropertyError
  }

  struct Cover: Codable, Sendable {
    var share: Double
    var isMet: Bool
  }

  private let content = Mutex(Content())
  /// Whether drawn values are formatted for the report, which is slow.
  let isExplaining: Bool

  let announcer: Announcer?
  let shrinkingTime: Duration

  init(isExplaining: Bool, announcer: Announcer?, shrinkingTime: Duration) {
    self.isExplaining = isExplaining
    self.announcer = announcer
    self.shrinkingTime = shrinkingTime
  }

  var all: Content { content.withLock { $0 } }

  func update(_ change: (inout sending Content) -> Void) {
    content.withLock { change(&$0) }
  }

  func record(_ issue: Issue) {
    let failure: PropertyError
    if let error = issue.error {
      failure = PropertyError(error)
    } else if let location = issue.sourceLocation {
      let text = "\(issue)".replacing(" (error)", with: "")
      failure = PropertyError(expectation: text, at: location)
    } else {
      failure = PropertyError(kind: .expectation, identity: "\(issue.kind)", message: "\(issue)")
    }
    update { $0.failures.append(failure) }
  }

  // MARK: - Drawn values

  func enter() { update { $0.depth += 1 } }
  func leave() { update { $0.depth -= 1 } }

  /// Records a value that the property drew itself, but not the parts of the value.
  func recordDrawn(_ name: String?, _ value: some Any) {
    guard isExplaining else { return }
    let text = swiftLiteral(value)
    update { content in
      guard content.depth == 1 else { return }
      content.drawn.append(Self.entry(name ?? "draw \(content.drawn.count + 1)", text))
    }
  }

  /// A text of whole lines, such as a scenario, stands below its name, from where it can be copied.
  fileprivate static func entry(_ name: String, _ text: String) -> String {
    guard text.hasSuffix("\n") else { return "\(name) = \(text)" }
    return (["\(name) ="] + text.split(separator: "\n")).joined(separator: "\n  ")
  }
}

/// Statistics and notes. These methods do nothing outside a property.
extension Draw {
  private var log: CaseLog? { companion as? CaseLog }

  /// Counts this case under a name. The report shows the share of such cases.
  public func label(_ name: String) { log?.update { $0.labels.insert(name) } }

  /// Counts this case under a name if a condition holds.
  public func classify(_ isSo: Bool, _ name: String) {
    if isSo { label(name) }
  }

  public func classify(_ name: String, when isSo: Bool) { classify(isSo, name) }

  /// Requires a minimum share of cases for which a condition holds. While the cases fall short of it,
  /// more are run. The property fails once chance can't explain the shortfall.
  public func cover(atLeast share: Double, _ name: String, when isSo: Bool) {
    log?.update { content in
      let isMet = isSo || content.covers[name]?.isMet == true
      content.covers[name] = .init(share: share, isMet: isMet)
    }
  }

  /// Adds a line to the report of a failure.
  public func record(_ text: @autoclosure () -> String) {
    guard let log, log.isExplaining else { return }
    let text = text()
    log.update { $0.notes.append(text) }
  }
}

/// Reports of libraries that build on WitanPropertyKit.
extension Draw {
  /// Whether this run of the case is the one that a report describes.
  package var isExplaining: Bool { log?.isExplaining ?? false }

  /// Adds a line to the drawn values.
  package func show(_ text: @autoclosure () -> String) { log?.drew(text()) }

  /// Call this before a case fails whose choices are only a seed, so that simpler choices don't give
  /// a simpler value. The search then ends, and `shrink` is called once, for the report.
  ///
  /// `shrink` reports its progress, and learns whether it may continue. Its result replaces the last
  /// drawn value.
  package func shrinkLastValue(
    with shrink: (_ mayContinue: @escaping (_ progress: String) -> Bool) -> (
      value: any Sendable, attempts: Int, isFinished: Bool
    )
  ) {
    guard let log else { return }
    log.update { $0.ownShrinking = .init() }
    guard log.isExplaining else { return }
    let end = ContinuousClock.now + log.shrinkingTime
    let (value, attempts, isFinished) = shrink { progress in
      log.announcer?.reportShrinking(progress)
      return .now < end
    }
    log.update { content in
      content.ownShrinking = .init(attempts: attempts, isFinished: isFinished)
      let name = content.drawn.popLast()?.split(separator: " =").first ?? ""
      content.drawn.append(CaseLog.entry(String(name), swiftLiteral(value)))
    }
  }

  /// Names the step that follows. The report shows it after a trap or a hang.
  package func begin(activity text: @autoclosure () -> String) {
    guard let log, log.isExplaining else { return }
    let text = text()
    log.update { $0.activity = text }
  }

  /// Runs the case in a second process as well, where it must produce the same value.
  package func expectSameInOtherProcess(_ value: String, else mismatch: PropertyError) {
    log?.update { $0.outputs.append(.init(value: value, mismatch: mismatch)) }
  }
}
