import Testing
import Witan
import WitanCrypto
import WitanTestSupport

@testable import WitanSimulation

/// Crashes, suspensions and clocks of machines.
struct MachineTests {
  private func run(seed: UInt64, blocks: UInt64) throws -> Run {
    var configuration = Cluster.Configuration(replicas: 4, seed: seed)
    configuration.parameters.checkpointInterval = 2
    configuration.parameters.window = 4
    configuration.parameters.viewTimeout = .milliseconds(500)
    configuration.clients = 1
    return try Run(configuration, blocks: blocks)
  }

  @Test(arguments: [0, 1]) func `a machine may crash between any two actions`(victim: Int)
    throws
  {
    for count in (0..<24).sweep(every: 3) {
      var run = try run(seed: 9, blocks: 4)
      run.cluster.crash(machine: victim, afterActions: count)
      run.run(until: .seconds(20), onObservations: { _ in })
      #expect(run.isDone, "after \(count) actions: \(run.stall)")
      #expect(!run.cluster.machines[victim].isUp, "it did less than \(count) actions")
      #expect(run.cluster.restart(machine: victim) == nil)
      let excuse = run.conclude()
      #expect(excuse == nil && run.violations.isEmpty, "after \(count): \(run.violations)")
    }
  }

  @Test func `a suspended machine processes missed events when it resumes`() throws {
    var cluster = try Cluster(.init(replicas: 4, seed: 2))
    cluster.pause(3)
    cluster.submit(.put(key: [1], value: [1]))
    cluster.run(for: .milliseconds(500))
    #expect(cluster.replica(at: 3).executed == 0)
    #expect(cluster.replica(at: 2).executed == 1)
    cluster.resume(3)
    // All messages had arrived already.
    cluster.run(for: 1)
    #expect(cluster.replica(at: 3).executed == 1)
  }

  @Test func `messages to a crashed machine are lost`() throws {
    var cluster = try Cluster(.init(replicas: 4, seed: 2))
    cluster.crash(machine: 3)
    cluster.submit(.put(key: [1], value: [1]))
    cluster.run(for: .milliseconds(500))
    #expect(cluster.restart(machine: 3) == nil)
    cluster.run(for: 1)
    #expect(cluster.replica(at: 3).executed == 0)
    cluster.run(for: .seconds(10))
    #expect(cluster.replica(at: 3).executed == 1)
  }

  @Test(arguments: [false, true])
  func `a journal without its records is reported before any restart`(isLost: Bool) throws {
    var run = try Run(.init(replicas: 4, seed: 2), blocks: 6)
    run.pass(until: .milliseconds(300))
    var machine = run.cluster.machines[2]
    machine.host.flushJournal()
    machine.run(at: machine.clock.moment(at: run.cluster.now))
    var watch = JournalWatch()
    let faults = watch.problems(
      ofWriting: isLost ? [] : machine.disk.journal, isWhole: true, by: &machine.host,
      repliedUpTo: 0
    )
    #expect(faults.contains { $0.contains("in a restart it would forget") } == isLost)
  }

  @Test func `a fast clock times out earlier and a slow one later`() throws {
    func suspectedAt(drift: Int64) throws -> Micros {
      var configuration = Cluster.Configuration(replicas: 4, seed: 2)
      configuration.watch = [.reports]
      var cluster = try Cluster(configuration)
      for machine in 1...3 { cluster.setClock(machine, drift: drift) }
      cluster.crash(machine: 0)
      cluster.submit(.put(key: [1], value: [1]))
      var time: Micros?
      while time == nil, cluster.now < .seconds(60), cluster.step() {
        for observation in cluster.takeObservations() {
          if case .report(.suspected) = observation.event { time = observation.time }
        }
      }
      return try #require(time)
    }
    let (fast, right, slow) = try (
      suspectedAt(drift: 250_000), suspectedAt(drift: 0), suspectedAt(drift: -250_000)
    )
    #expect(fast < right && right < slow)
    #expect(slow.rawValue > fast.rawValue * 3 / 2)
  }

  @Test func `a clock step changes the time of day but not timers`() {
    var clock = LocalClock()
    clock.step(by: 5_000_000)
    #expect(clock.timeOfDay(at: .seconds(1)) == 6_000_000)
    #expect(clock.monotonic(at: .seconds(1)) == .seconds(1))
    clock.step(by: -9_000_000)
    #expect(clock.timeOfDay(at: .seconds(10)) == 6_000_000)
    #expect(clock.timeOfDay(at: .seconds(1)) == 0)
    #expect(clock.span(.seconds(1)) == .seconds(1))
  }

  @Test func `a change of drift keeps the clock continuous`() {
    var clock = LocalClock()
    clock.set(drift: 100_000, at: .seconds(10))
    #expect(clock.monotonic(at: .seconds(20)) == .seconds(21))
    clock.set(drift: 0, at: .seconds(20))
    #expect(clock.monotonic(at: .seconds(30)) == .seconds(31))
  }
}
