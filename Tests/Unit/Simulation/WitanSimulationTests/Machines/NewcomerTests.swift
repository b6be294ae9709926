import Testing
import Witan

@testable import WitanSimulation

/// A new replica fetches the state from several members.
struct NewcomerTests {
  @Test func `a new replica fetches a large state despite false chunks`() throws {
    var configuration = Cluster.Configuration(replicas: 4, seed: 1)
    configuration.entries = 3_000
    configuration.clients = 1
    configuration.asleep = [3]
    configuration.adversaryRoles = [AdversaryRole(.forge([.manifest, .chunk]), machines: [2])]
    configuration.conditions.quality.latency = .fixed(20_000)
    configuration.parameters.checkpointInterval = 2
    configuration.parameters.window = 4
    var cluster = try Cluster(configuration)
    // The first blocks are forgotten, so only a state transfer helps.
    for number in UInt64(0)..<12 {
      let write = KeyValueStore.Command.put(key: [1], value: number.encoded)
      cluster.ask(0, .call(ClientCall(.commands([write.bytes])), tag: number))
      pass(&cluster, until: 0, has: SequenceNumber(number + 1))
    }
    _ = cluster.takeObservations()
    let begins = cluster.now
    #expect(cluster.restart(machine: 3) == nil)
    pass(&cluster, until: 3, has: 12)
    #expect(cluster.replica(at: 3).executed >= 12)
    #expect(cluster.machines.stateRoots[3] == cluster.machines.stateRoots[0])
    // Enough chunks to fetch them from several members.
    #expect(cluster.machines[3].disk.worker.store.digests().count > 8 * Bounds.chunkPages)
    #expect(cluster.now - begins < .seconds(20))
    var attackers: Set<ReplicaID> = []
    var sources = 0
    for observation in cluster.takeObservations() where observation.node == 3 {
      switch observation.event {
      case .report(.invalidChunk(let peer)): attackers.insert(peer)
      case .report(.transferEnded): sources += 1
      default: break
      }
    }
    #expect(attackers == [2])
    #expect(sources == 1)
  }

  private func pass(_ cluster: inout Cluster, until machine: Int, has sequence: SequenceNumber) {
    let limit = cluster.now + .seconds(60)
    while cluster.replica(at: machine).executed < sequence, cluster.now < limit {
      cluster.run(for: .milliseconds(10))
    }
  }
}
