import Witan
import WitanDraw

/// Ends faults for the final phase of a run, to create the conditions under which the cluster must
/// make progress.
enum Repair {
  /// Chooses the machines to repair first. It starts from all correct machines, and leaves out
  /// those with a lasting fault as long as the rest is a quorum. If the membership can change, none
  /// is left out, because any machine may be needed for a later quorum.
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

  /// Gives the machines in `core` good links, clocks, disks, solvers and programs, and all clients
  /// good links. All other faults are frozen: no planned fault begins or ends any more.
  static func apply(to core: NodeSet, in cluster: inout Cluster) {
    cluster.freezePlan()
    cluster.fabric.favour(core)
    cluster.configuration.solverTime = nil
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

  /// Does what an operator would: replaces a machine's program if it has a bug, and upgrades it if
  /// the network has adopted a later revision of the application.
  static func correctProgram(of machine: Int, in cluster: inout Cluster) {
    if cluster.machines[machine].bug != nil { cluster.end(.bug, at: machine) }
    let needed = (cluster.governance.pending?.parameters ?? cluster.parameters).revision
    if cluster.machines[machine].revision < needed { cluster.begin(.install, at: machine) }
  }

  /// Estimates one message delay between repaired machines: the network latency, plus the
  /// processing and disk time that the message can cause.
  static func messageDelay(in cluster: Cluster) -> Micros {
    let configuration = cluster.configuration
    let tasks = [
      configuration.validationTime, configuration.executionTime,
      configuration.saveTime, configuration.queryTime,
    ]
    let costs = configuration.costs
    let work = (costs.verify + costs.sign + costs.execute) * UInt64(cluster.machineCount)
    // The extra millisecond is the longest time that a frame takes to pass the receiver's inbox.
    let delay =
      cluster.fabric.typicalLatency + configuration.usualSyncTime + work + .milliseconds(1)
    return tasks.reduce(delay) { $0 + Micros($1?.median ?? 0) }
  }

  /// The followers (nodes that execute blocks but don't vote) that are required to catch up. They
  /// are admitted, correct and repaired, and get blocks from `members`, directly or through other
  /// such followers.
  static func followers(fedBy members: NodeSet, among repaired: NodeSet, in cluster: Cluster)
    -> [Int]
  {
    let admitted = Set(cluster.governance.followers.map(\.id))
    var reached = members
    return cluster.fabric.followers.filter { node in
      let known = cluster.machines[node].host.verifier.latestEpoch
      // A source that started from a trusted checkpoint can't prove the membership changes before
      // it. It is therefore useful only to a follower that already knows that checkpoint's epoch.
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
