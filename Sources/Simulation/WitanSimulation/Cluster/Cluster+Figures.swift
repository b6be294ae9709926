import Witan
import WitanEvents

/// A ledger's result for a block.
public struct BlockAccount: Sendable {
  /// The block's sequence number.
  public let sequence: SequenceNumber
  /// The number of claims that were proved.
  public let claims: Int
  /// Their total difficulty.
  public let difficulty: UInt64
  /// The verdicts, rewards and penalties.
  let entries: [Entry]

  package typealias Entry = (kind: EventKind, subject: ReplicaID, value: UInt64, detail: UInt8)

  package init(sequence: SequenceNumber, claims: Int, difficulty: UInt64, entries: [Entry]) {
    self.sequence = sequence
    self.claims = claims
    self.difficulty = difficulty
    self.entries = entries
  }
}

/// Observations for metrics.
extension Cluster {
  /// Reports changes of the pending requests and the awaited view.
  @inline(__always)
  mutating func emitGauges(at index: Int) {
    guard observed.contains(.figures) else { return }
    let isActive = machines[index].host.engine.replica.phase == .active
    let gauges = ReplicaGauges(
      waiting: machines[index].host.waitingRequests,
      awaited: isActive ? nil : machines[index].host.engine.replica.view)
    guard gauges != machines[index].gauges else { return }
    machines[index].gauges = gauges
    emit(.figures, index, .stands(gauges))
  }

  /// Reports the stable checkpoint of a restarted machine, once its journal is synced again.
  mutating func emitStableCheckpoint(at index: Int) {
    guard observed.contains(.figures), let stable = machines[index].host.stableCheckpoint else {
      return
    }
    emit(.figures, index, .report(.stable(stable)))
  }

  /// Reports a ledger's result for a block, once, since it is the same at all correct machines.
  mutating func emitAccount(of execution: Execution, at index: Int) {
    guard execution.sequence > accounted, machines[index].isHonest,
      let ledger = machines[index].host.application.accounts
    else { return }
    accounted = execution.sequence
    emit(.figures, index, .accounted(ledger.blockAccount(of: execution)))
  }

  /// Reports which machines are connected, directly or through others, if that changed.
  mutating func emitParts() {
    guard observed.contains(.figures) else { return }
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
    let before = self.parts.isEmpty ? parts.map { _ in 0 } : self.parts
    self.parts = parts
    if parts != before { emit(.figures, 0, .parted(parts)) }
  }
}
