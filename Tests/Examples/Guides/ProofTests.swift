import Testing
import WitanNode
import WitanTesting

/// Proofs and receipts of real nodes, in the hands of someone who wants to deceive.
struct ProofTests {
  private func withRegistry(_ body: (ApplicationClient<Registry>) async throws -> Void) async throws
  {
    try await withLocalNetwork(Registry(), nodes: 1) {
      try await body($0.client())
    }
  }

  @Test func `a proof shows only what was true`() async throws {
    try await withRegistry { client in
      let genesis = client.genesis
      let names = (1_000..<1_600).map { "n\($0)" }
      try await client.submit(atomically: names.map { .claim(namespace: $0) })
      try await client.submit(
        .propose(namespace: "n1000", version: "secret", digest: genesis.digest.bytes, embargo: nil))

      let latest = Registry.namespaces.all.reversed()
      let batch = try await client.merkleProof(of: latest, limit: 3).rows(of: latest, in: genesis)
        .content
      #expect(batch.rows.map(\.key) == ["n1599", "n1598", "n1597"] && batch.rest != nil)
      // This table's rows are the last before the private ones.
      let border = try await client.merkleProof(of: latest)
      #expect(!border.encoded.contains("secret".utf8Bytes))
      await #expect(throws: WitanError.self) {
        try await client.merkleProof(of: Registry.releases.all)
      }
      await #expect(throws: AbortError.noIndex(table: "log")) {
        try await client.merkleProof(of: Registry.log[by: \.version])
      }

      let row = Registry.namespaces["n1000"]
      let proof = try await client.merkleProof(of: row)
      let truth = try proof.value(of: row, in: genesis)
      #expect(truth.content == Registry.Namespace())
      #expect(throws: LightClient.VerificationError.unproved(.incomplete)) {
        try proof.value(of: Registry.namespaces["n1599"], in: genesis)
      }
      let other = try Genesis(
        name: "other", members: genesis.members.members.map(\.key), running: Registry())
      #expect(throws: LightClient.VerificationError.self) { try proof.value(of: row, in: other) }
      let bytes = proof.encoded
      for index in bytes.indices where index < 512 || index.isMultiple(of: 16) {
        var forged = bytes
        forged[index] ^= 1
        guard let shown = try? MerkleProof(decoding: forged).value(of: row, in: genesis) else {
          continue
        }
        #expect(shown.content == truth.content && shown.time == truth.time)
      }
    }
  }

  @Test func `a receipt doesn't read as a refusal to a revision that lacks its command`()
    async throws
  {
    struct Earlier: ReplicatedApplication {
      enum Command: Codable { case claim }
      static let settings = Settings(name: "registry")

      func apply(_ command: Command, in tx: inout Transaction) throws -> Registry.Reply {
        throw AbortError.malformed
      }
    }
    try await withRegistry { client in
      let receipt = try await client.submitWithReceipt(.claim(namespace: "swift")).receipt
      let error = #expect(throws: (any Error).self) {
        try receipt.call(of: Earlier.self, in: client.genesis)
      }
      #expect("\(error as Any)".contains("its call ran"))
    }
  }

  @Test func `a receipt reveals no concurrent call`() async throws {
    try await withRegistry { client in
      try await withThrowingTaskGroup(of: Void.self) { group in
        for number in 0..<40 {
          group.addTask { try await client.submit(.claim(namespace: "secret\(number)")) }
          guard number.isMultiple(of: 8) else { continue }
          group.addTask {
            let receipt = try await client.submitWithReceipt(.claim(namespace: "open\(number)"))
              .receipt
            let call = try receipt.call(of: Registry.self, in: client.genesis)
            #expect(call.sender == client.key && call.commands.count == 1)
            #expect(!receipt.encoded.contains("secret".utf8Bytes))
          }
        }
        try await group.waitForAll()
      }
    }
  }
}
