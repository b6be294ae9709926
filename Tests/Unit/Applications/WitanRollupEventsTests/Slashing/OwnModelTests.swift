import Foundation
import Testing
import Witan
import WitanEvents
import WitanRollupEvents
import WitanTestSupport

// model
/// Takes 5 % from validators that missed all duties of an epoch.
struct AbsentForAnEpoch: SlashingModel {
  func slashes(for epoch: EpochView) -> [Slash] {
    epoch.members
      .filter { $0.due >= 3 && $0.missed == $0.due }
      .map { Slash($0.validator, millionths: 50_000) }
  }
}

func wronglySlashed(in log: EventLog) -> [NodeID] {
  var trial = SlashingTrial(["absent": AbsentForAnEpoch()], trusting: NodeID(0))
  trial.add(contentsOf: log)
  return trial.outcomes[0].wronglySlashed.map(\.validator)
}
// model

/// The model of `Documentation/Studies/Rollup.md`, compiled as a user would write it.
struct OwnModelTests {
  @Test func `the article's model compiles`() throws {
    let here = URL(filePath: #filePath)
    let top = URL(inRepository: "")
    let article = try String(
      contentsOf: top.appending(path: "Sources/Documentation/Studies/Rollup.md"),
      encoding: .utf8)
    let source = try String(contentsOf: here, encoding: .utf8)
    let shown = article.components(separatedBy: "```swift\n").dropFirst().first?
      .components(separatedBy: "```").first
    #expect(shown == source.components(separatedBy: "// model\n").dropFirst().first)
  }

  @Test func `the model of the article slashes absent validators`() {
    var story = DutyScenario()
    let turns = [1, 2, 1, 2].map { DutyScenario.Turn(leader: $0, gossiped: $0, heard: [1, 2]) }
    for _ in 0..<2 { story.tell([1, 2, 3], turns) }
    var log = EventLog()
    log.append(contentsOf: story.events)
    #expect(wronglySlashed(in: log) == [NodeID(3)])
  }
}
