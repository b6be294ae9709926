import Testing
import WitanCrypto

@testable import Witan
@testable import WitanSimulation

/// The observations of a short run without adversaries, for checkers to process as they are or with
/// a change.
struct RecordedRun: Sendable {
  let context: CheckerContext
  let observations: [Observation]
  let clients: [Signer]
  let members: [Signer]

  /// Four replicas with a checkpoint every four blocks. Replica 3 crashes and restarts.
  static let usual = try? RecordedRun()

  private init() throws {
    let seed: UInt64 = 11
    var configuration = Cluster.Configuration(replicas: 4, seed: seed)
    configuration.parameters.checkpointInterval = 4
    configuration.parameters.window = 16
    // No turn ends.
    configuration.parameters.viewTimeout = .seconds(10)
    configuration.clients = 2
    configuration.watch = Oracle.watch
    var cluster = try Cluster(configuration)
    context = CheckerContext(of: cluster)
    let authority = SimulatedAuthority(seed: seed)
    members = (0..<4).map { authority.signer($0) }
    clients = (4..<6).map { authority.signer($0) }
    var observations: [Observation] = []
    for round in 0..<12 {
      if round == 6 { cluster.crash(machine: 3) }
      if round == 7 { cluster.restart(machine: 3) }
      let key = [UInt8(round % 3)]
      let tag = UInt64(round)
      for client in 0..<2 {
        let value = [UInt8(round), UInt8(client)]
        cluster.ask(
          client,
          .call(try .submit([KeyValueStore.Command.swap(key: key, value: value)]), tag: tag)
        )
      }
      cluster.run(for: .milliseconds(500))
      let row = KeyValueStore.values[key]
      cluster.ask(0, .call(.read(row), tag: 100 + tag))
      cluster.ask(
        1, .call(.read(row.range, certifiedAfter: 4), tag: 100 + tag, timeout: .milliseconds(400)))
      cluster.run(for: .milliseconds(500))
      observations += cluster.takeObservations()
    }
    self.observations = observations
  }

  /// The violations after `change` replaces observations.
  func findings(
    faulty: NodeSet = [], _ change: (Observation) -> [Observation] = { [$0] }
  ) -> [Violation] {
    var context = context
    context.distrust(faulty)
    var oracle = Oracle(context)
    for observation in observations {
      for changed in change(observation) { oracle.observe(changed) }
    }
    return oracle.violations
  }

  /// The violations after `change` replaces the first matching observation.
  func findings(
    once change: (Observation) -> [Observation.Event]?
  ) -> [Violation] {
    var isDone = false
    let found = findings { observation in
      guard !isDone, let events = change(observation) else { return [observation] }
      isDone = true
      return events.map { Observation(time: observation.time, node: observation.node, event: $0) }
    }
    #expect(isDone, "nothing was changed")
    return found
  }

  /// The block at a sequence number.
  func block(at sequence: SequenceNumber) -> Block? {
    for observation in observations {
      if case .validated(let block, .valid) = observation.event, block.header.height == sequence {
        return block
      }
    }
    return nil
  }

  /// Another block at the same height.
  func other(than header: BlockHeader, previous: Digest? = nil) -> Block {
    Block(
      height: header.height, previous: previous ?? header.previous, proposer: header.proposer,
      timestamp: header.timestamp + .microseconds(1), epoch: header.epoch, requests: [])
  }

  /// The violations after additional events.
  func findings(faulty: NodeSet = [], after events: [(node: Int, event: Observation.Event)])
    -> [Violation]
  {
    var context = context
    context.distrust(faulty)
    var oracle = Oracle(context)
    for observation in observations { oracle.observe(observation) }
    for (node, event) in events {
      oracle.observe(Observation(time: .seconds(60), node: node, event: event))
    }
    return oracle.violations
  }

  func sign(_ statement: Statement, by node: Int) -> SignedStatement {
    statement.signed(
      by: ReplicaID(UInt32(node)), with: members[node], chain: context.genesis.digest)
  }
}

extension Execution {
  func changed(
    block: Block? = nil, requests: [Request]? = nil, isCheckpoint: Bool? = nil,
    mayEndEpoch: Bool? = nil
  ) -> Execution {
    Execution(
      block: block ?? self.block, requests: requests ?? self.requests,
      isCheckpoint: isCheckpoint ?? self.isCheckpoint, mayEndEpoch: mayEndEpoch ?? self.mayEndEpoch)
  }
}

extension Observation {
  /// The execution on a machine, if this is one.
  func execution(at sequence: SequenceNumber? = nil, on node: Int) -> Execution? {
    guard self.node == node, case .executed(let execution) = event,
      sequence == nil || execution.sequence == sequence
    else { return nil }
    return execution
  }
}
