import Synchronization
import Witan

/// A recorder of a node's work. It is called on the replica's thread, and must return quickly.
package protocol NodeObserver: Sendable {
  /// A message of another replica has passed its checks.
  func received(_ message: Message)
  func performs(_ action: HostAction)
  /// The host's application is in the state after this block.
  func executed(_ execution: Execution, with results: [[UInt8]], on host: Host)
}

/// Closures of other threads that wait for a look at the host.
final class Inspections: Sendable {
  /// `cancel` is called instead of `run` if the node has stopped.
  typealias Inspection = (run: @Sendable (inout Host) -> Void, cancel: @Sendable () -> Void)

  private let waiting = Mutex<[Inspection]?>([])

  var count: Int { waiting.withLock { $0?.count ?? 0 } }

  func append(_ inspection: Inspection) {
    if waiting.withLock({ $0?.append(inspection) }) == nil { inspection.cancel() }
  }

  func take() -> [Inspection] { waiting.withLock { exchange(&$0, with: []) } ?? [] }

  func close() { for inspection in waiting.withLock({ $0.take() }) ?? [] { inspection.cancel() } }
}
