import Testing
import Witan
import WitanRollupSimulation
import WitanTestSupport

@testable import WitanEventFiles
@testable import WitanEvents
@testable import WitanRollupEvents
@testable import WitanText

/// A rule of duties, with a run that shows it.
struct DutyRule: Sendable, CustomTestStringConvertible {
  let testDescription: String
  /// The slots of an epoch with the committee 1, 2 and 3.
  let turns: @Sendable () -> [DutyScenario.Turn]
  /// Listed validators with their missed proposals and attestations.
  let listed: [Int: [Int]]

  init(
    _ rule: String, listed: [Int: [Int]],
    _ turns: @autoclosure @escaping @Sendable () -> [DutyScenario.Turn]
  ) {
    (testDescription, self.listed, self.turns) = (rule, listed, turns)
  }

  static let all = [
    DutyRule(
      "a validator that fulfils all duties isn't listed", listed: [:],
      [
        .init(leader: 1, gossiped: 1, heard: [2, 3]), .init(leader: 2, gossiped: 2, heard: [1, 3]),
      ]),
    DutyRule(
      "an attestation is missed if neither gossip nor L1 has it", listed: [3: [0, 1]],
      [.init(leader: 1, gossiped: 1, heard: [2])]),
    DutyRule(
      "an attestation on L1 counts if gossip lost it", listed: [:],
      [.init(leader: 1, gossiped: 1, onL1: 1, heard: [2], signed: [1, 3])]),
    DutyRule(
      "an attestation by gossip counts if L1 doesn't have it", listed: [:],
      [.init(leader: 1, gossiped: 1, onL1: 1, heard: [2, 3], signed: [1, 2])]),
    DutyRule(
      "without a proposal no attestation is due", listed: [1: [1, 0]],
      [.init(leader: 1)]),
    DutyRule(
      "a proposal counts if only L1 has it", listed: [3: [0, 1]],
      [.init(leader: 1, onL1: 1, signed: [1, 2])]),
    DutyRule(
      "a proposal counts without attestations", listed: [2: [0, 1], 3: [0, 1]],
      [.init(leader: 1, gossiped: 1)]),
    DutyRule(
      "a streak counts from the last activity of either kind", listed: [3: [1, 1]],
      [
        .init(leader: 1, gossiped: 1, heard: [2]), .init(leader: 2, gossiped: 2, heard: [1, 3]),
        .init(leader: 3), .init(leader: 1, gossiped: 1, heard: [2]),
      ]),
    DutyRule(
      "an attestation ends the streak of a missed proposal", listed: [:],
      [.init(leader: 3), .init(leader: 1, gossiped: 1, heard: [2, 3])]),
    DutyRule(
      "a validator that takes over proposes, and the assigned one misses",
      listed: [1: [1, 1], 3: [0, 1]],
      [.init(leader: 1, gossiped: 2)]),
    DutyRule(
      "no attestation is due for an invalid block", listed: [:],
      [.init(leader: 1, gossiped: 1, isWrong: true)]),
    DutyRule(
      "no attestation is due for one of two blocks", listed: [:],
      [.init(leader: 1, gossiped: 1, isDoubled: true)]),
    DutyRule(
      "no duty is missed while the node was offline", listed: [2: [0, 1]],
      [
        .init(leader: 1, onL1: 1, signed: [1, 3], isAway: true), .init(leader: 2, isAway: true),
        .init(leader: 3, gossiped: 3, heard: [1]),
      ]),
  ]
}

struct InactivityTests {
  @Test(arguments: DutyRule.all)
  func `duties are counted by the rules`(_ rule: DutyRule) {
    var story = DutyScenario()
    story.tell([1, 2, 3], rule.turns())
    let listed = story.report.validators.map {
      (Int($0.validator.rawValue), [$0.missedProposalsStreak, $0.missedAttestationsStreak])
    }
    #expect(Dictionary(uniqueKeysWithValues: listed) == rule.listed)
  }

  @Test func `attestations don't hide a validator that never proposes`() {
    var story = DutyScenario()
    var streaks: [[Int]] = []
    for _ in 0..<4 {
      story.tell([1, 2], [.init(leader: 2), .init(leader: 1, gossiped: 1, heard: [2])])
      streaks.append(story.report.validators.map(\.missedProposalsStreak))
    }
    story.tell([1, 2], [.init(leader: 2, gossiped: 2, heard: [1])])
    #expect(streaks == [[], [], [3], [4]] && story.report.validators.isEmpty)
  }

