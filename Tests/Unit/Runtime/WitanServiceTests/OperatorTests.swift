import Foundation
import Synchronization
import Testing
import WitanCrypto
import WitanStore
import WitanTestSupport
import WitanText

@testable import Witan
@testable import WitanNode
@testable import WitanService
@testable import WitanSystem

/// Makes a member's clock look wrong to its peers, by changing the time in its statuses.
private final class SkewingTransport: Transport {
  let skew = Mutex(Duration.zero)
  private let base: any Transport
  private let configuration: NodeConfiguration

  init(_ configuration: NodeConfiguration) throws {
    base = try configuration.makeTransport()
    self.configuration = configuration
  }

  func send(_ frames: [OutgoingFrame]) { base.send(frames.map(skewed)) }

  private func skewed(_ frame: OutgoingFrame) -> OutgoingFrame {
    guard case .status(let status)? = try? Message(decoding: frame.bytes) else { return frame }
    let old = status.body
    let body = StatusBody(
      isChangingView: old.isChangingView, stable: old.stable, held: old.held,
      firstSeat: old.firstSeat, helpers: old.helpers, probe: old.probe, standing: old.standing,
      time: old.time + skew.withLock { $0 }, unheard: old.unheard)
    let changed = Status(
      .status, body, epoch: status.statement.epoch, view: status.statement.view,
      sequence: status.statement.sequence, by: status.signer, with: Signer(configuration.key),
      chain: configuration.genesis.digest)
    return OutgoingFrame(Message.status(changed).encoded, to: frame.receiver)
  }

  func start(_ deliver: @escaping @Sendable ([TransportEvent]) -> Void) throws -> Address {
    try base.start(deliver)
  }

  func admit(_ members: [Member]) { base.admit(members) }
  func dismissFormerMembers() { base.dismissFormerMembers() }
  func stop() { base.stop() }
}

/// What the operator of r0 sees over HTTP, reduced to what doesn't depend on timing or the machine.
private struct OperatorView {
  static let token = "0123456789abcdef"

  let address: Address

  /// The values of these gauges change all the time, or depend on the machine.
  private static var volatile: Regex<Substring> {
    /_seconds|_per_second|_view\b|waiting|low_disk_space|^process_/
  }

  func lines() async throws -> [String] {
    let health = try ["/healthz", "/readyz"].map { path in
      let (status, body) = try get(path)
      return "\(path) \(status ?? 0) \(body.dropLast())"
    }
    return try await health + metrics() + results()
  }

  private func get(_ path: String) throws -> (status: Int?, body: String) {
    try RawConnection.exchange(RawConnection.request("GET \(path)"), with: address)
  }

  /// The name and type of each metric, and whether each series of a gauge is zero.
  private func metrics() throws -> [String] {
    var lines: [String] = []
    var isGauge = false
    for line in try get("/metrics").body.split(separator: "\n") where !line.hasPrefix("# HELP") {
      if line.hasPrefix("# TYPE ") {
        isGauge = line.hasSuffix(" gauge")
        if !isGauge { lines.append(String(line.dropFirst("# TYPE ".count))) }
      } else if isGauge, let gap = line.lastIndex(of: " ") {
        let series = line[..<gap].replacing(witanVersion, with: "…")
        let value = try #require(Double(line[gap...].dropFirst()))
        if series == "witan_memory_bound_bytes" {
          lines.append("\(series) \(Int(value) >> 20) MiB")
        } else {
          lines.append("\(series)\(series.contains(Self.volatile) ? "" : value == 0 ? " 0" : " +")")
        }
      }
    }
    return lines
  }

  /// The alerts that fire, the members' standings, and the shape of each other result.
  private func results() async throws -> [String] {
    var client = try RPCClient(url: "http://\(address)")
    client.token = Self.token
    client.timeout = .minutes(30)
    var lines: [String] = []
    for alert in try await client.result(of: "node_getAlerts").array ?? []
    where alert["firing"] == true && alert["name"] != "low_disk_space" {
      lines.append("alert \(alert["name"]?.string ?? ""): \(alert["problem"]?.string ?? "")")
    }
    for member in try await client.result(of: "node_getHealth")["members"]?.array ?? [] {
      lines.append("r\(member["replica"]?.text ?? "") is \(member["standing"]?.string ?? "")")
    }
    for method in try await client.result(of: "rpc.discover")["methods"]?.array ?? []
    where method["params"]?.array?.allSatisfy({ $0["required"] == false }) == true {
      let name = method["name"]?.string ?? ""
      let result = try await client.result(of: name)
      let lists = (result.array == nil ? result.members : [.init(key: "", value: result)])
        .filter { $0.key != "transactions" }
      for list in lists {
        guard let elements = list.value.array else { continue }
        lines.append("\(name) \(list.key)[\(elements.isEmpty ? "" : "…")]")
      }
    }
    return lines
  }
}

