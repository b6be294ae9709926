import Foundation
import FoundationNetworking
import Guest
import Testing
import Witan
import WitanNode
import WitanService

struct Guestbook: StateMachine {
  var text: [UInt8] = []

  mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    for line in request.operations { text += line }
    return []
  }

  var snapshot: [UInt8] { text }
  mutating func restore(_ snapshot: [UInt8]) { text = snapshot }
}

/// Validates each block 50 ms late, as if another thread had checked it.
struct LateValidation: NodeResponder {
  let wake: @Sendable () -> Void
  var delayed: [Question] = []

  mutating func respond(to question: Question, _ application: Respond) -> Response? {
    guard case .validate = question else { return application(question) }
    delayed.append(question)
    DispatchQueue.global().asyncAfter(deadline: .now() + 0.05, execute: wake)
    return nil
  }

  mutating func resume(_ application: Respond) -> [Response] {
    defer { delayed = [] }
    return delayed.compactMap(application)
  }
}

@Test(.timeLimit(.minutes(1))) func anApplicationUsesAllHooks() async throws {
  let keys = try (0..<2).map { _ in try #require(Ed25519.SecretKey.random()) }
  let members = [Member(id: 0, key: keys[0].publicKey)]
  let genesis = try Genesis(name: "book", members: members, applicationRoot: Guestbook().root)
  let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
  try DataFolder.create(folder)
  defer { try? FileManager.default.removeItem(atPath: folder) }

  let anywhere = Address(host: "127.0.0.1", port: 0)
  var configuration = NodeConfiguration(
    genesis: genesis, key: keys[0], folder: folder, listeningAt: anywhere, peers: [:])
  configuration.responder = { LateValidation(wake: $0) }
  configuration.questions["name"] = { _ in Array("first".utf8) }
  var hooks = ServiceHooks<Guestbook>()
  hooks.gauges = [.init("guestbook_bytes", "The size of the text.") { UInt64($0.text.count) }]
  hooks.methods = { service in
    let size = RPCMethod("guestbook_getSize", "The size of the text.", returns: .count) { _ in
      .count(try service.inspect { $0.application.text.count })
    }
    return [size]
  }
  let service = try NodeService(Guestbook(), configuration, .init(address: anywhere), hooks: hooks)
  let running = Task { try await service.run() }
  while service.node.status.address == nil { try await Task.sleep(for: .milliseconds(10)) }

  let peers = [ReplicaID(0): try #require(service.node.status.address)]
  let client = try ByteClient(genesis: genesis, peers: peers, key: keys[1])
  #expect(try await sign("hello", with: client) == ["first"])
  func fetch(_ path: String, posting body: String? = nil) async throws -> String {
    let address = try #require(service.address)
    var request = URLRequest(url: try #require(URL(string: "http://\(address)\(path)")))
    (request.httpMethod, request.httpBody) = (
      body == nil ? "GET" : "POST", body?.data(using: .utf8)
    )
    return String(decoding: try await URLSession.shared.data(for: request).0, as: UTF8.self)
  }
  #expect(try await fetch("/", posting: #"{"method": "guestbook_getSize"}"#).hasPrefix("5"))
  while try await !fetch("/metrics").contains("\nguestbook_bytes 5") {
    try await Task.sleep(for: .milliseconds(100))
  }
  running.cancel()
  try await running.value
}
