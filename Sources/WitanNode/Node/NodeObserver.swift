import Synchronization

/// A recorder of a node's work. It is called on the replica's thread, and must return quickly.
package protocol NodeObserver: Sendable {
  /// A message of another replica has passed its checks.
  func received(_ message: Message)
  func performs(_ action: HostAction)
  /// The host's application is in the state after this block.
  func executed(_ execution: Execution, with results: [[UInt8]], on host: Host<some Replicated>)
}

/// Closures of other threads that wait for a look at the host.
final class Inspections<Application: Replicated>: Sendable {
  typealias Inspection = @Sendable (Host<Application>) -> Void

  private let waiting = Mutex<[Inspection]>([])

  /// Returns false if too many are waiting.
  func append(_ inspection: @escaping Inspection) -> Bool {
    waiting.withLock { waiting in
      guard waiting.count < 256 else { return false }
      waiting.append(inspection)
      return true
    }
  }

  func take() -> [Inspection] {
    waiting.withLock { waiting in
      defer { waiting = [] }
      return waiting
    }
  }
}
