import Testing
import Witan
import WitanCrypto
import WitanSimulation

/// Triggers and victims of adversaries, and the keys that they can use.
struct TriggerTests {
  private static func sent(
    by node: Int, in cluster: inout Cluster
  ) -> [(message: Message, receiver: ReplicaID?)] {
    cluster.takeObservations().compactMap { observation in
      guard observation.node == node, case .sent(let message, let receiver) = observation.event
      else { return nil }
      return (message, receiver)
    }
  }

  /// A cluster with an adversary that has decided a few blocks.
  private static func cluster(_ role: AdversaryRole, blocks: UInt8 = 4) throws -> Cluster {
    var configuration = Cluster.Configuration(replicas: 4, seed: 1)
    configuration.adversaryRoles = [role]
    configuration.watch = [.messages]
    configuration.clients = 2
    var cluster = try Cluster(configuration)
    for key in 0..<blocks {
      cluster.submit(.put(key: [key], value: [1]))
      cluster.run(for: .milliseconds(100))
    }
    return cluster
  }

  @Test func `an adversary attacks only its victims`() throws {
    var cluster = try Self.cluster(AdversaryRole("silent", machines: [1], victims: [2]))
    let sent = Self.sent(by: 1, in: &cluster).filter { $0.message.kind == .prepare }
    #expect(Set(sent.map(\.receiver)) == [0, 3])
    #expect(cluster.machines[1].misbehaviour.withheld > 0)
    #expect(cluster.machines[1].misbehaviour.fabricated == 0)
    for machine in [0, 2, 3] { #expect(cluster.machines[machine].misbehaviour.isEmpty) }
    #expect(cluster.corrupted == [1])
  }

  @Test func `a replica is correct until it is corrupted`() throws {
    var role = AdversaryRole("silent", machines: [1])
    role.corruptedAt = .seconds(1)
    var cluster = try Self.cluster(role)
    #expect(cluster.machines[1].misbehaviour.isEmpty)
    cluster.run(for: .seconds(1))
    cluster.submit(.put(key: [9], value: [1]))
    cluster.run(for: .milliseconds(100))
    #expect(cluster.machines[1].misbehaviour.withheld > 0)
  }

  @Test(arguments: [
    Trigger.at(sequence: 2), Trigger(from: .milliseconds(100), until: .milliseconds(200)),
  ])
  func `an adversary acts only at its sequence numbers and times`(trigger: Trigger) throws {
    let role = AdversaryRole("silent", machines: [1], trigger: trigger)
    var cluster = try Self.cluster(role)
    let sent = Self.sent(by: 1, in: &cluster).filter { $0.message.kind == .commit }
    #expect(Set(sent.compactMap { $0.message.signed?.statement.sequence }) == [1, 3, 4])
  }

  @Test func `an adversary acts only in its views`() throws {
    var cluster = try Self.cluster(AdversaryRole("silent", machines: [1], trigger: .at(view: 1)))
    #expect(cluster.machines[1].misbehaviour.isEmpty)
    cluster = try Self.cluster(AdversaryRole("silent", machines: [1], trigger: .at(view: 0)))
    #expect(!cluster.machines[1].misbehaviour.isEmpty)
  }

  @Test func `an adversary acts with its probability`() throws {
    let never = try Self.cluster(
      AdversaryRole("double-voter", machines: [1], trigger: Trigger(chance: 0)))
    #expect(never.machines[1].misbehaviour.isEmpty)
    let always = try Self.cluster(AdversaryRole("double-voter", machines: [1]))
    let sometimes = try Self.cluster(
      AdversaryRole("double-voter", machines: [1], trigger: Trigger(chance: 0.5)))
    #expect(always.machines[1].misbehaviour.fabricated == 8)
    #expect((1...7).contains(sometimes.machines[1].misbehaviour.fabricated))
  }

  /// Tries to sign for other replicas.
  private struct Impostor: Adversary {
    mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext)
    {
      let isOwn = context.sign(Statement(.commit, epoch: 0, digest: .zero)) != nil
      let isOthers = context.others.contains { other in
        context.sign(Statement(.commit, epoch: 0, digest: .zero), as: other) != nil
      }
      // Reports the result as misbehaviour: a fabricated message if it can't sign for itself, a
      // delay if it can sign for others.
      context.pass(message, to: audience, after: isOthers ? 1 : 0)
      if !isOwn { context.pass(message.signed.map { .fetchBlock($0) } ?? message) }
    }
  }

  @Test func `an adversary can sign only for its coalition`() throws {
    var cluster = try Cluster(.init(replicas: 4, seed: 1))
    cluster.corrupt(1, with: Impostor(), coalition: 3)
    cluster.corrupt(2, with: Impostor(), coalition: 1)
    cluster.submit(.put(key: [1], value: [1]))
    cluster.run(for: .seconds(1))
    #expect(cluster.machines[1].misbehaviour.isEmpty && cluster.machines[2].misbehaviour.isEmpty)
    cluster.corrupt(3, with: Impostor(), coalition: 1)
    cluster.submit(.put(key: [2], value: [2]))
    cluster.run(for: .seconds(1))
    #expect(cluster.machines[2].misbehaviour.delayed > 0)
    #expect(cluster.machines[1].misbehaviour.isEmpty)
  }

  @Test(arguments: Adversaries.all.map(\.name))
  func `messages signed by a correct replica are its own`(name: String) throws {
    var cluster = try Self.cluster(AdversaryRole(name, machines: [0]), blocks: 6)
    var sent: Set<[UInt8]> = []
    for observation in cluster.takeObservations() {
      guard case .sent(let message, _) = observation.event, let signed = message.signed else {
        continue
      }
      if cluster.corrupted.contains(observation.node) {
        #expect(signed.signer == 0 || sent.contains(signed.signature.bytes))
      } else {
        sent.insert(signed.signature.bytes)
      }
    }
  }
}
