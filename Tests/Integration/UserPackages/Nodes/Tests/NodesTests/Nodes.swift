import Foundation
import FoundationNetworking
import Guest
import Testing
import Witan
import WitanNode
import WitanService

struct Guestbook: ReplicatedApplication {
  static let settings = Settings(name: "guestbook")
  static let text = Row<[UInt8]>("text", .public)

  func apply(_ line: [UInt8], in tx: inout Transaction) throws -> [UInt8] {
    let text = try Array((tx[Self.text, default: []] + line).suffix(1_000))
    try tx.set(Self.text, to: text)
    return text
  }
}

/// Signs the book with the node's own key, after the first guest.
struct Welcome: NodeAgent {
  var isDue = false

  mutating func observe(_ activity: NodeActivity, on host: inout Witan.Host, at now: Timestamp) {
    if case .executed(let execution) = activity, execution.sequence == 1 { isDue = true }
  }

  mutating func nextRequest(on host: Witan.Host, at now: Timestamp) -> [[UInt8]] {
    exchange(&isDue, with: false) ? (try? [CBOR.encode(Array("!".utf8))]) ?? [] : []
  }
}

@Test func anApplicationUsesAllHooks() async throws {
  let keys = try (0..<2).map { _ in try #require(Ed25519.SecretKey.random()) }
  let members = [Member(id: 0, key: keys[0].publicKey)]
  let genesis = try Genesis(
    name: "book", members: members, applicationName: Guestbook.settings.name,
    applicationRoot: Deployment(Guestbook()).root)
  let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
  try DataFolder.create(folder)
  defer { try? FileManager.default.removeItem(atPath: folder) }

  let anywhere = Address(host: "127.0.0.1", port: 0)
  var configuration = NodeConfiguration(
    genesis: genesis, key: keys[0], folder: folder, listeningAt: anywhere, peers: [:])
  configuration.agent = Welcome()
  configuration.questions["name"] = { _ in Array("first".utf8) }
  var hooks = ServiceHooks<Guestbook>()
  hooks.gauges = [
    .init("guestbook_bytes", "The size of the text.") { try $0[Guestbook.text]?.count ?? 0 }
  ]
  hooks.methods = { service in
    let size = RPCMethod(
      "guestbook_getSize", "The size of the text.", returns: .count, needsToken: false
    ) { _ in
      .count(try service.read { try $0[Guestbook.text]?.count ?? 0 })
    }
    return [size]
  }
  let service = try NodeService(Guestbook(), configuration, .init(address: anywhere), hooks: hooks)
  let running = Task { try await service.run() }
  while service.node.status.address == nil { try await Task.sleep(for: .milliseconds(10)) }

  let peers = [ReplicaID(0): try #require(service.node.status.address)]
  let client = try ApplicationClient<Guestbook>(genesis: genesis, peers: peers, key: keys[1])
  #expect(try await sign("hello", with: client) == ["first"])
  func fetch(_ path: String, posting body: String? = nil) async throws -> String {
    let address = try #require(service.address)
    var request = URLRequest(url: try #require(URL(string: "http://\(address)\(path)")))
    (request.httpMethod, request.httpBody) = (
      body == nil ? "GET" : "POST", body?.data(using: .utf8)
    )
    return String(decoding: try await URLSession.shared.data(for: request).0, as: UTF8.self)
  }
  while try await !fetch("/metrics").contains("\nguestbook_bytes 6") {
    try await Task.sleep(for: .milliseconds(100))
  }
  #expect(try await fetch("/", posting: #"{"method": "guestbook_getSize"}"#).hasPrefix("6"))
  running.cancel()
  try await running.value
}
