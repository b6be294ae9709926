import Testing
import WitanDraw
import WitanStore
import WitanTesting

@testable import Witan
@testable import WitanSimulation

/// Client 0 is a door at r1, which reads from that node. Client 1 calls the members directly.
struct OwnNodeReadTests {
  private static let read = ClientCall.read(KeyValueStore.values[[1]].range)

  private func makeRun(_ scenario: Scenario) throws -> Run {
    var scenario = scenario
    scenario.clients = 2
    scenario.gateways = [1]
    scenario.through = [1]
    var load = Run.Load()
    load.calls = 0
    var run = try Run(scenario.configuration, blocks: 1 << 40, load: load)
    run.cluster.plan(scenario.faults)
    run.stopAsking()
    return run
  }

  private func write(_ tag: UInt64, in run: inout Run) throws {
    let command = KeyValueStore.Command.put(key: [1], value: tag.encoded)
    run.cluster.ask(1, .call(try .submit([command]), tag: tag))
  }

  /// Runs for some time, and returns the calls that have ended.
  private func pass(_ span: Micros, in run: inout Run) -> [FinishedCall] {
    var calls: [FinishedCall] = []
    run.pass(
      until: run.cluster.now + span,
      onObservations: { for case .finished(let call) in $0.map(\.event) { calls.append(call) } })
    return calls
  }

  /// The door's node is near all members, which are far from each other. It therefore executes each block
  /// long before they do. `LinearisabilityChecker` compares the reads of both clients.
  @Test(.cases(3)) func `no other client reads an older value afterwards, over uneven links`() {
    property { draw in
      var scenario = Scenario()
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      scenario.quality.latency = .uniform(low: 1_000, high: 5_000)
      let far = Fault.LinkChange(latency: .fixed(draw.integer(in: 100_000...200_000)))
      scenario.faults = [Fault(.link(from: [0, 2, 3], to: [0, 2, 3], far), from: 0)]
      if draw.chance(0.5) { scenario.weights = draw.shuffled([1, 1, 2, 3]) }
      draw.record("\(scenario)")
      var run = try makeRun(scenario)
      var values: Set<SequenceNumber> = []
      for tag in UInt64(1)...100 {
        if tag % 25 == 1 { try write(tag, in: &run) }
        run.cluster.ask(0, .call(Self.read, tag: tag))
        for call in pass(.milliseconds(20), in: &run) where call.client == 0 {
          values.insert(try call.result.get().block)
          run.cluster.ask(1, .call(Self.read, tag: 1_000 + call.tag))
        }
      }
      try expect(run.isSafe, "\(run.violations)")
      try expect(values.count > 2)
    }
  }

  @Test(.cases(2)) func `reads take a few link delays in a busy consortium, beside a liar`() {
    property { draw in
      var scenario = Scenario.consortium()
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      scenario.links = .streams
      if draw.chance(0.5) { scenario.adversaries = [AdversaryRole("liar", machines: [5])] }
      draw.record("\(scenario)")
      var run = try makeRun(scenario)
      var times: [Micros] = []
      let gap = Micros.milliseconds(100)
      for tag in UInt64(0)..<60 {
        if tag < 40 {
          try write(tag, in: &run)
          run.cluster.ask(0, .call(Self.read, tag: tag))
        }
        times += pass(gap, in: &run).filter { $0.client == 0 }.map { $0.time - gap * $0.tag }
      }
      try expect(run.isSafe, "\(run.violations)")
      try expect(times.count == 40 && times.sorted()[20] < .milliseconds(800), "\(times)")
    }
  }

  @Test func `a door whose member is removed returns no stale row`() throws {
    var run = try makeRun(
      Scenario(parsing: "reserve 1\nadministrators 1\n1s reconfigure 0 2 3 4\n"))
    var lastRead: UInt64 = 0
    for tag in UInt64(1)...80 {
      if tag <= 40 {
        try write(tag, in: &run)
        run.cluster.ask(0, .call(Self.read, tag: tag))
      }
      for call in pass(.milliseconds(250), in: &run) where call.client == 0 && call.hasRun {
        lastRead = max(lastRead, call.tag)
      }
    }
    #expect(run.cluster.governance.members.seat(of: 1) == nil)
    #expect(run.isSafe && lastRead == 40, "\(run.violations)")
  }

  @Test func `a read asks a quorum if its node doesn't answer`() throws {
    var scenario = Scenario()
    scenario.faults = [Fault(.crash([1]), from: .seconds(1))]
    var run = try makeRun(scenario)
    try write(1, in: &run)
    _ = pass(.seconds(2), in: &run)
    run.cluster.ask(0, .call(Self.read, tag: 1))
    let call = try #require(pass(.seconds(6), in: &run).first)
    #expect(try call.result.get().block > 0 && run.isSafe)
  }
}
