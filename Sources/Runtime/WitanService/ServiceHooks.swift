import Witan
import WitanEvents
import WitanNode

/// The additions of an application to its node's service.
///
/// ```swift
/// var hooks = ServiceHooks<Notebook>()
/// hooks.gauges = [.init("notebook_bytes", "The size of the text.") { UInt64($0.text.count) }]
/// hooks.methods = { service in
///   let size = RPCMethod("notebook_getSize", "The size of the text.", returns: .count) { _ in
///     .count(try service.inspect { $0.application.text.count })
///   }
///   return [size]
/// }
/// ```
public struct ServiceHooks<App: Replicated>: Sendable {
  /// A number for `/metrics`.
  public struct Gauge: Sendable {
    let name: String
    let help: String
    let value: @Sendable (App) throws -> UInt64

    public init(
      _ name: String, _ help: String,
      _ value: @escaping @Sendable (App) throws -> some BinaryInteger & SendableMetatype
    ) {
      self.name = name
      self.help = help
      self.value = { UInt64(clamping: try value($0)) }
    }
  }

  /// A condition for `node_getAlerts`.
  public struct Alert: Sendable {
    let name: String
    let rule: String
    let problem: @Sendable (App) throws -> String?

    /// `problem` returns nil unless the alert fires.
    public init(
      _ name: String, rule: String, problem: @escaping @Sendable (App) throws -> String?
    ) {
      self.name = name
      self.rule = rule
      self.problem = problem
    }
  }

  /// The application's name in `node_getStatus`.
  public var name: String
  /// Further JSON-RPC methods.
  public var methods: @Sendable (NodeService<App>) -> [RPCMethod] = { _ in [] }
  /// Gauges and alerts are computed once a second from a copy of the state, on another thread.
  public var gauges: [Gauge] = []
  public var alerts: [Alert] = []
  /// Records events of an executed block for the node with this ID, given the state after it. Called
  /// on the replica's thread: it must return quickly.
  public var record: (@Sendable (App, Execution, NodeID, inout ReplicaRecorder) -> Void)?

  public init(name: String = "\(App.self)") { self.name = name }
}
