import Testing
import Witan
import WitanCrypto
import WitanSimulation

struct KeyRotationTests {
  private static func cluster() throws -> Cluster {
    var configuration = Cluster.Configuration(replicas: 4, seed: 3)
    configuration.parameters.checkpointInterval = 2
    configuration.parameters.window = 4
    configuration.parameters.epochLength = 4
    return try Cluster(configuration)
  }

  private static func rotate(_ cluster: inout Cluster, givesKey: Bool) {
    let fresh = SimulatedAuthority(seed: 3).signer(77)
    var members = cluster.genesis.members.members
    members[3] = Member(id: 3, key: fresh.publicKey)
    if givesKey { cluster.give(fresh, to: 3) }
    cluster.submit(.reconfigure(members))
    for key: UInt8 in 0..<9 {
      cluster.run(for: .milliseconds(200))
      cluster.submit(.put(key: [key], value: [key]))
    }
    cluster.run(for: .seconds(20))
  }

  @Test func `a member votes with its new key in the next epoch, also after a restart`() throws {
    var cluster = try Self.cluster()
    Self.rotate(&cluster, givesKey: true)
    #expect(cluster.replicas.allSatisfy { $0.epoch == 1 })
    // With another member down, its votes are necessary.
    cluster.crash(machine: 1)
    for restarts in [false, true] {
      if restarts {
        cluster.crash(machine: 3)
        #expect(cluster.restart(machine: 3) == nil)
      }
      let before = cluster.replicas[0].executed
      cluster.submit(.put(key: [9], value: [9]))
      let isDecided = cluster.run(until: cluster.now + .seconds(60)) {
        $0.replica(at: 0).executed > before && $0.replica(at: 3).executed > before
      }
      #expect(isDecided, "restarts: \(restarts)")
    }
  }

  @Test func `members that miss the end of an epoch learn it, although all keys are new`() throws {
    var cluster = try Self.cluster()
    let seats = (0..<4).map { Fault.Effect.Seat($0, hasNewKey: true) }
    cluster.plan([Fault(.reconfigure(seats), from: 0)])
    cluster.fabric.cut(from: [0, 1, 2], to: [3])
    for key: UInt8 in 0..<9 {
      cluster.run(for: .seconds(5))
      cluster.submit(.put(key: [key], value: [key]))
    }
    cluster.run(for: .seconds(20))
    #expect(cluster.replicas.map(\.epoch) == [1, 1, 1, 0])
    cluster.fabric.heal()
    cluster.run(until: cluster.now + .seconds(120)) { $0.replica(at: 3).epoch == 1 }
    #expect(cluster.replicas.allSatisfy { $0.epoch == 1 })
  }

  @Test func `a member without its new key follows without votes`() throws {
    var cluster = try Self.cluster()
    Self.rotate(&cluster, givesKey: false)
    #expect(cluster.replicas.allSatisfy { $0.epoch == 1 })
    cluster.crash(machine: 1)
    let before = cluster.replicas[0].executed
    cluster.submit(.put(key: [9], value: [9]))
    cluster.run(for: .seconds(60))
    #expect(cluster.replicas[0].executed == before)
  }

  @Test(arguments: [StatementKind.prePrepare, .block, .decision, .chunk, nil])
  func `a replaced key learns of the change, but gets no requests or pages`(kind: StatementKind?)
    throws
  {
    let keys = (0..<2).map { SimulatedAuthority(seed: 1).signer($0).publicKey }
    var rule = MemberKeys([Member(id: 0, key: keys[0])])
    rule.advance(to: [Member(id: 0, key: keys[1])])
    #expect(keys.map { rule.owner(of: $0)?.standing.allowsSending(kind) } == [false, true])
    #expect(rule.owner(of: keys[0])?.standing.allowsSending(.manifest) == true)
  }
}
