import Witan
import WitanDraw

/// Makes the conditions under which a cluster must be live.
enum Repair {
  /// The correct machines, without as many that have a lasting fault as the quorum can spare. If
  /// the members may change, any machine may be needed.
  static func core(of cluster: Cluster) -> NodeSet {
    var core = cluster.fabric.correctMachines
    guard !cluster.administration.isActive, cluster.genesis.parameters.epochLength == 0 else {
      return core
    }
    let troubled = cluster.faultPlan.faults.filter {
      !$0.isMomentary && $0.ends ?? Micros(.max) > cluster.now
    }
    var draw = cluster.draw.split("core")
    for node in draw.shuffled(troubled.flatMap(\.effect.machines)) {
      let rest = core.filter { $0 != node }
      let voters = rest.map { cluster.machines[$0] }.filter {
        $0.isFit && (try? $0.disk.stored()) != nil && $0.lastWrongVote == 0
      }
      if cluster.genesis.members.hasQuorum(voters.map(\.id)) { core = NodeSet(rest) }
    }
    return core
  }

  /// Gives some machines and all clients good links, clocks, disks and programs. All other faults
  /// stay as they are for good.
  static func apply(to core: NodeSet, in cluster: inout Cluster) {
    cluster.freezePlan()
    cluster.fabric.favour(core)
    let time = cluster.configuration.origin.time + cluster.now
    let syncTime = cluster.configuration.usualSyncTime
    for node in core {
      let step = cluster.machines[node].clock.step(to: time, at: cluster.now)
      cluster.setClock(node, drift: 0, step: step)
      cluster.machines[node].disk.syncTime = syncTime
      cluster.setDisk(node, isFull: false)
      cluster.resume(node)
      correctProgram(of: node, in: &cluster)
      cluster.restart(machine: node)
    }
    cluster.fabric.emitParts()
  }

  /// The runbook's remedy for a program with a bug, and for one that the network has left behind.
  static func correctProgram(of machine: Int, in cluster: inout Cluster) {
    if cluster.machines[machine].bug != nil { cluster.end(.bug, at: machine) }
    let needed = (cluster.governance.pending?.parameters ?? cluster.parameters).revision
    if cluster.machines[machine].revision < needed { cluster.begin(.install, at: machine) }
  }

  /// One message delay between repaired machines, with the work that the message can cause.
  static func messageDelay(in cluster: Cluster) -> Micros {
    let configuration = cluster.configuration
    let tasks = [
      configuration.validationTime, configuration.solverTime, configuration.executionTime,
      configuration.saveTime, configuration.queryTime,
    ]
    let costs = configuration.costs
    let work = (costs.verify + costs.sign + costs.execute) * UInt64(cluster.machineCount)
    // A frame takes up to a millisecond to pass the inbox.
    let delay =
      cluster.fabric.typicalLatency + configuration.usualSyncTime + work + .milliseconds(1)
    return tasks.reduce(delay) { $0 + Micros($1?.median ?? 0) }
  }

  /// The admitted followers that a chain of repaired sources links to some members.
  static func followers(fedBy members: NodeSet, among repaired: NodeSet, in cluster: Cluster)
    -> [Int]
  {
    let admitted = Set(cluster.governance.followers.map(\.id))
    var reached = members
    return cluster.fabric.followers.filter { node in
      let known = cluster.machines[node].host.verifier.latestEpoch
      // A source that started from a trusted checkpoint can't prove the earlier changes of members.
      let isFed = cluster.configuration.sources(of: node).map { Int($0.rawValue) }.contains {
        reached.contains($0) && cluster.machines[$0].trusted?.certificate.epoch ?? 0 <= known
      }
      guard isFed, admitted.contains(cluster.name(of: node)), !cluster.faulty.contains(node),
        repaired.contains(node), cluster.machines[node].isUp
      else { return false }
      reached.insert(node)
      return true
    }
  }
}

extension Distribution {
  var median: UInt64 { sample(1 << 63) }
}
