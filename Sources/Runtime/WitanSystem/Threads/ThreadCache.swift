import Synchronization
import Witan

/// Gives each piece of work a thread at once, so that work which blocks delays no other. A thread is
/// used again if more work arrives soon.
package final class ThreadCache: Sendable {
  package typealias Work = @Sendable () -> Void
  private typealias Slot = ConditionLock<Work?>

  private static let idleTime = Micros.seconds(1)

  private let limit: Int
  private let state = Mutex<(idle: [Slot], count: Int)>(([], 0))

  package init(limit: Int) { self.limit = limit }

  /// Returns nil if all threads are busy.
  package func run<Value: Sendable>(_ work: @escaping @Sendable () -> Value) async -> Value? {
    await withCheckedContinuation { continuation in
      if !start({ continuation.resume(returning: work()) }) { continuation.resume(returning: nil) }
    }
  }

  /// Returns false if all threads are busy.
  package func start(_ work: @escaping Work) -> Bool {
    let (slot, hasRoom) = state.withLock { state -> (Slot?, Bool) in
      if let slot = state.idle.popLast() { return (slot, true) }
      guard state.count < limit else { return (nil, false) }
      state.count += 1
      return (nil, true)
    }
    slot?.enter { $0 = work }
    guard slot == nil, hasRoom else { return hasRoom }
    guard let thread = try? SystemThread({ [self] in serve(beginningWith: work) }) else {
      state.withLock { $0.count -= 1 }
      return false
    }
    thread.detach()
    return true
  }

  private func serve(beginningWith first: @escaping Work) {
    let slot = Slot(nil)
    var next: Work? = first
    while let work = next.take() {
      work()
      state.withLock { $0.idle.append(slot) }
      next = slot.wait(until: SystemClock.uptime + Self.idleTime) { $0.take() }
      // Work is on its way if the slot has been taken in the meantime.
      if next == nil, !retire(slot) { next = slot.wait { $0.take() } }
    }
  }

  private func retire(_ slot: Slot) -> Bool {
    state.withLock { state in
      guard let index = state.idle.firstIndex(where: { $0 === slot }) else { return false }
      state.idle.remove(at: index)
      state.count -= 1
      return true
    }
  }
}
