import Testing
import WitanCrypto

@testable import Witan
@testable import WitanSimulation

/// Stories of steps that no correct replica takes, so that no scenario can produce them.
struct HeightStoryTests {
  private static let first = SHA256.hash([1])
  private static let second = SHA256.hash([2])

  /// The story of a violation by r1, after these events.
  private func story(
    of kind: Violation.Kind = .conformance, at height: SequenceNumber,
    after events: [(node: Int, event: Observation.Event)]
  ) throws -> [String] {
    let context = CheckerContext(of: try Cluster(Cluster.Configuration(replicas: 4, seed: 1)))
    var log = StepLog(context)
    for (time, (node, event)) in zip(UInt64(1)..., events) {
      log.observe(Observation(time: .seconds(time), node: node, event: event), in: context)
    }
    let violation = Violation(kind: kind, node: 1, sequence: height, detail: "", time: .hours(1))
    let story = HeightStory(of: violation, in: log, context)?.told()
    return story?.lines.map { "\($0.who) \($0.text)" } ?? []
  }

  @Test(arguments: [(View(0), true), (View(1), false)])
  func `a second block is marked only if it replaces one of the same view`(
    view: View, isMarked: Bool
  ) throws {
    let lines = try story(
      at: 1,
      after: [
        (1, .report(.accepted(1, Self.first, 0))), (1, .report(.accepted(1, Self.second, view))),
      ])
    let mark = isMarked ? " IN PLACE OF \(Self.first.short)" : ""
    #expect(lines.last == "r1 accepted \(Self.second.short)\(mark)")
  }

  @Test func `of the restarts before a height, only the violator's is told`() throws {
    let lines = try story(
      at: 5,
      after: [
        (1, .started(life: 1)), (2, .started(life: 1)), (1, .report(.accepted(5, Self.first, 0))),
      ])
    #expect(lines == ["r1 restarted", "r1 accepted \(Self.first.short)"])
  }

  @Test func `a contradiction in the journal has the story of the replica's next block`() throws {
    let lines = try story(
      of: .contradiction, at: 0,
      after: [(1, .report(.prepared(1, Self.first, 0))), (1, .died), (1, .started(life: 1))])
    #expect(lines == ["r1 locked \(Self.first.short)", "r1 crashed", "r1 restarted"])
  }
}
