import Foundation
import Synchronization
import Testing
import WitanNode
import WitanTestSupport

/// Connects the nodes of one process.
final class Bus: Transport {
  static let nodes = Mutex<[ReplicaID: @Sendable ([TransportEvent]) -> Void]>([:])
  let id: ReplicaID

  init(_ id: ReplicaID) { self.id = id }

  func start(_ deliver: @escaping @Sendable ([TransportEvent]) -> Void) -> Address {
    Self.nodes.withLock { $0[id] = deliver }
    return Address(host: "bus", port: 1)
  }

  func send(_ frames: [OutgoingFrame]) {
    for frame in frames {
      guard case .replica(let receiver) = frame.receiver else { continue }
      Self.nodes.withLock { $0[receiver] }?([.frame(frame.bytes, from: .replica(id))])
    }
  }

  func admit(_ members: [Member]) {}
  func dismissFormerMembers() {}
  func stop() { Self.nodes.withLock { $0[id] = nil } }
}

struct TransportTests {
  @Test(.patience(seconds: 180)) func `a node's client works over a transport of one's own`()
    async throws
  {
    let keys = try (0..<5).map { _ in try #require(Ed25519.SecretKey.random()) }
    let genesis = try Genesis(
      name: "bus", members: keys.prefix(4).map(\.publicKey), running: Guestbook())
    let folder = "\(NSTemporaryDirectory())/bus-\(UUID())"
    try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: folder) }
    // With one member away, the client also needs the reply of its own node.
    let nodes = try (0..<3).map { index in
      try DataFolder.create("\(folder)/\(index)")
      var configuration = NodeConfiguration(
        genesis: genesis, key: keys[index], folder: "\(folder)/\(index)",
        listeningAt: Address(host: "bus", port: 1), peers: [:])
      configuration.transport = try Bus(configuration.id)
      return try Node(Guestbook(), configuration)
    }
    try await withThrowingDiscardingTaskGroup { group in
      for node in nodes { group.addTask { try await node.run() } }
      let client = try await nodes[1].client(keys[4])
      try await client.submit("Hello")
      let row = Guestbook.lines[client.key]
      #expect(try await client.read(row)?.hasSuffix("Hello") == true)
      #expect(try await client.merkleProof(of: row).value(of: row, in: genesis).content != nil)
      #expect(try await nodes[1].client(keys[4]) === client)
      group.cancelAll()
    }
    await #expect(throws: WitanError.self) { try await nodes[1].client(keys[4]) }
  }
}
