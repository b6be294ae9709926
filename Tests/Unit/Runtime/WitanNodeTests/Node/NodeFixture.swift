import CWitanSystem
import Foundation
import Synchronization
import Testing
import Witan
import WitanCrypto

@testable import WitanClient
@testable import WitanNode
@testable import WitanSystem

/// A guest book: clients add lines and receive the latest text.
struct Guestbook: ReplicatedApplication {
  static let settings = Settings(name: "guestbook")
  static let text = Row<[UInt8]>("text", .public)

  func apply(_ line: [UInt8], in tx: inout Transaction) throws -> [UInt8] {
    let text = try Array((tx[Self.text, default: []] + line).suffix(1_000))
    try tx.set(Self.text, to: text)
    return text
  }
}

/// Nodes that listen on free ports of this machine.
final class NodeFixture: Sendable {
  let genesis: Genesis
  let keys: [Ed25519.SecretKey]
  let administrator: Ed25519.SecretKey
  let addresses: [ReplicaID: Address]
  let folder: String

  init(
    _ count: Int, parameters: Parameters = Parameters(),
    running application: some ReplicatedApplication = Guestbook()
  ) throws {
    keys = try (0..<count).map { _ in try #require(Ed25519.SecretKey.random()) }
    administrator = try #require(Ed25519.SecretKey.random())
    genesis = try Genesis(
      name: "local",
      members: keys.map(\.publicKey), running: application,
      administrators: [administrator.publicKey], parameters: parameters)
    folder = try TextFile.makeFolder(below: "/tmp")
    addresses = Dictionary(
      uniqueKeysWithValues: try (0..<count).map {
        (ReplicaID(UInt32($0)), Address(host: "127.0.0.1", port: try Self.freePort()))
      })
    for id in addresses.keys { try DataFolder.create("\(folder)/\(id)") }
  }

  deinit {
    TextFile.deleteFolder(folder)
    for id in addresses.keys {
      JournalMemory(of: Journal.Owner(genesis: genesis.digest, replica: id).record)?.forget()
    }
  }

  private static let ports = Atomic(Int(getpid()) * 200)

  /// The system would give a port that isn't in use yet to another test, too.
  private static func freePort() throws -> UInt16 {
    while true {
      let port = UInt16(2_000 + ports.add(1, ordering: .relaxed).newValue % 5_000)
      let address = try Address(host: "127.0.0.1", port: port).resolved()
      guard let socket = try? address.listen().socket else { continue }
      // The child process of another test may have a copy of the socket for a moment.
      witan_shutdown(socket)
      witan_close(socket)
      return port
    }
  }

  func configuration(of id: ReplicaID) throws -> NodeConfiguration {
    NodeConfiguration(
      genesis: genesis, key: keys[Int(id.rawValue)], folder: "\(folder)/\(id)",
      listeningAt: try #require(addresses[id]), peers: addresses)
  }

  func client(timeout: Micros = .minutes(10), log: @escaping LogFunction = { _, _ in }) throws
    -> ApplicationClient<Guestbook>
  {
    try ApplicationClient<Guestbook>(
      genesis: genesis, peers: addresses, key: try #require(Ed25519.SecretKey.random()),
      timeout: Duration(timeout), log: log)
  }

  /// Runs the nodes while `body` uses a client.
  func run(
    besides offline: Set<ReplicaID> = [],
    adjusting adjust: (inout NodeConfiguration) -> Void = { _ in },
    _ body: (ApplicationClient<Guestbook>, [Node<Guestbook>]) async throws -> Void
  ) async throws {
    let nodes = try addresses.keys.sorted().map {
      var configuration = try configuration(of: $0)
      adjust(&configuration)
      return try Node(Guestbook(), configuration)
    }
    try await withThrowingTaskGroup(of: Void.self) { group in
      for (index, node) in nodes.enumerated() where !offline.contains(ReplicaID(UInt32(index))) {
        group.addTask { await #expect(throws: Never.self) { try await node.run() } }
      }
      try await body(client(), nodes)
      group.cancelAll()
      try await group.waitForAll()
    }
  }
}
