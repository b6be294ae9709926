import Foundation
import WitanNode

/// A server with a node inside. All members of this example run on one machine, and share a folder.
struct Server {
  let folder: String

  func key(_ name: String) throws -> Ed25519.SecretKey {
    try KeyFile.read(from: "\(folder)/\(name).key")
  }

  /// Each operator does this once for its own member.
  func prepare(_ id: ReplicaID) throws -> PublicKey {
    try DataFolder.create("\(folder)/\(id)")
    try makeKey("\(id)-client")
    return try makeKey("\(id)")
  }

  /// One operator does this with the public keys of all, and gives the file to the others.
  func found(members: [PublicKey]) throws {
    let genesis = try Genesis(
      name: "stock", members: members, running: Log(), administrators: [makeKey("admin")])
    try Data(genesis.encoded).write(to: URL(filePath: "\(folder)/genesis"))
  }

  @discardableResult
  func makeKey(_ name: String) throws -> PublicKey {
    guard let key = Ed25519.SecretKey.random() else { throw POSIXError(.EIO) }
    try KeyFile.write(key, to: "\(folder)/\(name).key")
    return key.publicKey
  }

  func run(
    _ id: ReplicaID, at address: Address, peers: [ReplicaID: Address], sending movements: [Movement]
  ) async throws {
    let genesis = try Genesis(decoding: Array(Data(contentsOf: URL(filePath: "\(folder)/genesis"))))
    var configuration = try NodeConfiguration(
      genesis: genesis, key: key("\(id)"), folder: "\(folder)/\(id)", listeningAt: address,
      peers: peers)
    configuration.identity = id
    configuration.log = { level, text in if level >= .error { print(text) } }
    let node = try Node(Log(), configuration)

    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await node.run() }
      group.addTask { try await Mirror(path: "\(folder)/\(id).sqlite").follow(node) }
      group.addTask {
        // A real server would call this client from its request handlers.
        let client = try await node.client(key("\(id)-client"))
        for movement in movements { try await client.submit(movement) }
      }
      // If one task fails, the others are cancelled.
      for try await _ in group {}
    }
  }
}
