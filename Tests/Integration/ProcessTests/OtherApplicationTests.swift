import Testing
import Witan
import WitanNode
import WitanStore

@testable import WitanCommand
@testable import WitanProgram
@testable import WitanSystem

/// Its first state has the same root as that of the store.
private struct Counter: ReplicatedApplication {
  static let settings = Settings(name: "counter", tables: [KeyValueStore.values, counts])
  static let counts = Table<String, Int>("counts")

  func apply(_ name: String, in tx: inout Transaction) throws -> Int {
    try tx.update(Self.counts[name], default: 0) { $0 += 1 }
    return try tx[Self.counts[name], default: 0]
  }
}

@Suite(.patienceWithNodes) struct OtherApplicationTests {
  @Test func `only a network's own application runs, calls and recovers it`() async throws {
    let path = try TextFile.makeFolder(below: "/tmp")
    defer { TextFile.deleteFolder(path) }
    let key = try #require(Ed25519.SecretKey.random())
    let address = try Address("127.0.0.1:7790")
    func configuration(_ genesis: Genesis, _ folder: String) -> NodeConfiguration {
      NodeConfiguration(
        genesis: genesis, key: key, folder: "\(path)/\(folder)", listeningAt: address, peers: [:])
    }
    func count(in genesis: Genesis, _ folder: String) async throws -> Int {
      let node = try Node(Counter(), configuration(genesis, folder))
      async let _ = node.run()
      let client = try ApplicationClient<Counter>(
        genesis: genesis, peers: [0: address], key: key)
      return try await client.submit("visits").reply
    }

    // The command stays in the journal, without a certified state.
    var parameters = Parameters()
    parameters.certificationDelay = .minutes(10)
    let genesis = try Genesis(
      name: "visits", members: [key.publicKey], running: Counter(), parameters: parameters)
    #expect(try genesis.applicationRoot == Deployment(KeyValueStore()).root)
    try TextFile.write(genesis.encoded, to: "\(path)/genesis")
    try KeyFile.write(key, to: "\(path)/key")
    try DataFolder.create("\(path)/old")
    #expect(try await count(in: genesis, "old") == 1)

    for call in [
      "node recover \(path)/old --data \(path)/new --out \(path)/next",
      "node run --data \(path)/old --key \(path)/key --listen \(address)",
      "client submit colour blue --peers 0=\(address)",
    ] {
      let errors = MemorySink()
      let words = call.split(separator: " ").map(String.init) + ["--genesis", "\(path)/genesis"]
      let code = Program.witan.run(words, in: Environment(output: MemorySink(), errors: errors))
      #expect(code == .usage && errors.text.contains("counter"), "\(errors.text)")
    }
    #expect(throws: WitanError.self) { try Node(KeyValueStore(), configuration(genesis, "old")) }
    #expect(throws: WitanError.self) {
      try ApplicationClient<KeyValueStore>(genesis: genesis, peers: [0: address], key: key)
    }

    let succession = try Succession(of: genesis, sources: [DataFolder("\(path)/old").readSource()])
    let folder = DataFolder("\(path)/new")
    #expect(throws: WrongApplicationError.self) {
      try folder.recover(succession, with: Deployment(KeyValueStore()))
    }
    let successor = try folder.recover(succession, with: Deployment(Counter()))
    #expect(try await count(in: successor, "new") == 2)
  }
}