/// Compares what an operator sees with `Operator.txt`. That file has the whole view of a healthy
/// network, and then what differs from it in each further phase.
@Suite(.patience(seconds: 300)) final class OperatorTests {
  private static let file = URL(filePath: #filePath).appending(path: "../Operator.txt").standardized
  private static let isRecording = ProcessInfo.processInfo.environment["WITAN_RECORD"] == "1"
  private static let anywhere = Address(host: "127.0.0.1", port: 0)

  private let folder: TemporaryFolder
  private let keys: [Ed25519.SecretKey]
  private let genesis: Genesis
  /// The addresses of the nodes that have started.
  private var peers: [ReplicaID: Address] = [:]

  init() throws {
    folder = try TemporaryFolder()
    keys = try (0..<4).map { _ in try .generate() }
    var parameters = Parameters()
    parameters.storageQuota = 1 << 30
    genesis = try Genesis(
      name: "local", members: keys.map(\.publicKey), running: KeyValueStore(),
      parameters: parameters)
    for index in keys.indices { try DataFolder.create(folder.path("r\(index)")) }
  }

  private func configuration(of index: Int) -> NodeConfiguration {
    NodeConfiguration(
      genesis: genesis, key: keys[index], folder: folder.path("r\(index)"),
      listeningAt: Self.anywhere, peers: peers.filter { $0.key.rawValue < index })
  }

  private func start(
    _ node: Node<KeyValueStore>, by run: (@Sendable () async throws -> Void)? = nil
  )
    async throws -> Task<Void, any Error>
  {
    let task = Task { try await (run ?? node.run)() }
    while node.status.address == nil { try await Task.sleep(for: .milliseconds(10)) }
    peers[try node.configuration.id] = node.status.address
    return task
  }

  @Test func `metrics, alerts and health follow a member that leaves and returns`() async throws {
    let log = Mutex<[String]>([])
    var watched = configuration(of: 0)
    watched.historyFolder = folder.path("history")
    watched.log = { _, text in log.withLock { $0.append(text) } }
    var http = ServiceConfiguration(address: Self.anywhere)
    http.token = OperatorView.token
    let service = try NodeService(KeyValueStore(), watched, http)
    var tasks = [try await start(service.node, by: service.run)]
    defer { for task in tasks { task.cancel() } }
    for index in 1...3 {
      tasks.append(try await start(Node(KeyValueStore(), configuration(of: index))))
    }
    func stop(_ index: Int) async throws {
      tasks[index].cancel()
      try await tasks[index].value
    }

    let view = OperatorView(address: try #require(service.address))
    let client = try ApplicationClient<KeyValueStore>(
      genesis: genesis, peers: peers, key: .generate(), timeout: .minutes(30))
    let recorded = try String(contentsOf: Self.file, encoding: .utf8).split(separator: "\n\n")
      .map { $0.split(separator: "\n").map(String.init) }
    var phases: [[String]] = []
    /// Waits until the view is the recorded one, and fails with the difference if it never is.
    func observe(_ title: String, hasQuorum: Bool = true) async throws {
      let expected = recorded.dropFirst(phases.count).first ?? []
      var seen: [String] = []
      for _ in 0..<(Self.isRecording ? 50 : 150)
      where Self.isRecording || seen != expected || seen.isEmpty {
        if hasQuorum { try await client.submit(.put(key: [1], value: [2])) }
        try await Task.sleep(for: .milliseconds(200))
        let lines = try await view.lines()
        seen = ["# \(title)"] + (phases.first.map { lines.changes(from: $0.dropFirst()) } ?? lines)
      }
      phases.append(seen)
      let changes = seen.changes(from: expected[...]).joined(separator: "\n")
      try #require(Self.isRecording || changes.isEmpty, "\(title):\n\(changes)")
    }

    try await observe("All is well")
    try await stop(3)
    try await observe("r3 is down, so no further member may fail")

    var returning = configuration(of: 3)
    let transport = try SkewingTransport(returning)
    transport.skew.withLock { $0 = .seconds(60) }
    returning.transport = transport
    tasks[3] = try await start(Node(KeyValueStore(), returning))
    try await observe("r3 is back, with a wrong clock")
    transport.skew.withLock { $0 = .zero }
    try await observe("Its clock is right again")

    for index in [2, 3] { try await stop(index) }
    try await observe("r2 and r3 are down", hasQuorum: false)
    for index in [0, 1] { try await stop(index) }

    let messages = log.withLock { $0 }
    for text in ["no_tolerance begins", "no_tolerance has ended", "wrong_clock has ended"] {
      #expect(messages.contains { $0.hasPrefix("the alert \(text)") }, "\(text)")
    }
    // An alert is logged when it changes, and not for as long as it fires.
    let begins = messages.filter { $0.hasPrefix("the alert no_tolerance ") }.map {
      $0.contains("begins")
    }
    #expect(zip(begins, begins.dropFirst()).allSatisfy(!=))
    guard Self.isRecording else { return }
    try (phases.map { $0.joined(separator: "\n") }.joined(separator: "\n\n") + "\n")
      .write(to: Self.file, atomically: true, encoding: .utf8)
    Issue.record(
      "Operator.txt was recorded: read what changed, then run again without WITAN_RECORD")
  }
}

extension [String] {
  /// The lines that are gone, and those that are new.
  fileprivate func changes(from old: ArraySlice<String>) -> [String] {
    old.filter { !contains($0) }.map { "- \($0)" } + filter { !old.contains($0) }.map { "+ \($0)" }
  }
}
