import Witan
import WitanCampaigns
import WitanEvents
import WitanSimulation
import WitanText

/// What a worker process reports of a trial.
struct TrialResult: Sendable {
  /// The verdict comes first.
  var violations: [Violation]
  var hasIgnoredDeviation = false
  /// The names of the milestones.
  var reached: [String] = []
  var decided: UInt64 = 0
  var events: UInt64 = 0
  var longestWait: Micros = 0
  /// The further figures that a search needs.
  var impact: JSON = nil

  var verdict: Violation? { violations.first }

  func violation(of kind: Violation.Kind) -> Violation? { violations.first { $0.kind == kind } }
}

extension TrialResult {
  init(_ trial: Trial) {
    self.init(
      violations: trial.violations.verdictFirst(seeking: trial.run.sought),
      hasIgnoredDeviation: trial.hasIgnoredDeviation, reached: trial.reached.all.map(\.rawValue),
      decided: trial.decided.rawValue, events: trial.events, longestWait: trial.longestWait)
  }

  init(_ result: StrategySearch.Result) {
    self.init(
      violations: [result.verdict].compactMap(\.self), events: result.events,
      longestWait: result.longestWait)
    impact = [
      "throughput": .unsigned(result.throughput.bitPattern),
      "abandoned": .count(result.abandonedCommits),
      "situations": .array(result.situations.map(JSON.unsigned)),
      "sent": .unsigned(UInt64(result.sent.bits)),
    ]
  }

  func measurement(of scenario: Scenario) -> StrategySearch.Result {
    var result = StrategySearch.Result(scenario, verdict: verdict)
    result.events = events
    result.longestWait = longestWait
    result.throughput = Double(bitPattern: impact["throughput"]?.unsigned ?? 0)
    result.abandonedCommits = Int(clamping: impact["abandoned"]?.unsigned ?? 0)
    result.situations = impact["situations"]?.array?.compactMap(\.unsigned) ?? []
    result.sent.bits = UInt32(clamping: impact["sent"]?.unsigned ?? 0)
    return result
  }

  /// A trial that didn't get to its verdict.
  init(endedBy kind: Violation.Kind, _ detail: String) {
    self.init(violations: [Violation(kind: kind, node: -1, sequence: 0, detail: detail, time: 0)])
  }

  var json: JSON {
    [
      "violations": .list(violations, \.json), "deviated": .bool(hasIgnoredDeviation),
      "reached": .strings(reached), "decided": .unsigned(decided), "events": .unsigned(events),
      "wait": .unsigned(longestWait.rawValue), "impact": impact,
    ]
  }

  init?(_ json: JSON) {
    guard let all = json["violations"]?.array, let reached = json["reached"]?.array,
      let decided = json["decided"]?.unsigned, let events = json["events"]?.unsigned,
      let wait = json["wait"]?.unsigned
    else { return nil }
    self.init(
      violations: all.compactMap { Violation($0) },
      hasIgnoredDeviation: json["deviated"]?.bool ?? false,
      reached: reached.compactMap(\.string), decided: decided, events: events,
      longestWait: Micros(wait), impact: json["impact"] ?? .null)
    guard violations.count == all.count else { return nil }
  }
}

/// A violation as workers and journals pass it on.
extension Violation {
  var json: JSON {
    [
      "kind": .string(kind.rawValue), "node": node < 0 ? nil : .count(node),
      "name": .string(nodeName), "block": .unsigned(sequence.rawValue), "detail": .string(detail),
      "time": .unsigned(time.rawValue), "story": .optional(story, \.json),
    ]
  }

  init?(_ json: JSON) {
    guard let kind = json["kind"]?.string.flatMap(Kind.init(rawValue:)),
      let name = json["name"]?.string, let block = json["block"]?.unsigned,
      let detail = json["detail"]?.string, let time = json["time"]?.unsigned
    else { return nil }
    self.init(
      kind: kind, node: json["node"]?.unsigned.map { Int(clamping: $0) } ?? -1,
      sequence: SequenceNumber(block), detail: detail, time: Micros(time))
    nodeName = name
    story = json["story"].flatMap { FailureStory($0) }
  }
}
