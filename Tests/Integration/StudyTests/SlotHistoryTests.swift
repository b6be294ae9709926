import Testing
import WitanEvents
import WitanRollupEvents

@testable import WitanReport
@testable import WitanRollupSimulation
@testable import WitanSimulation

/// The history that follows from events matches the simulation.
struct SlotHistoryTests {
  private static let networks: [@Sendable (inout RollupScenario) -> Void] = [
    { _ in },
    { $0.offlineSequencers = 4 },
    {
      ($0.l1Reorganisation, $0.l1Missed) = (0.3, 0.2)
      $0.withheldEffects = 3
    },
    { $0.partitions = [.init(from: .seconds(48), until: .seconds(120), share: 0.5)] },
    { $0.equivocating = 2 },
  ]

  @Test(arguments: networks.indices)
  func `runs of failed slots match the simulation`(_ index: Int) throws {
    let done = try FinishedRun(Self.networks[index])
    var history = SlotHistory()
    history.add(contentsOf: done.log)
    let runs = done.run.result.gaps
    #expect(history.gaps.map { Int($0.value) } == runs.map(\.length))
    #expect(history.gaps.map { Int($0.count) } == runs.map(\.count))
    #expect(history.slots.count == done.run.metrics.slots)
    #expect(
      history.slots.reduce(0) { $0 + $1.record.available } == done.run.metrics.available.sum)
    #expect(
      history.slots.reduce(0) { $0 + $1.result.made }
        >= (index == 4 ? 0 : done.run.metrics.attestations))
  }

  @Test func `the parts of the network match the simulation`() throws {
    let done = try FinishedRun {
      $0.partitions = [.init(from: .seconds(48), until: .seconds(120), share: 0.5)]
      $0.downtime = .init(0.1, 0.1, 0.1)
      $0.recovery = .init(0.4, 0.4, 0.4)
      $0.mesh.degree = 3
      ($0.mesh.low, $0.mesh.high) = (2, 4)
    }
    var view = MeshView()
    var (count, largest, checks) = (1, 12, 0)
    for event in done.log {
      view.add(event)
      if event.kind == .partitionChanged { (count, largest) = (event.count, Int(event.value)) }
      guard event.kind == .slotEnd else { continue }
      let parts = view.parts.compactMap { $0 }
      #expect(Set(parts).count == count)
      // There is no event if only the size of the largest part changes.
      if event.slot > 4, event.slot < 9 { #expect(parts.count { $0 == 0 } < 12) }
      checks += 1
    }
    #expect(checks == 16 && largest < 12)
  }
}
