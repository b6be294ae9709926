import Witan
import WitanCampaigns
import WitanSimulation
import WitanText

/// What a worker process reports of a trial.
struct TrialResult: Sendable {
  var violations: [Violation]
  /// The names of the milestones.
  var reached: [String] = []
  var decided: UInt64 = 0
  var events: UInt64 = 0
  var longestWait: Micros = 0
  /// The further figures that a search needs.
  var impact: JSON = nil

  /// The first safety violation, or else the first violation.
  var verdict: Violation? { violations.safetyFirst.first }

  func violation(of kind: Violation.Kind) -> Violation? { violations.first { $0.kind == kind } }
}

extension TrialResult {
  init(_ trial: Trial) {
    self.init(
      violations: trial.violations, reached: trial.reached.all.map(\.rawValue),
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
    let violations = violations.map { found -> JSON in
      [
        "kind": .string(found.kind.rawValue), "node": found.node < 0 ? nil : .count(found.node),
        "block": .unsigned(found.sequence.rawValue), "detail": .string(found.detail),
        "time": .unsigned(found.time.rawValue),
      ]
    }
    return [
      "violations": .array(violations), "reached": .strings(reached),
      "decided": .unsigned(decided), "events": .unsigned(events),
      "wait": .unsigned(longestWait.rawValue), "impact": impact,
    ]
  }

  init?(_ json: JSON) {
    guard let all = json["violations"]?.array, let reached = json["reached"]?.array,
      let decided = json["decided"]?.unsigned, let events = json["events"]?.unsigned,
      let wait = json["wait"]?.unsigned
    else { return nil }
    self.init(
      violations: [], reached: reached.compactMap(\.string), decided: decided, events: events,
      longestWait: Micros(wait), impact: json["impact"] ?? .null)
    for found in all {
      guard let kind = found["kind"]?.string.flatMap(Violation.Kind.init(rawValue:)),
        let block = found["block"]?.unsigned, let detail = found["detail"]?.string,
        let time = found["time"]?.unsigned
      else { return nil }
      let node = found["node"]?.unsigned.map { Int(clamping: $0) } ?? -1
      violations.append(
        Violation(
          kind: kind, node: node, sequence: SequenceNumber(block), detail: detail,
          time: Micros(time)))
    }
  }
}
