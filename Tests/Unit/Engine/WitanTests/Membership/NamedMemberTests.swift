import Testing
import WitanSimulation

@testable import Witan

/// Members that an application names take the same steps as approved ones.
struct NamedMemberTests {
  private func cluster() throws -> ManualCluster {
    try ManualCluster(observers: 1, application: StorePolicies().deployment) { $0.epochLength = 8 }
  }

  private func powers(_ cluster: ManualCluster) -> [VotingPower] {
    cluster[0].members.members.map(\.power)
  }

  @Test func `F106 a newcomer has no power until its node is ready`() throws {
    var cluster = try cluster()
    cluster.crash(4)
    try cluster.reconfigure(to: cluster.reweighted([1, 1, 1, 1, 9]))
    cluster.elapse(.seconds(30))
    #expect(powers(cluster) == [1, 1, 1, 1, 0])
    try cluster.restart(4)
    cluster.elapse(.seconds(30))
    #expect(powers(cluster) == [1, 1, 1, 1, 9])
  }

  @Test func `an absent member doesn't get the power to halt the network`() throws {
    var cluster = try cluster()
    cluster.crash(3)
    try cluster.reconfigure(to: cluster.reweighted([1, 1, 1, 9]))
    cluster.elapse(.seconds(30))
    #expect(
      powers(cluster) == [1, 1, 1, 1] && cluster.nodes[0].host.governance.awaited.map(\.id) == [3])
  }

  @Test func `an approved change neither waits for the application's choice nor is undone by it`()
    throws
  {
    var cluster = try cluster()
    cluster.crash(4)
    try cluster.reconfigure(to: cluster.reweighted([2, 2, 2, 2, 2]))
    cluster.elapse(.seconds(30))
    for node in cluster.nodes.prefix(3) {
      try cluster.submit(
        Request(
          number: 99, expiry: 10_000, operations: [NetworkChange.remove(3).operation],
          signer: node.signer, chain: cluster.chain))
    }
    cluster.elapse(.seconds(30))
    #expect(powers(cluster) == [1, 1, 1] && cluster.nodes[0].host.governance.pending == nil)
  }
}
