import Witan
import WitanEvents
import WitanProgram
import WitanProofs
import WitanSimulation
import WitanText

/// The report of a cluster's run as text and JSON, and its exit code.
struct RunReport {
  let scenario: Scenario
  let run: Run
  let judgement: Run.Judgement
  var wallMillis = 0.0
  /// Whether the user ended the run, which leaves its liveness open.
  var isInterrupted = false
  /// What each member has earned and lost, if the application pays them.
  var rewards: [[Fact]]?

  var exitCode: ExitCode { ExitCode(of: findings) }

  private var outcome: Run.Outcome { judgement.outcome }
  private var finality: Percentiles? { Percentiles(run.finalities) }

  var findings: [Violation] { judgement.violations }

  func print(to output: Output, withDetails: Bool) {
    output.headline(run.headline(for: findings, in: scenario))
    output.explain(findings.verdictFirst(seeking: run.sought).first)
    let faulty = run.culprits.map(facts)
    output.table(facts.table)
    printReasons(to: output)
    if withDetails {
      output.line()
      output.table(messages)
    }
    if withDetails, let rewards {
      output.line()
      if !judgement.isSafe { output.line("The ledger of the correct replica that executed most:") }
      output.table(TextTable(records: rewards))
    }
    if !faulty.isEmpty {
      output.line()
      output.table(TextTable(records: faulty))
    }
    printViolations(to: output)
    printEvidence(to: output)
    output.record(facts.json)
  }

  private var facts: [Fact] {
    let cluster = run.cluster
    let statistics = cluster.statistics
    let adversaries = scenario.adversaries.grouped(by: \.adversary).map(\.name)
    return [
      Fact("seed", .unsigned(scenario.seed)),
      Fact("replicas", .count(scenario.replicas), "replicas", replicas),
      Fact("faulty", .count(Set(run.culprits.map(\.name)).count)),
      Fact("adversaries", .strings(adversaries)),
      Fact("decided", .unsigned(run.decided.rawValue), "decided", decided),
      Fact("application", .string(scenario.application.name)),
      Fact("solver", .string(scenario.solver.rawValue)),
      Fact("claims", .count(run.claims), scenario.solver == .none ? nil : "claims", claims),
      verdict("safe", of: .safety), liveness, verdict("bounded", of: .resources),
      Fact("excused", .bool(judgement.excuse != nil)), Fact("complete", .bool(outcome.isComplete)),
      Fact("headline", .optional(run.headline(for: findings, in: scenario), JSON.string)),
      Fact("reasons", .strings(reasons)), Fact("stall", .optional(stall, \.json)),
      Fact("views", .count(run.viewChanges.count + 1), "views", views),
      Fact("viewChanges", .count(run.viewChanges.count)),
      Fact("suspicions", .count(run.suspicions.count)),
      Fact("messages", .unsigned(statistics.messages)),
      Fact("bytes", .unsigned(statistics.bytes)),
      Fact(
        "messagesByKind",
        .object(
          traffic.map { kind, traffic in
            let counts: JSON = [
              "messages": .unsigned(traffic.messages), "bytes": .unsigned(traffic.bytes),
            ]
            return .init(key: kind.name, value: counts)
          })),
    ] + timing + [
      Fact(
        "followers", .count(scenario.followers), scenario.followers > 0 ? "followers" : nil,
        "\(Human.count(scenario.followers)), which have executed block \(cluster.followedByAll ?? 0) so far"
      ),
      Fact("virtualMillis", .millis(cluster.now), "virtual time", Human.time(cluster.now)),
      Fact(
        "wallMillis", .number(wallMillis), "wall time", Human.time(nanoseconds: wallMillis * 1e6)),
      Fact("digest", .string(statistics.digest.hex), "digest"),
      Fact("stateRoots", .strings(cluster.machines.stateRoots.map(\.hex))),
      Fact("rewards", .optional(rewards) { .array($0.map(\.json)) }),
      Fact("culprits", .array(run.culprits.map { facts(of: $0).json })),
      Fact("violations", .array(judgement.violations.map(json))),
      Fact("evidence", .array(evidence.map(\.json))),
    ]
  }

  private var timing: [Fact] {
    let latency = Percentiles(run.waits.latencies)
    let pause = run.waits.longestStall(until: run.cluster.now)
    return [
      Fact(
        "latencyMillis", .percentiles(latency), "latency",
        latency.map { "\($0.text), from request to reply" } ?? "none: no request was answered"),
      Fact(
        "finalityMillis", .percentiles(finality), "finality",
        finality.map { "\($0.text), from proposal to execution by a quorum" }
          ?? "none: too few correct replicas executed a block"),
      Fact(
        "longestStallMillis", .millis(pause), "max stall",
        "\(Human.time(pause)) without a decision"),
      Fact(
        "blocksPerSecond", .optional(run.blocksPerSecond, JSON.number), "throughput",
        "\(Human.number(run.blocksPerSecond ?? 0)) blocks per second"),
    ]
  }

  // MARK: Summary

  private var replicas: String {
    let quorum = run.cluster.genesis.members.quorum
    let bound = run.cluster.text(of: quorum.faultBound)
    let threshold = run.cluster.text(of: quorum.threshold, roundedUp: true)
    return "\(Human.count(scenario.replicas)) (tolerated faults: \(bound), quorum: \(threshold))"
  }

