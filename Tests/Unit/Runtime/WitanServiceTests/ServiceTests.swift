import CWitanSystem
import Foundation
import Testing
import Witan
import WitanEvents
import WitanNode
import WitanText

@testable import WitanService
@testable import WitanSystem

/// The rules of a service, without a node. `.ci/checks/service` tests real nodes and the pages.
struct ServiceTests {
  private static let token = "0123456789abcdef"

  private func service(
    _ change: (inout ServiceConfiguration, inout Service.Offer) -> Void = { _, _ in }
  ) -> Service {
    var (configuration, offer) = (ServiceConfiguration(), Service.Offer())
    offer.methods = [
      RPCMethod(
        "add", "", [.init("a", .integer(0...9), ""), .init("b", .count, default: 1, "")],
        returns: .count, needsToken: false
      ) { .count($0.count("a") + $0.count("b")) },
      RPCMethod("change", "", returns: .flag) { _ in true },
      RPCMethod("fail", "", [.init("here", .flag, "")], returns: .any, needsToken: false) {
        throw $0["here"] == true
          ? WitanError.environment("", remedy: "") : WitanError("", remedy: "")
      },
    ]
    change(&configuration, &offer)
    return Service(offer, configuration)
  }

  /// The result of a call, or the code of its error.
  private func call(
    _ service: Service, _ method: String, _ parameters: String = "[]", token: String? = nil
  ) throws -> String {
    var request = HTTPRequest(method: "POST", path: "/")
    request.authorization = token.map { "Bearer \($0)" }
    request.body = Array(#"{"method": "\#(method)", "params": \#(parameters)}"#.utf8)
    guard case .bytes(let bytes) = service.respond(to: request).body else { return "" }
    let answer = try JSON(parsing: String(decoding: bytes, as: UTF8.self))
    return (answer["error"]?["code"] ?? answer).text
  }

  private func status(_ service: Service, _ change: (inout HTTPRequest) -> Void = { _ in })
    -> UInt32
  {
    var request = HTTPRequest(method: "GET", path: "/", host: "127.0.0.1:8600")
    change(&request)
    do { _ = try service.admit(&request) } catch { return error.response.status }
    return service.respond(to: request).status
  }

  @Test func `parameters are given by position or by name, and are checked`() throws {
    let service = service()
    for (given, answer) in [
      ("[2]", "3"), ("[2, 5]", "7"), ("[2, null]", "3"), (#"{"b": 4, "a": 1}"#, "5"),
    ] {
      #expect(try call(service, "add", given) == answer)
    }
    for given in ["[]", "[10]", "[-1]", "[1.5]", #"["1"]"#, "[1, 2, 3]", #"{"a": 1, "c": 1}"#, "7"]
    {
      #expect(try call(service, "add", given) == "-32602", "\(given)")
    }
  }

  @Test func `an error says whether repeating the call may help`() throws {
    #expect(
      try ["[true]", "[false]"].map { try call(service(), "fail", $0) } == ["-32002", "-32602"])
  }

  @Test func `a method needs the token unless it says otherwise`() throws {
    let guarded = service { configuration, _ in configuration.token = Self.token }
    #expect(try call(guarded, "change", token: Self.token) == "true")
    for token in [nil, "", Self.token + "0"] {
      #expect(try call(guarded, "change", token: token) == "-32001")
    }
    #expect(try call(service(), "change", token: Self.token) == "-32001")
  }

  @Test func `pages of other sites and rebound names are refused`() {
    let plain = service()
    #expect(status(plain) { $0.origin = "http://127.0.0.1:8600" } == 200)
    for host in ["localhost:9", "10.1.2.3", "[::1]:8600"] {
      #expect(status(plain) { $0.host = host } == 200, "\(host)")
    }
    let open = service { configuration, _ in
      (configuration.address, configuration.hosts) = (
        Address(host: "0.0.0.0", port: 1), ["own.example"]
      )
    }
    #expect(
      ["own.example:1", "rebound.example:1"].map { host in status(open) { $0.host = host } } == [
        200, 403,
      ])
    #expect(status(plain) { $0.origin = "http://127.0.0.1:8601" } == 403)
    #expect(status(plain) { ($0.host, $0.origin) = ("evil.example", "http://evil.example") } == 403)
    #expect(status(plain) { ($0.site, $0.path) = ("cross-site", "/openrpc.json") } == 403)
    // A link to the dashboard works.
    #expect(status(plain) { $0.site = "cross-site" } == 200)
    let listing = service { configuration, _ in configuration.origins = ["https://a.example"] }
    #expect(status(listing) { ($0.host, $0.origin) = ("a.example", "https://a.example") } == 200)
  }

  @Test func `each address has its own rate, and a call uses its cost`() throws {
    let service = service { configuration, _ in configuration.rate = 1 }
    #expect(try call(service, "add", "[1]") == "2")
    #expect(try call(service, "add", "[1]") == "-32005")
    #expect(status(service) == 429)
    #expect(status(service) { $0.sender = 1 } == 200)
  }

  @Test func `strangers at the operator's address can't use up the operator's rate`() throws {
    let service = service { configuration, _ in
      configuration.rate = 1
      configuration.token = Self.token
    }
    #expect(try call(service, "add", "[1]") == "2")
    #expect(try call(service, "add", "[1]", token: "wrong") == "-32005")
    #expect(try call(service, "change", token: Self.token) == "true")
  }

  @Test func `a large answer uses up its caller's rate`() throws {
    let service = service { configuration, offer in
      configuration.rate = 100
      let text = JSON.string(String(repeating: "a", count: 1 << 20))
      offer.methods = [
        RPCMethod("read", "", returns: .text, cost: .low, needsToken: false) { _ in text }
      ]
    }
    #expect(try call(service, "read").utf8.count > 1 << 20)
    #expect(status(service) == 429)
  }

  /// A body in chunks announces no length, so it can be charged only once it has arrived.
  @Test(arguments: [false, true], [0, 4_000])
  func `a large body uses up its caller's rate, also in chunks`(isChunked: Bool, padding: Int) {
    let service = service { configuration, _ in configuration.rate = 3 }
    let body = Array(("{}" + String(repeating: " ", count: padding)).utf8)
    _ = status(service) {
      ($0.method, $0.body, $0.length) = ("POST", body, isChunked ? 0 : body.count)
    }
    #expect(status(service) == (padding == 0 ? 200 : 429))
  }

  @Test func `a stranger's batch ends sooner than the operator's`() throws {
    let service = service { configuration, offer in
      configuration.token = Self.token
      let text = JSON.string(String(repeating: "a", count: 40 << 10))
      offer.methods = [RPCMethod("read", "", returns: .text, needsToken: false) { _ in text }]
    }
    let call: JSON = ["jsonrpc": "2.0", "method": "read", "id": 1]
    let answered = try [nil, "Bearer \(Self.token)"].map { authorization in
      var request = HTTPRequest(method: "POST", path: "/", authorization: authorization)
      request.body = Array(JSON.array(Array(repeating: call, count: 5)).text.utf8)
      guard case .bytes(let bytes) = service.respond(to: request).body else { return 0 }
      let responses = try JSON(parsing: String(decoding: bytes, as: UTF8.self)).array ?? []
      return responses.count { $0["result"] != nil }
    }
    #expect(answered == [2, 5])
  }

  @Test func `beyond the limit of connections, the oldest is closed`() throws {
    let server = try service { configuration, _ in
      configuration.address = Address(host: "127.0.0.1", port: 0)
      configuration.connections = 4
    }.start()
    defer { withExtendedLifetime(server) {} }
    let connections = try (0..<5).map { _ in try RawConnection(to: server.address) }
    // The server closes idle connections after 15 seconds.
    #expect(connections[0].receive(untilSilentFor: 10_000).isClosed)
    #expect(connections[1...].allSatisfy { !$0.receive(untilSilentFor: 0).isClosed })
  }

  /// Other tests open and close descriptors, so this one has a process of its own.
  @Test func `calls leave no descriptor open, whether they succeed or not`() async {
    await #expect(processExitsWith: .success) {
      let server = try ServiceTests().service { configuration, _ in
        configuration.address = Address(host: "127.0.0.1", port: 0)
      }.start()
      let client = try RPCClient(url: "http://\(server.address)")
      let before = witan_own_usage().openFiles
      for method in ["add", "fail", "none"] {
        for _ in 0..<20 { _ = try? client.call(method, [1]) }
      }
      // The server may not have closed its side of the last connections yet.
      withExtendedLifetime(server) { #expect(witan_own_usage().openFiles < before + 20) }
    }
  }

  @Test func `only embedded files are served, and large bodies aren't read`() {
    let service = service()
    for path in ["/app.js", "/charts.js", "/grafana.json", "/openrpc.json"] {
      #expect(status(service) { $0.path = path } == 200)
    }
    for path in ["/../Package.swift", "/assets.c", "", "/."] {
      #expect(status(service) { $0.path = path } == 404)
    }
    #expect(status(service) { $0.length = 4_097 } == 413, "without a token")
  }

  @Test func `a service answers while tasks hold all threads of the cooperative pool`() throws {
    let server = try service { configuration, _ in
      configuration.address = Address(host: "127.0.0.1", port: 0)
    }.start()
    let isReleased = ConditionLock(false)
    defer { isReleased.enter { $0 = true } }
    for _ in 0..<ProcessInfo.processInfo.processorCount {
      Task { isReleased.wait { $0 ? () : nil } }
    }
    let client = try RPCClient(url: "http://\(server.address)")
    #expect(try withExtendedLifetime(server) { try client.call("add", [1, 2]) }.text == "3")
  }

  @Test func `a schema accepts exactly its members`() {
    let schema: Schema = ["key": .hex(bytes: 1), "list": [.optional(.count)]]
    #expect(schema.accepts(["list": [1, nil], "key": "0xff"]))
    let wrong: [JSON] = [
      ["key": "ff"], ["key": "ffff", "list": []], ["key": "ff", "list": [true]],
      ["key": "ff", "list": [], "more": 1],
    ]
    for value in wrong { #expect(!schema.accepts(value), "\(value.text)") }
  }
}
