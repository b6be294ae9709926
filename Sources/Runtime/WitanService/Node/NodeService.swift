import CWitanSystem
import Synchronization
import Witan
import WitanEvents
import WitanNode
import WitanText

/// A node with JSON-RPC, its door, metrics, health checks and the dashboard over HTTP.
///
/// ```swift
/// let service = try NodeService(Guestbook(), configuration, ServiceConfiguration())
/// try await service.run()  // runs the node, too, until the task is cancelled
/// ```
public final class NodeService<App: ReplicatedApplication>: Sendable {
  public let node: Node<App>
  let configuration: NodeConfiguration
  let hooks: ServiceHooks<App>
  private let http: ServiceConfiguration
  private let door: Door<App>?
  let recorder: NodeRecorder
  private let past: Mutex<NodeHistory>
  private let checked: Mutex<NodeHealth>
  private let bound = Mutex<Address?>(nil)

  /// Has no side effects. Throws if the node's configuration can't work.
  public init(
    _ application: App, _ configuration: NodeConfiguration, _ http: ServiceConfiguration,
    hooks: ServiceHooks<App> = ServiceHooks()
  ) throws {
    let replica = try configuration.id
    var observed = configuration
    recorder = NodeRecorder(of: replica, in: configuration.genesis, hook: hooks.record)
    observed.observer = recorder
    node = try Node(application, observed)
    guard http.allowsOneToken || !http.door.contains(where: { $0.token == http.token }) else {
      throw WitanError(
        "the door has the operator's token, so anyone who watches the node could spend",
        remedy: "give the door a token of its own")
    }
    door = http.door.isEmpty ? nil : try Door(of: node, keys: http.door)
    self.configuration = configuration
    self.http = http
    self.hooks = hooks
    past = Mutex(NodeHistory())
    checked = Mutex(NodeHealth(configuration.genesis, node.status))
  }

  /// The address at which the service listens, while it does.
  public var address: Address? { bound.withLock { $0 } }

  /// Runs the node and serves HTTP until the task is cancelled. Throws as `Node.run()` does, and if
  /// the address is in use.
  public func run() async throws {
    var offer = Service.Offer()
    offer.methods = methods
    offer.routes = routes
    offer.door = door
    offer.fallback = { [hasDoor = door != nil] call, _ in
      guard call.method.hasPrefix("app_") else { return .none }
      throw RPCError.unauthorised(
        hasDoor
          ? "send a token of the door as Authorization: Bearer TOKEN"
          : "this node has no door; start it with --door")
    }
    let service = Service(offer, http)
    let server = try service.start()
    // The door's connections have no threads, which leaves room for its bodies and tickets.
    node.countInMemoryBound(http: service.connections)
    let isOver = ConditionLock(false)
    let checker = try SystemThread { [self] in checkRegularly(until: isOver) }
    bound.withLock { $0 = server.address }
    defer {
      bound.withLock { $0 = nil }
      isOver.enter { $0 = true }
      withExtendedLifetime(server) { checker.join() }
    }
    configuration.log(
      .notice, "serves JSON-RPC, metrics and the dashboard at http://\(server.address)")
    try await node.run()
  }

  var methods: [RPCMethod] { nodeMethods + blockMethods + monitoringMethods + hooks.methods(self) }

  // MARK: State

  /// Uses the history, up to the latest event.
  func history<Value: Sendable>(_ body: (inout NodeHistory) -> Value) -> Value {
    past.withLock { history in
      history.add(recorder.take())
      return body(&history)
    }
  }

  var health: NodeHealth { checked.withLock { $0 } }

  /// Copies values from the host, on the replica's thread. Votes wait meanwhile.
  public func inspect<Value: Sendable>(
    _ body: @escaping @Sendable (Host) -> Value
  ) throws(RPCError) -> Value {
    guard let value = node.inspect({ body($0) }) else {
      throw .unavailable(
        node.status.migrationText ?? "the replica doesn't answer; it may be starting")
    }
    return value
  }

