import Witan
import WitanDraw

/// The conditions under which a cluster must be live.
extension Cluster {
  var correctMachines: NodeSet {
    let faulty = faulty
    return NodeSet(machines.indices.filter { !faulty.contains($0) })
  }

  /// Whether the simulator has left a machine able to vote.
  func isFit(_ node: Int) -> Bool { !machines[node].disk.awaitsFirstVote }

  /// The correct machines, without as many that have a lasting fault as the quorum can spare. If
  /// the members may change, any machine may be needed.
  func chooseCore() -> NodeSet {
    var core = correctMachines
    guard !administration.isActive, genesis.parameters.epochLength == 0 else { return core }
    let troubled = faultPlan.faults.filter { !$0.isMomentary && $0.ends ?? Micros(.max) > now }
    var draw = draw.split("core")
    for node in draw.shuffled(troubled.flatMap(\.effect.machines)) {
      let rest = core.filter { $0 != node }
      let voters = rest.filter {
        isFit($0) && (try? machines[$0].disk.stored()) != nil && machines[$0].lastWrongVote == 0
      }
      if genesis.members.hasQuorum(voters.map(name(of:))) { core = NodeSet(rest) }
    }
    return core
  }

  /// Gives some machines and all clients good links, clocks, disks and programs. All other faults
  /// stay as they are for good.
  mutating func repair(_ core: NodeSet) {
    faultPlan.isFrozen = true
    faultPlan.losses = faultPlan.losses.map {
      ($0.kinds, NodeSet($0.receivers.filter { !core.contains($0) }), $0.cause)
    }
    fabric.network.favour(NodeSet(Array(core) + (machines.count..<fabric.network.nodes)))
    let time = configuration.origin.time + now
    for node in core {
      setClock(node, drift: 0, step: machines[node].clock.step(to: time, at: now))
      setDisk(node, syncTime: configuration.usualSyncTime)
      setDisk(node, isFull: false)
      resume(node)
      correctProgram(at: node)
      _ = restart(node)
    }
    emitParts()
  }

  /// One message delay between repaired machines, with the work that the message can cause.
  var messageDelay: Micros {
    let tasks = [
      configuration.validationTime, configuration.solverTime, configuration.executionTime,
      configuration.saveTime, configuration.queryTime,
    ]
    let work = (costs.verify + costs.sign + costs.execute) * UInt64(machines.count)
    // A frame takes up to a millisecond to pass the inbox.
    return tasks.reduce(typicalLatency + configuration.usualSyncTime + work + .milliseconds(1)) {
      $0 + Micros($1?.median ?? 0)
    }
  }
}

extension Distribution {
  var median: UInt64 { sample(1 << 63) }
}