  @Test func `unselected validators are never listed`() {
    var story = DutyScenario()
    story.tell([1, 2], [.init(leader: 1)])
    story.tell([3, 4], [.init(leader: 3, gossiped: 3, heard: [4])])
    #expect(story.report.validators.map(\.validator) == [NodeID(1)])
  }

  @Test func `rates cover the window, and streaks continue`() throws {
    var story = DutyScenario()
    story.tell([1, 2], [.init(leader: 1, gossiped: 1, heard: [2]), .init(leader: 2)])
    story.tell([1, 2], [.init(leader: 1, gossiped: 1), .init(leader: 1, gossiped: 1)])
    story.tell([1, 2], [.init(leader: 1, gossiped: 1), .init(leader: 2)])
    var watch = InactivityWatch(trusting: DutyScenario.node)
    watch.add(contentsOf: story.events)
    watch.add(Event(.simulationEnd, at: DutyScenario.slot * 6))
    let all = try #require(watch.report(window: 50).validators.first)
    #expect(all.validator == NodeID(2))
    #expect([all.missedProposalsStreak, all.missedAttestationsStreak] == [2, 3])
    #expect(all.missedProposalsRate == 1 && all.missedAttestationsRate == 0.75)
    let last = try #require(watch.report(window: 1).validators.first)
    #expect([last.missedProposalsStreak, last.missedAttestationsStreak] == [2, 3])
    #expect(last.missedAttestationsRate == 1)
    #expect(all.lastBlockAttestedAt == 0 && all.lastBlockProposedAt == nil)
  }

  @Test func `each miss has the event that proves the duty`() throws {
    var story = DutyScenario()
    story.tell(
      [1, 2], [.init(leader: 2), .init(leader: 1, gossiped: 1), .init(leader: 1, onL1: 1)])
    let entry = try #require(story.report.validators.first { $0.validator == NodeID(2) })
    #expect(entry.why.map(\.slot) == [0, 1, 2])
    #expect(entry.why.map(\.cause.kind) == [.proposerAssigned, .blockReceived, .pendingBlock])
    for miss in entry.why.map(\.cause) {
      #expect(
        story.events.contains {
          $0.kind == miss.kind && $0.time == miss.time && $0.slot == miss.slot
            && $0.actor == miss.actor && $0.subject == miss.subject
        })
    }
  }

  @Test func `an epoch counts after the first slot of the next one`() {
    var story = DutyScenario()
    story.tell([1, 2], [.init(leader: 1)])
    var watch = InactivityWatch(trusting: DutyScenario.node)
    watch.add(contentsOf: story.events)
    #expect(watch.report().validators == [])
    story.tell([3, 4], [.init(leader: 3, gossiped: 3, heard: [4])])
    watch = InactivityWatch(trusting: DutyScenario.node)
    watch.add(contentsOf: story.events)
    #expect(watch.report().validators.map(\.validator) == [NodeID(1)])
  }

  @Test func `a validator keeps its streak and last miss after its slots are forgotten`() {
    var story = DutyScenario()
    for _ in 0..<9 { story.tell([1, 2], [.init(leader: 1, gossiped: 1), .init(leader: 2)]) }
    for _ in 0..<9 { story.tell([1, 3], [.init(leader: 1, gossiped: 1, heard: [3])]) }
    var watch = InactivityWatch(trusting: DutyScenario.node, memory: 3)
    watch.add(contentsOf: story.events)
    let entries = watch.report(window: 3).validators
    #expect(entries.map(\.validator) == [NodeID(2)])
    #expect(entries.first?.streak == 18 && entries.first?.why.map(\.slot) == [17])
    #expect(entries.first?.missedAttestationsRate == 0)
  }

  @Test func `a file can be followed while it is written to`() throws {
    let folder = try TemporaryFolder()
    let path = folder.path("run.sqlite")
    var story = DutyScenario()
    let writer = try EventWriter(path: path, of: .rollup)
    story.tell([1, 2], [.init(leader: 1)])
    story.tell([1, 2], [.init(leader: 2)])
    writer.write(story.events[...])
    writer.flush()
    var watch = InactivityWatch(trusting: DutyScenario.node)
    let reader = try EventReader(path: path)
    try watch.add(reader)
    #expect(watch.report().validators.map(\.validator) == [NodeID(1)])
    writer.write([Event(.simulationEnd, at: DutyScenario.slot * 2)])
    try writer.finish()
    try watch.add(reader)
    #expect(watch.report().validators.map(\.validator) == [NodeID(1), NodeID(2)])
  }
}
