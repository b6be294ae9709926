import Testing
import WitanNode
import WitanTesting

/// The promises of Calls.md, with real nodes.
@Suite(.serialized) struct ClientTests {
  @Test func `concurrent calls share requests, and each has its own result`() async throws {
    try await withLocalNetwork(Bank(administrator: admin.key)) { network in
      let client = try network.client(admin.secret)
      let key = admin.key
      #expect(try await client.read(Bank.administrator, certifiedAfter: 0) == key)
      try await client.submit(.mint(to: key, amount: 1 << 40))
      // More than a session's queue, its reads, or one request can hold.
      let held = try await withThrowingTaskGroup(of: (UInt64, Executed<Bank.Reply>)?.self) {
        group in
        for amount in UInt64(1)...1_200 {
          group.addTask {
            switch amount % 6 {
            case 0:
              await #expect(throws: Bank.CommandError.noSuchEscrow) {
                try await client.submit(.release(id: 0))
              }
            case 1 where amount % 300 == 7:
              try await client.submit(.permit(payee: key, rule: "spent + amount < 9", example: 1))
              await #expect(throws: ClientError.self) {
                try await client.submit(.permit(payee: key, rule: "amount > 0", example: 1))
              }
            case 1 where amount % 60 == 1:
              #expect(try await client.read(Bank.balances.all).rows.count == 1)
            case 1: #expect(try await client.read(Bank.supply) == 1 << 40)
            default:
              return (
                amount, try await client.submit(.escrow(to: key, amount: amount, for: .days(1)))
              )
            }
            return nil
          }
        }
        return try await group.compactMap(\.self).reduce(into: []) { $0.append($1) }
      }
      #expect(Set(held.map(\.1.block)).count < 200)
      var stored: [UInt64: Bank.Reply] = [:]
      let latestFirst = Bank.escrows[first: key].reversed()
      for try await row in client.rows(latestFirst, certifiedAfter: held.map(\.1.block).max()) {
        #expect(row.key.second == 800 - stored.count)
        stored[row.value.amount] = .held(id: row.key.second)
      }
      #expect(stored.count == 800 && held.allSatisfy { stored[$0] == $1.reply })

      await #expect(throws: Bank.CommandError.noSuchEscrow) {
        try await client.submit(atomically: [.release(id: 1), .release(id: 1)])
      }
      #expect(
        try await client.submit(atomically: [.release(id: 1), .release(id: 2)]).reply == [
          .done, .done,
        ])
      // Another process may use the key in between.
      try await ApplicationClient<Bank>(
        genesis: network.genesis, peers: network.peers, key: admin.secret
      ).submit(.release(id: 3))
      try await client.submit(.release(id: 4))
      for block in [nil, 1] as [SequenceNumber?] {
        await #expect(throws: AbortError.forbidden) {
          try await network.client().read(Bank.balances[key], certifiedAfter: block)
        }
      }
    }
  }

  @Test func `without a quorum, a call ends with its time or its task`() async throws {
    try await withLocalNetwork(Bank(administrator: admin.key)) { network in
      for index in 0..<4 { try await network.stop(index) }
      await #expect(throws: WitanError.self) {
        try await network.nodes[0].read { try $0[Bank.supply] }
      }
      let key = admin.secret
      let client = try network.client(key)
      let hasty = try ApplicationClient<Bank>(
        genesis: network.genesis, peers: network.peers, key: key, timeout: .milliseconds(100))
      await #expect(throws: ClientError.notSent(.abandoned)) {
        try await hasty.submit(.release(id: 1))
      }
      await #expect(throws: ClientError.unanswered(nil)) { try await hasty.read(Bank.supply) }
      await #expect(throws: ClientError.unanswered(nil)) {
        try await hasty.read(Bank.supply, certifiedAfter: 1)
      }

      let cancelled = Task {
        withUnsafeCurrentTask { $0?.cancel() }
        await #expect(throws: ClientError.notSent(.abandoned)) {
          try await client.submit(.mint(to: key.publicKey, amount: 1))
        }
        await #expect(throws: CancellationError.self) { try await client.read(Bank.supply) }
      }
      await cancelled.value
      for index in 0..<3 { try await network.start(index) }
      try await client.submit(.mint(to: key.publicKey, amount: 2))
      #expect(try await client.read(Bank.supply) == 2)
    }
  }
}
