import Foundation
import Testing
import WitanTestSupport
import WitanTesting

@testable import WitanCommand

/// Makes properties, campaigns and replays fail on purpose, and compares what a user reads with the
/// files in `Tests/Examples/Reports`.
struct FailureReportTests {
  private let folder: TemporaryFolder

  init() throws { folder = try TemporaryFolder() }

  @Test func `a property with an expectation of its own prints a small scenario`() throws {
    let report = failure { draw in
      let trial = try draw.requireNoViolation(in: .scenarios(.viewchange, replicas: 4, faulty: 1))
      try expect(trial.blocks.allSatisfy { $0.view == 0 }, "a block needed a view change")
    }
    try compare(report, with: "expectation")
    let scenario = try Scenario(parsing: scenario(in: report, indent: 4), in: Catalogue())
    #expect(scenario.replicas == 4 && scenario.isWithinFaultBound)
    #expect(try Trial(of: scenario).byzantine.count == 1)
  }

  @Test func `a property tells the story of a fork, which a replay repeats`() throws {
    let text = "loss 0.05\n1s..2s pause 3\nadversary equivocating-leader on 0,1"
    let report = failure { draw in
      try draw.requireNoViolation(
        in: Generator("scenario") { _ in try Scenario(parsing: text, in: Catalogue()) })
    }
    try compare(report, with: "property")
    try expectReplay(of: scenario(in: report, indent: 4), toTell: report)
  }

  @Test func `a campaign describes the scenario that it prints`() throws {
    let session = Session(line: "campaign --profile canary --kind fork --seed 2 --count 1")
    try compare(session.output, with: "campaign")
    let printed = try #require(session.output.components(separatedBy: "\nseed 2\n").last)
    try expectReplay(of: scenario(in: printed, indent: 2), toTell: session.output)
  }

  @Test(arguments: [
    ("fork", "blocks 1\nadversary equivocating-leader on 0,1", 3),
    ("stall", "limit 10s\n500ms.. crash 0\nadversary omit view-change on 3", 0),
  ])
  func `a replay tells its story`(name: String, scenario: String, code: Int32) throws {
    let session = Session("replay", try folder.write(scenario, to: "run.scenario"))
    #expect(session.code.rawValue == code)
    try compare(session.output, with: "replay-\(name)")
  }

  private func failure(of body: @escaping @Sendable (inout Draw) throws -> Void) -> String {
    var options = PropertyOptions()
    options.seed = 1
    options.threads = 1
    options.failures = 1
    options.isSaving = false
    // The number of attempts ends the shrinking, whatever the machine's speed.
    options.shrinks = 60
    options.shrinkingTime = .seconds(3_600)
    return "\(examine(options, name: "example", body))"
  }

  /// The first block of lines with this indent.
  private func scenario(in report: String, indent: Int) -> String {
    func isIndented(_ line: Substring) -> Bool { line.prefix { $0 == " " }.count == indent }
    return report.split(separator: "\n").drop { !isIndented($0) }.prefix(while: isIndented)
      .joined(separator: "\n")
  }

  private func expectReplay(of scenario: String, toTell report: String) throws {
    let replay = Session("replay", try folder.write(scenario, to: "printed.scenario")).output
    let violation = try #require(report.firstMatch(of: /fork at #.*/)).output
    #expect(replay.contains(violation), "\(replay)")
  }

  private func compare(_ report: String, with name: String) throws {
    let file = URL(inRepository: "Tests/Examples/Reports/\(name).txt")
    let text = report.replacing(/wall time .*| in .* per second/, with: "…")
    guard ProcessInfo.processInfo.environment["WITAN_RECORD"] == "1" else {
      return #expect(try text == String(contentsOf: file, encoding: .utf8))
    }
    try text.write(to: file, atomically: true, encoding: .utf8)
    Issue.record("\(name).txt was recorded: read what changed, then run again without WITAN_RECORD")
  }
}
