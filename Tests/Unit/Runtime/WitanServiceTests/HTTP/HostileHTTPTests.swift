import Foundation
import Synchronization
import Testing
import Witan
import WitanProgram
import WitanPropertyKit
import WitanStoreCommands
import WitanTestSupport
import WitanText

@testable import WitanSystem

/// Each port of the shipped program that speaks HTTP.
enum HTTPPort: CaseIterable { case node, gateway, dashboard }

/// The program `witan` of this build, serving one port.
private final class ServerProcess {
  private static let operatorToken = "operator-0123456789"
  private static let doorToken = "door-0123456789abcdef"

  private let port: HTTPPort
  private let folder: TemporaryFolder
  private let process: ChildProcess
  let address: Address

  init(_ port: HTTPPort) throws {
    self.port = port
    let folder = try TemporaryFolder()
    self.folder = folder
    func writeSecret(_ text: String, to name: String) throws {
      chmod(try folder.write(text, to: name), 0o600)
    }
    try writeSecret(Self.operatorToken, to: "token")
    // A request beyond the rate would be refused before it could do harm.
    let rate = "1000000000"
    var arguments = ["--http", "0", "--http-rate", rate, "--token-file", folder.path("token")]
    if port == .dashboard {
      arguments = ["dashboard"] + arguments
    } else {
      _ = try ClusterFolder(
        creating: folder.path("net"), replicas: 1, port: 0, genesis: StoreApplication.genesis)
      try TextFile.makeFolder(folder.path("door"))
      _ = try ClusterFolder.makeKey(folder.path("door/app.key"))
      try writeSecret(Self.doorToken, to: "door/app.token")
      arguments =
        ["node", "run", "--config", folder.path("net/r0/config"), "--door", folder.path("door")]
        + ["--gateway", "0", "--gateway-rate", rate] + arguments
    }
    // On macOS the tests are a bundle in the folder of the programs.
    let tests = Bundle(for: ServerProcess.self).bundleURL
    let programs = tests.pathExtension == "xctest" ? tests.deletingLastPathComponent() : tests
    process = try ChildProcess(
      arguments, executable: programs.appending(path: "witan").path, name: ChildProcess.dependent,
      environment: ["SWIFT_BACKTRACE=enable=no"], log: folder.path("log"))
    let announcement =
      port == .gateway ? /gateway at http:\/\/(\S+)/ : /dashboard (?:is )?at http:\/\/(\S+)/
    var found: Substring?
    while found == nil {
      let log = try folder.text("log")
      try expect(process.exitCode == nil, "the server didn't start: \(log)")
      found = log.firstMatch(of: announcement)?.1
      SystemClock.sleep(for: .milliseconds(10))
    }
    address = try Address(String(found ?? ""))
  }

  deinit { process.kill() }

  var exitCode: Int32? { process.exitCode }

  func requests() throws -> HostileRequests {
    func caller(_ token: String?) throws -> (String?, JSON) {
      let request = RawConnection.request("GET /openrpc.json", token: token)
      return (token, try JSON(parsing: RawConnection.exchange(request, with: address).body))
    }
    let common = ["POST /", "POST /", "POST /", "GET /", "GET /app.js", "GET /openrpc.json"]
    return switch port {
    case .node:
      HostileRequests(
        lines: common + ["GET /healthz", "GET /readyz", "GET /metrics"], queryNames: ["token"],
        callers: try [nil, Self.operatorToken, Self.doorToken].map(caller))
    case .gateway:
      HostileRequests(
        lines: ["POST /rows", "POST /requests", "GET /schema"],
        queryNames: ["since", "epoch", "wait"], callers: [(nil, [:])])
    case .dashboard:
      HostileRequests(
        lines: common + ["GET /lab/events", "PUT /lab/events"],
        queryNames: ["run", "format", "kind", "slot", "validator", "name"],
        callers: try [nil, Self.operatorToken].map(caller))
    }
  }

  /// Whether a correct caller gets its response.
  var isServing: Bool {
    let call = #"{"method": "app_getKey"}"#
    let (request, expected) =
      switch port {
      case .node: (RawConnection.request("POST /", token: Self.doorToken, body: call), /^"\w{64}"$/)
      case .gateway: (RawConnection.request("GET /schema"), /"title":"store/)
      case .dashboard: (RawConnection.request("GET /"), /<title>/)
      }
    let response = try? RawConnection.exchange(request, with: address)
    return response?.status == 200 && response?.body.contains(expected) == true
  }

  /// Sends the bytes, and returns the processor time that the server has spent on them.
  func cost(of bytes: [UInt8]) throws -> Micros {
    let began = SystemClock.processorTime(of: process.id)
    let connection = try RawConnection(to: address)
    connection.send(bytes)
    var isServed = isServing
    connection.finishSending()
    // A request may wait for a long time, such as a poll for events. The server is idle then.
    var used = began
    while !connection.receive(untilSilentFor: 50).isClosed {
      let before = exchange(&used, with: SystemClock.processorTime(of: process.id))
      if used - before < .milliseconds(10) { break }
    }
    isServed = isServed && isServing
    // A process that has trapped takes a moment to end.
    for _ in 0..<100 where !isServed && exitCode == nil {
      SystemClock.sleep(for: .milliseconds(10))
    }
    try expect(exitCode == nil, "the process has ended with the code \(exitCode ?? 0)")
    try expect(isServed, "a correct caller wasn't served")
    return SystemClock.processorTime(of: process.id) - began
  }
}

struct HostileHTTPTests {
  /// A request that takes less than this isn't compared with its plain form.
  private static let negligibleCost = Micros.milliseconds(30)

  /// The cases run one after the other, because they measure the same process.
  @Test(.property { $0.threads = 1 }, arguments: HTTPPort.allCases)
  func `no bytes end a server, keep a correct caller out, or cost far more than plain ones`(
    port: HTTPPort
  ) throws {
    let server = Mutex(try ServerProcess(port))
    let requests = try server.withLock { try $0.requests() }
    property("\(port)", cases: 200) { draw in
      let hostile = requests.connection(&draw)
      draw.record(hostile.summary)
      try server.withLock { server in
        if server.exitCode != nil { server = try ServerProcess(port) }
        var cost = try server.cost(of: hostile.bytes)
        guard cost > Self.negligibleCost else { return }
        let plain = try server.cost(of: hostile.plain)
        let limit = max(Self.negligibleCost, plain * 10)
        // The process also works for other reasons, and the first use of any code is slow.
        for _ in 0..<2 where cost > limit { cost = try server.cost(of: hostile.bytes) }
        try expect(cost <= limit, "it costs \(cost), and its plain form \(plain)")
      }
    }
  }
}