  /// Takes the recorder's events ten times per second, and a sample once.
  private func checkRegularly(until isOver: ConditionLock<Bool>) {
    var due = recorder.now
    repeat {
      let now = recorder.now
      let status = node.status
      recorder.record(waiting: status.waitingRequests)
      let isDue = now >= due
      history { if isDue { $0.sample(at: now, status) } }
      if isDue { due = max(due + .seconds(1), now + .milliseconds(500)) }
      if isDue || health.obstacle != nil { check(at: now) }
    } while isOver.wait(until: SystemClock.uptime + .milliseconds(100), for: { $0 ? () : nil })
      == nil
  }

  private func check(at now: Micros) {
    let hasHooks = !hooks.alerts.isEmpty || !hooks.gauges.isEmpty
    // The replica's thread is busy, and has said why.
    guard node.status.migration == nil else { return }
    let found = node.inspect { host in
      let replica = host.replica
      let inspection = NodeHealth.Inspection(
        members: replica.currentMembers, evidence: replica.gatheredEvidence,
        falseEndorsements: host.falseEndorsements,
        split: replica.split,
        brokenInvariant: replica.brokenInvariant,
        isMigrationAborted: host.governance.isMigrationAborted, statistics: host.engine.statistics,
        connections: host.clientConnections, longestWait: host.longestWait)
      let needsState = hasHooks || replica.parameters.storageQuota > 0
      return (inspection, needsState ? host.application : nil)
    }
    var inspection = found?.0
    inspection?.doorBacklogs = door?.backlogs ?? []
    if let application = found?.1 {
      inspection?.alerts = hooks.alerts.map {
        NodeHealth.Alert(
          name: $0.name, rule: $0.rule, problem: try? $0.problem(application.snapshot))
      }
      inspection?.gauges = hooks.gauges.compactMap {
        try? ($0.name, $0.help, $0.value(application.snapshot))
      }
      if let (used, quota) = application.storageUse {
        inspection?.gauges += [
          ("witan_storage_quota_bytes", "The parameter storage-quota.", quota),
          ("witan_storage_used_bytes", "The rows and alarms, as they count against it.", used),
        ]
      }
    }
    let folders = [
      ("data", (configuration.storage as? DataFolder)?.path),
      ("history", configuration.historyFolder),
    ]
    let disks = folders.compactMap { name, path -> NodeHealth.Disk? in
      guard let space = path.map({ witan_disk_space($0) }), space.total > 0 else { return nil }
      return NodeHealth.Disk(folder: name, free: space.free, total: space.total)
    }
    let firing = Set(health.alerts.filter { $0.problem != nil }.map(\.name))
    checked.withLock { $0.update(at: now, node.status, inspection, disks: disks) }
    for alert in health.alerts where (alert.problem != nil) != firing.contains(alert.name) {
      if let problem = alert.problem {
        configuration.log(.warning, "the alert \(alert.name) begins: \(problem)")
      } else {
        configuration.log(.notice, "the alert \(alert.name) has ended")
      }
    }
  }

  // MARK: Paths

  private var routes: [Service.Route] {
    [
      Service.Route("GET", "/metrics") { [self] _ in
        HTTPResponse(.bytes(Array(metrics.utf8)), type: "text/plain; version=0.0.4; charset=utf-8")
      },
      Service.Route("GET", "/healthz", cost: .low) { [self] _ in
        if let migration = node.status.migrationText { return .text(migration) }
        return health.isResponsive ? .text("ok") : .text("the replica doesn't run", status: 503)
      },
      Service.Route("GET", "/readyz", cost: .low) { [self] _ in
        let health = health
        return (node.status.migrationText ?? health.obstacle).map { .text($0, status: 503) }
          ?? .text(health.headline)
      },
    ]
  }

