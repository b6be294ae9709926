import Testing
import Witan
import WitanSimulation
import WitanTestSupport

struct ClusterTests {

  // Red if unobserved reports don't count as actions before a crash.
  @Test(arguments: (0..<40).sweep(every: 5))
  func `observation doesn't affect the simulation`(actions: Int) throws {
    let watches: [Watch] = [[], [.reports], [.reports, .seam, .messages, .deliveries, .clients]]
    let digests = try watches.map { watch in
      var configuration = Cluster.Configuration(replicas: 4, seed: 5)
      configuration.keepsLog = true
      configuration.watch = watch
      configuration.adversaryRoles = [AdversaryRole("crash-repeat", machines: [3])]
      var cluster = try Cluster(configuration)
      cluster.submit(.put(key: [1], value: [2]))
      cluster.crash(machine: 1, afterActions: actions)
      cluster.run(for: .milliseconds(300))
      #expect(cluster.restart(machine: 1) == nil)
      cluster.run(for: .seconds(3))
      return cluster.statistics.digest
    }
    #expect(Set(digests).count == 1)
  }
}
