import Witan

/// Checks that machines recover their state. Most lost state is harmless, so it is detected at the
/// restart and not only by its effects.
extension Cluster {
  /// Checks a restarted replica against its remembered state.
  mutating func expectMemory(at index: Int) {
    guard let memory = machines[index].memory else { return }
    machines[index].memory = nil
    if let lapse = memory.lapse(of: machines[index].host.engine.replica) {
      emit(.reports, index, .lapsed("it was started and has forgotten \(lapse)"))
    }
  }
}

extension Machine {
  /// Remembers its replica's durable state before a write. Disks without latency have all of it.
  mutating func remember() { memory = Memory(host.engine.replica) }

  /// The durable state of a replica.
  struct Memory: Sendable {
    private let epoch: Epoch
    /// The view, if it was open.
    private let view: View?
    private let stable: SequenceNumber
    private let isTrusted: Bool

    init(_ replica: borrowing Replica) {
      epoch = replica.epoch
      view = replica.phase == .active ? replica.view : nil
      stable = replica.stableCheckpoint?.sequence ?? 0
      isTrusted = replica.isTrusted
    }

    /// The part that a restarted replica has lost; nil if it lost nothing.
    func lapse(of replica: borrowing Replica) -> String? {
      guard replica.epoch >= epoch else { return "that epoch \(epoch) began" }
      if (replica.stableCheckpoint?.sequence ?? 0) < stable {
        return "the stable checkpoint at \(stable)"
      }
      if isTrusted, !replica.isTrusted { return "its application's state" }
      guard replica.epoch == epoch, let view else { return nil }
      let isKnown = replica.view > view || replica.view == view && replica.phase == .active
      return isKnown ? nil : "that view \(view) was open"
    }
  }
}