  var metrics: String {
    let status = node.status
    let health = health
    var page = MetricsText()
    for (name, help, value) in status.counters {
      page.counter("witan_\(name)_total", help) { $0.sample(value) }
    }
    for (name, help, value) in status.gauges {
      page.gauge("witan_\(name)", help) { $0.sample(value) }
    }
    for (name, help, value) in health.inspection.gauges {
      page.gauge(name, help) { $0.sample(value) }
    }
    page.gauge("witan_ready", "Whether /readyz succeeds.") {
      $0.sample(UInt64(health.obstacle == nil ? 1 : 0))
    }
    page.gauge(
      "witan_tolerated_failures", "Further members that may fail; absent without a quorum."
    ) { family in
      if let count = health.toleratedFailures { family.sample(UInt64(count)) }
    }
    page.gauge("witan_member_lag_seconds", "The time by which a member's execution is behind.") {
      family in
      for member in health.inspection.members.members {
        guard let lag = health.status.health?.lag(of: member.id) else { continue }
        family.sample(lag.inSeconds, [("member", "\(member.id)")])
      }
    }
    page.gauge(
      "witan_member_silent", "Whether a member isn't connected to this node, or is silent."
    ) {
      family in
      for member in health.inspection.members.members {
        let isSilent = health.silentMembers.contains(member.id)
        family.sample(UInt64(isSilent ? 1 : 0), [("member", "\(member.id)")])
      }
    }
    page.gauge("witan_disk_free_bytes", "Free space for each folder that the node writes to.") {
      for disk in health.disks { $0.sample(disk.free, [("folder", disk.folder)]) }
    }
    page.addCalls(of: health.inspection.statistics)
    page.addWork(of: health.inspection.statistics)
    page.addProcess()
    page.gauge("witan_oldest_request_seconds", "The time for which the oldest request has waited.")
    {
      $0.sample(health.inspection.longestWait.inSeconds)
    }
    if let backlogs = door?.backlogs {
      page.gauge("witan_door_waiting_calls", "The commands of a key of the door without a result.")
      {
        for backlog in backlogs { $0.sample(UInt64(backlog.calls), [("key", backlog.key.hex)]) }
      }
      page.gauge("witan_door_oldest_call_seconds", "The time for which the oldest has waited.") {
        for backlog in backlogs {
          $0.sample(backlog.longestWait.inSeconds, [("key", backlog.key.hex)])
        }
      }
    }
    page.gauge("witan_client_connections", "Open connections of clients.") {
      $0.sample(UInt64(health.inspection.connections))
    }
    if let folder = configuration.storage as? DataFolder {
      page.gauge("witan_state_bytes", "The size of the state's segments.") {
        $0.sample(UInt64(folder.usage.diskBytes))
      }
    }
    if case let status = node.status, let bytes = status.historyBytes {
      page.gauge("witan_history_bytes", "The size of the node's files of history.") {
        $0.sample(UInt64(bytes))
      }
      page.counter("witan_history_skipped_blocks_total", "Blocks that its history lacks.") {
        $0.sample(status.skippedHistoryBlocks)
      }
    }
    page.gauge("witan_build_info", "The version of Witan, and the program's latest revision.") {
      $0.sample(UInt64(1), [("version", witanVersion), ("revision", "\(App.settings.revision)")])
    }
    page.add(health.inspection.statistics.senders, of: health.inspection.members, health.senders)
    page.gauge("witan_alert", "Whether an alert of node_getAlerts fires.") { family in
      for alert in health.alerts {
        family.sample(UInt64(alert.problem == nil ? 0 : 1), [("name", alert.name)])
      }
    }
    return page.text + history { $0.monitor.metrics }
  }
}

extension NodeService {
  /// Reads the node's latest state for a JSON-RPC method. All tables can be read.
  public func read<Value>(_ body: (Snapshot) throws -> Value) throws -> Value {
    if let value = try node.readBlocking(body) { return value }
    throw RPCError.unavailable("the node has no state yet; it may be starting")
  }
}

extension NodeStatus {
  fileprivate var migrationText: String? {
    migration.map { "the node is migrating its state to revision \($0)" }
  }
}
