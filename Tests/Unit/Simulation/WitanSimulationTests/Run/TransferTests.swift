import Testing
import Witan
import WitanSimulation

/// State transfer under load. ``AttackTests`` has a shorter run with a faulty source.
struct TransferTests {
  @Test("A replica fetches a large state while checkpoints advance quickly")
  func underLoad() throws {
    var configuration = Cluster.Configuration(replicas: 4, seed: 5)
    configuration.conditions.quality.latency = .fixed(10_000)
    configuration.parameters.checkpointInterval = 4
    configuration.parameters.window = 16
    configuration.clients = 4
    var load = Run.Load()
    load.keys = 64
    load.valueSize = 60_000
    load.reads = 0
    var run = try Run(configuration, blocks: .max, load: load, isChecked: false)
    run.cluster.crash(machine: 3)
    run.pass(until: .seconds(2))
    let begun = run.cluster.replica(at: 0).executed
    #expect(run.cluster.restart(machine: 3) == nil)
    run.pass(until: .seconds(5))
    let (newcomer, other) = (
      run.cluster.replica(at: 3).executed, run.cluster.replica(at: 0).executed
    )
    #expect(other > begun.advanced(by: 20), "the others went on")
    #expect(newcomer.advanced(by: 32) >= other, "it has executed \(newcomer) of \(other)")
  }
}