  private var decided: String {
    let decided = run.decided.rawValue
    return decided < scenario.blocks
      ? "\(decided) of \(scenario.blocks) blocks" : decided.counted("block")
  }

  private var claims: String {
    let solver = scenario.solver == .real ? "Z3 \(SolverContext.version)" : "a model of Z3"
    return "\(Human.count(run.claims)), checked by each replica with \(solver)"
  }

  private var views: String {
    let suspicions = run.suspicions.count
    return "\(run.viewChanges.count + 1)"
      + (suspicions == 0 ? "" : ", \(suspicions.counted("leader")) suspected")
  }

  private func verdict(_ name: String, of guarantee: Guarantee) -> Fact {
    let count = findings.count { $0.kind.guarantee == guarantee }
    return count == 0
      ? Fact(name, true, name, "yes", .good)
      : Fact(name, false, name, "no: \(count.counted("violation"))", .bad)
  }

  private var liveness: Fact {
    if isInterrupted { return Fact("live", nil, "live", "unknown: interrupted", .doubtful) }
    let reservation: String? =
      if !findings.isEmpty,
        run.sought.map({ kind in findings.contains { $0.kind == kind } }) ?? true
      {
        "not judged after a violation"
      } else if judgement.excuse != nil {
        "not demanded: no quorum of correct members exists"
      } else if !outcome.isComplete {
        "yes on a repaired network, but blocks were missing at the scenario's limit"
      } else { nil }
    guard judgement.isLive, let reservation else { return verdict("live", of: .liveness) }
    return Fact("live", true, "live", reservation, .doubtful)
  }

  // MARK: Reasons

  /// The reasons for missing progress. Violations have their own list.
  private var reasons: [String] {
    guard !outcome.isComplete, !isInterrupted else { return [] }
    var sentences: [String] = []
    if case .tooManyFaulty(let power, let bound) = outcome.noProgressReason {
      let faulty = run.cluster.text(of: power)
      let tolerated = run.cluster.text(of: bound)
      sentences.append(
        "Progress isn't guaranteed (faulty replicas: \(faulty), tolerated: \(tolerated)).")
    }
    if outcome.noProgressReason == nil, wasDeciding {
      sentences.append("Blocks were still being decided; give a longer --limit.")
    }
    return sentences
  }

  /// Where an incomplete run is stuck, unless a violation tells that.
  private var stall: FailureStory? {
    isInterrupted || findings.contains { $0.story != nil } ? nil : outcome.stall
  }

  /// Whether the last block is recent, compared with the time that a block takes.
  private var wasDeciding: Bool {
    guard let last = run.lastDecision else { return false }
    return run.cluster.now - last <= max((finality?.max ?? 0) * 2, .seconds(1))
  }

  private func printReasons(to output: Output) {
    let reasons = reasons
    guard !reasons.isEmpty || stall != nil else { return }
    output.line()
    output.tell(stall, endsParagraph: !reasons.isEmpty)
    for sentence in reasons {
      for (index, line) in sentence.wrapped(to: 92).enumerated() {
        output.line(output.paint(index == 0 ? "  - " : "    ", .faint) + line)
      }
    }
  }

  // MARK: Messages

  private var traffic: [(kind: StatementKind, traffic: TrafficStatistics.Traffic)] {
    StatementKind.allCases.compactMap { kind in
      run.cluster.statistics.byKind[kind].map { (kind, $0) }
    }
  }

  private var messages: TextTable {
    var table = TextTable([.init("messages"), .init("count", .right), .init("size", .right)])
    func row(_ name: String, _ count: UInt64, _ bytes: UInt64, _ style: TextStyle? = nil) {
      table.append(
        .init(name, style), .init(Human.count(count), style), .init(Human.bytes(bytes), style))
    }
    let statistics = run.cluster.statistics
    var count = statistics.messages
    var bytes = statistics.bytes
    for (kind, traffic) in traffic {
      row(kind.name, traffic.messages, traffic.bytes)
      count -= traffic.messages
      bytes -= traffic.bytes
    }
    if count > 0 { row("forwarded requests", count, bytes) }
    row("total", statistics.messages, statistics.bytes, .strong)
    return table
  }
}

extension ExitCode {
  init(of violations: [Violation]) {
    self.init(
      isSafe: violations.keep(.safety), isLive: violations.keep(.liveness),
      isBounded: violations.keep(.resources))
  }
}

/// Durations at the usual percentiles.
struct Percentiles {
  let p50: Micros
  let p99: Micros
  let max: Micros

  /// Nil if there are no durations.
  init?(_ spans: [Micros]) {
    let sorted = spans.sorted()
    guard let last = sorted.last else { return nil }
    p50 = sorted[sorted.count / 2]
    p99 = sorted[sorted.count * 99 / 100]
    max = last
  }

  /// `p50 60.0 ms, p99 80.0 ms, max 80.0 ms`
  var text: String { "p50 \(Human.time(p50)), p99 \(Human.time(p99)), max \(Human.time(max))" }
}

extension JSON {
  static func percentiles(_ percentiles: Percentiles?) -> JSON {
    [
      "p50": .optional(percentiles?.p50, JSON.millis),
      "p99": .optional(percentiles?.p99, JSON.millis),
      "max": .optional(percentiles?.max, JSON.millis),
    ]
  }
}
