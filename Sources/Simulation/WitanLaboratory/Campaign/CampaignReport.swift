import WitanCampaigns
import WitanProgram
import WitanSimulation
import WitanText

/// The text report of a campaign, and its exit code.
struct CampaignReport {
  let summary: CampaignSummary
  /// The files of saved scenarios, by kind of violation.
  var files: [Violation.Kind: String] = [:]
  /// Nil if the results come from files.
  var wallSeconds: Double?

  private var isCanary: Bool { summary.plan.profile.exceedsFaultBound }

  /// A profile that exceeds the fault bound succeeds if that leads to forks.
  var exitCode: ExitCode {
    guard isCanary else {
      return ExitCode(isSafe: summary.isSafe, isLive: summary.isLive, isBounded: summary.isBounded)
    }
    guard isExcused else { return .safety }
    return isSharp ? .success : .bad
  }

  private var isExcused: Bool { summary.plan.inexcusable.allSatisfy { summary.firsts[$0] == nil } }

  /// The adversaries that never caused a fork, though they had at least 20 scenarios.
  private var missed: [String] {
    summary.plan.profile.adversaries.filter {
      (summary.drawn[$0] ?? 0) >= 20 && summary.forked[$0] == nil
    }
  }

  private var isSharp: Bool { !summary.forked.isEmpty && missed.isEmpty }

  func print(to output: Output, withDetails: Bool = false) {
    printFailures(to: output)
    if withDetails {
      output.table(coverage)
      output.line()
    }
    output.table(verdict.table)
    output.record(summary.json(wallSeconds: wallSeconds))
  }

  private var verdict: [Fact] {
    let speed = wallSeconds.map { seconds in
      let rate = Human.number(Double(summary.scenarios) / max(seconds, 1e-9))
      return " in \(Human.time(nanoseconds: seconds * 1e9)), \(rate) per second"
    }
    func fact(_ title: String, _ violations: UInt64, _ style: TextStyle) -> Fact {
      violations == 0
        ? .text(title, "yes", .good)
        : .text(
          title, "no: violated in \(Human.count(violations)) scenario\(violations == 1 ? "" : "s")",
          style)
    }
    var facts: [Fact] = [
      .text("scenarios", "\(Human.count(summary.scenarios))\(speed ?? "")"),
      .text(
        "decided", "\(Human.count(summary.decided)) blocks, \(Human.count(summary.events)) events"),
      fact("safe", summary.scenarios - summary.safe, isCanary ? .doubtful : .bad),
      fact("live", summary.scenarios - summary.live, .bad),
      fact("bounded", summary.scenarios - summary.bounded, .bad),
      .text("excused", "\(Human.count(summary.excused)) without a quorum of correct members"),
      .text("max wait", "\(Human.time(summary.longestWait)) for one request"),
    ]
    if summary.plan.kind != nil {
      facts.append(
        .text("deviated", "\(summary.deviated.counted("scenario")), which ran on"))
    }
    if summary.plan.profile == .forks, isSharp {
      let audits =
        isExcused
        ? "each audit convicts more than f, and no correct member"
        : "some with a violation that no fork excuses"
      facts.append(
        .text("forks", "\(Human.count(summary.forks)); \(audits)", isExcused ? .good : .bad))
    } else if isCanary {
      let problem =
        missed.isEmpty
        ? "no fork found; run more scenarios"
        : "no fork found with \(missed.joined(separator: ", "))"
      facts.append(
        .text("canary", isSharp ? "forks found, as expected" : problem, isSharp ? .good : .bad))
    }
    return facts
  }

  /// The share of scenarios by state, feature, adversary and number of replicas, side by side.
  private var coverage: TextTable {
    func column(_ names: [String], _ counts: [String: UInt64]) -> [[TextTable.Cell]] {
      names.map { name in
        counts[name].map { [.init(name), .init(percent($0))] }
          ?? [.init(name, .doubtful), .init("never", .doubtful)]
      }
    }
    let columns = [
      column(Milestone.allCases.map(\.rawValue), summary.reached),
      column(Feature.allCases.map(\.rawValue), summary.drawn),
      column(Adversaries.all.map(\.name), summary.drawn),
      summary.sizes.sorted { $0.key < $1.key }.map {
        [.init("\($0.key)"), .init(percent($0.value))]
      },
    ]
    var table = TextTable(
      ["reached", "drawn", "adversary", "replicas"].flatMap { [.init($0), .init("", .right)] })
    table.keys = 0
    for index in 0..<(columns.map(\.count).max() ?? 0) {
      table.append(columns.flatMap { index < $0.count ? $0[index] : ["", ""] })
    }
    return table
  }

  private func percent(_ count: UInt64) -> String {
    let share = 100 * Double(count) / Double(max(1, summary.scenarios))
    return share >= 99.95 ? "100%" : "\(Human.decimal(share, places: share < 10 ? 2 : 1))%"
  }

  private func printFailures(to output: Output) {
    for kind in Violation.Kind.allCases {
      guard let failure = summary.firsts[kind] else { continue }
      let others = summary.failures.filter { $0.kind == kind }.dropFirst().map { "\($0.seed)" }
      let shown = others.isEmpty ? "" : "; also \(others.prefix(8).joined(separator: ", "))"
      let shrunk = summary.shrunk[kind]
      output.line((shrunk?.violation.description ?? failure.detail).onOneLine, style: .bad)
      output.line()
      output.explain(shrunk?.violation, seeking: summary.plan.kind)
      output.line(
        "seed \(failure.seed)\(shown)\(others.count > 8 ? " and \(others.count - 8) more" : "")")
      // A run that doesn't end has no timeline.
      let viewer = kind == .trap || kind == .hang ? "replay" : "dashboard"
      if let file = files[kind] { output.line("witan \(viewer) \(file.shellWord)") }
      // The comment tells a replay which kind of violation to look for.
      let text =
        (summary.plan.kind == nil ? "" : "# \(kind.commentOfSearch)\n")
        + (shrunk?.scenario ?? failure.scenario)
      for line in text.split(separator: "\n") { output.line("  \(line)".harmless) }
      output.line()
    }
  }
}
