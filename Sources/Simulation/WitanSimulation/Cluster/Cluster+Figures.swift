import Witan
import WitanEvents

/// Observations for metrics.
extension Cluster {
  /// Reports changes of the pending requests and the awaited view.
  @inline(__always)
  mutating func emitGauges(at index: Int) {
    guard fabric.log.observed.contains(.figures) else { return }
    let isActive = machines[index].host.engine.replica.phase == .active
    let gauges = ReplicaGauges(
      waiting: machines[index].host.waitingRequests,
      awaited: isActive ? nil : machines[index].host.engine.replica.view)
    guard gauges != machines[index].gauges else { return }
    machines[index].gauges = gauges
    fabric.emit(.figures, index, .stands(gauges))
  }

  /// Reports the stable checkpoint of a restarted machine, once its journal is synced again.
  mutating func emitStableCheckpoint(at index: Int) {
    guard fabric.log.observed.contains(.figures), let stable = machines[index].host.stableCheckpoint
    else {
      return
    }
    fabric.emit(.figures, index, .report(.stable(stable)))
  }

  /// Reports the application's events of a block, once, since they are the same at all correct
  /// machines.
  mutating func emitAccount(of execution: Execution, at index: Int) {
    guard execution.sequence > fabric.log.accounted, machines[index].isHonest else { return }
    fabric.log.accounted = execution.sequence
    var recorder = ReplicaRecorder()
    recorder.now = fabric.now
    configuration.application.workload.record(
      machines[index].host, after: execution, by: NodeID(index), in: &recorder)
    if !recorder.events.isEmpty { fabric.emit(.figures, index, .accounted(recorder.events)) }
  }

  /// Adds something that an application's workload has seen.
  package mutating func observe(_ event: Observation.Event, at node: Int) {
    fabric.emit(.reports, node, event)
  }

  /// Reports which machines are connected, directly or through others, if that changed.
  mutating func emitParts() {
    guard fabric.log.observed.contains(.figures) else { return }
    var parts = [Int](repeating: -1, count: machines.count)
    var count = 0
    for first in machines.indices where parts[first] < 0 {
      parts[first] = count
      var near = [first]
      while let node = near.popLast() {
        for other in machines.indices
        where parts[other] < 0 && Connections.areConnected(node, other, in: self) {
          parts[other] = count
          near.append(other)
        }
      }
      count += 1
    }
    let before = fabric.parts.isEmpty ? parts.map { _ in 0 } : fabric.parts
    fabric.parts = parts
    if parts != before { fabric.emit(.figures, 0, .parted(parts)) }
  }
}

extension Cluster {
  /// The voting power for a weight of one in the scenario. An application may scale the weights.
  var powerOfOne: UInt64 {
    guard let first = genesis.members.members.first else { return 1 }
    let weight = configuration.powers.first?.rawValue ?? 1
    return max(1, first.power.rawValue / max(1, weight))
  }

  /// A voting power as a weight of the scenario, in decimal.
  package func weight(of power: VotingPower) -> String { power.votes(ofOne: powerOfOne) }
}
