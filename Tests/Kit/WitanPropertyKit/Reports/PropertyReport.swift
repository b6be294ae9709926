import WitanDraw

/// The result of running a property.
public struct PropertyReport: Sendable, CustomStringConvertible {
  /// A shrunk failing case.
  public struct FailedCase: Sendable {
    public var failure: PropertyError
    /// The choices that reproduce the case; nil if the failure isn't about a single case.
    public var choices: Choices?
    /// The drawn values in order.
    public var drawn: [String] = []
    public var notes: [String] = []
    /// The number of cases that were run to shrink this one.
    public var shrinks = 0
    /// Whether shrinking finished within its limits.
    public var isMinimal = false

    /// The choices as a word for `.replay`.
    public var token: String? { choices?.token }
  }

  public let title: String
  /// The name that selects the property for a replay.
  package var name: String?
  /// The identifier of the property in files with saved cases.
  public let key: String
  /// The number of cases without discarded ones.
  public internal(set) var cases = 0
  public internal(set) var discarded = 0
  /// Whether all possible cases were run.
  public internal(set) var isExhaustive = false
  public internal(set) var seed: UInt64
  /// Distinct failures in the order in which they were found.
  public internal(set) var failures: [FailedCase] = []
  /// The shares of labelled cases, one line each.
  public package(set) var distribution: [String] = []

  /// Reports that the cases together cover too little.
  package mutating func fail(_ message: String) {
    failures.append(
      .init(failure: PropertyError(kind: .coverage, identity: message, message: message)))
  }

  public var description: String {
    ([summary] + distribution + failures.map { text(of: $0) }).joined(separator: "\n")
  }

  var summary: String {
    let all = isExhaustive ? "all " : ""
    let discards = discarded > 0 ? ", \(discarded) discarded" : ""
    return "\(title): \(all)\(cases) cases\(discards), seed \(seed)"
  }

  /// The drawn values, the failure, and how to reproduce it.
  func text(of failed: FailedCase) -> String {
    guard let token = failed.token else {
      return "\(title): \(failed.failure.message) (seed \(seed))"
    }
    let size = failed.isMinimal ? "smallest case" : "not fully shrunk"
    var lines = ["\(title) fails (\(size), after \(failed.shrinks) shrinking steps):"]
    lines += failed.drawn.map { "  " + $0.replacing("\n", with: "\n  ") }
    lines += failed.notes.map { "  · \($0)" }
    lines.append("  " + failed.failure.message.replacing("\n", with: "\n  "))
    lines.append("Seed:   WITAN_SEED=\(seed)")
    lines.append(Self.replay(token, in: name))
    lines.append("Save:   \(key): \(token)")
    return lines.joined(separator: "\n")
  }

  static func replay(_ token: String, in name: String?) -> String {
    let selection = name.map { ", in: \($0.debugDescription)" } ?? ""
    return "Replay: @Test(.replay(\"\(token)\"\(selection)))"
  }
}

extension PropertyReport.FailedCase {
  init(_ failure: PropertyError, _ choices: Choices, explainedBy result: CaseResult) {
    self.init(failure: failure, choices: choices, drawn: result.log.drawn, notes: result.log.notes)
    shrinks = result.log.ownShrinking?.attempts ?? 0
    isMinimal = result.log.ownShrinking?.isFinished ?? false
    result.stack?.explain(&self.failure)
    if [.trap, .hang].contains(failure.kind), let activity = result.log.activity {
      self.failure.message += ", \(activity)"
    }
  }
}
