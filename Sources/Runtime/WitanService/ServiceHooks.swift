import Witan
import WitanEvents
import WitanNode

/// The additions of an application to its node's service.
///
/// ```swift
/// var hooks = ServiceHooks<Bank>()
/// hooks.gauges = [.init("bank_supply", "All money.") { try $0[Bank.supply, default: 0] }]
/// hooks.methods = { service in
///   let supply = RPCMethod("bank_getSupply", "All money.", returns: .count) { _ in
///     .count(try service.read { try $0[Bank.supply, default: 0] })
///   }
///   return [supply]
/// }
/// ```
public struct ServiceHooks<App: ReplicatedApplication>: Sendable {
  /// A number for `/metrics`.
  public struct Gauge: Sendable {
    let name: String
    let help: String
    let value: @Sendable (Snapshot) throws -> UInt64

    public init(
      _ name: String, _ help: String,
      _ value: @escaping @Sendable (Snapshot) throws -> some BinaryInteger & SendableMetatype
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
    let problem: @Sendable (Snapshot) throws -> String?

    /// `problem` returns nil unless the alert fires.
    public init(
      _ name: String, rule: String, problem: @escaping @Sendable (Snapshot) throws -> String?
    ) {
      self.name = name
      self.rule = rule
      self.problem = problem
    }
  }

  /// Further JSON-RPC methods.
  public var methods: @Sendable (NodeService<App>) -> [RPCMethod] = { _ in [] }
  /// Gauges and alerts are computed once a second from a copy of the state, on another thread.
  public var gauges: [Gauge]
  public var alerts: [Alert]
  /// Records events of an executed block for the node with this ID, given the host after it. Called
  /// on the replica's thread: it must return quickly.
  public var record: (@Sendable (Host, Execution, NodeID, inout ReplicaRecorder) -> Void)?

  public init(gauges: [Gauge] = [], alerts: [Alert] = []) {
    self.gauges = gauges
    self.alerts = alerts
  }
}
