import Testing
import WitanNode
import WitanNodeProofs
import WitanTestSupport

/// Passes its commands on, and forgets the bank's claims and alarms.
private struct Forgetful: ReplicatedApplication {
  typealias Failure = Bank.CommandError
  static let settings = Settings(
    name: "bank", revision: 2, dropped: Bank.settings.tables.map(\.name))
  let former: Bank

  func migrate(in tx: inout Transaction) {}
  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }
  func mayReceive(_ event: Bank.Event, by reader: PublicKey, in state: Snapshot) -> Bool { false }

  func apply(_ command: Bank.Command, in tx: inout Transaction) throws -> Bank.Reply {
    try former.apply(command, in: &tx[as: Bank.self])
  }
}

/// Attempts to trap, hang, stall or spy on four real nodes with the default parameters.
struct HarmTests {
  enum Attempt: CaseIterable {
    case tickets, payroll, jobs, auction, loop, crowd, spy, forgetfulUpgrade
  }

  private let owner: Ed25519.SecretKey

  init() throws { owner = try #require(.random()) }

  @Test(.serialized, .patience(seconds: 180), arguments: Attempt.allCases)
  func `a correct application comes to no harm`(attempt: Attempt) async throws {
    let bank = Bank(administrator: owner.publicKey)
    switch attempt {
    case .tickets: try await run(Tickets(), askTooMuch)
    case .payroll: try await run(Payroll(founder: owner.publicKey), payTooMany)
    case .jobs: try await run(Jobs(), takeAfterDeleting)
    case .auction: try await run(Auction(), bidTooOften)
    case .loop: try await run(Tally(), countTooFar)
    case .crowd: try await run(Tally(), crowdBlocks)
    case .spy: try await run(bank, measureCosts)
    case .forgetfulUpgrade:
      let error = await #expect(throws: Deployment.RevisionError.self) {
        try await run(Forgetful(former: bank)) { _ in }
      }
      #expect(
        error?.description.contains("lacks wake(_:in:), claims(for:),") == true)
    }
  }

  private func run<App>(_ application: App, _ body: (LocalNetwork<App>) async throws -> Void)
    async throws
  {
    try await withLocalNetwork(application, timeout: .minutes(5), body)
  }

  private func askTooMuch(in network: LocalNetwork<Tickets>) async throws {
    let client = try network.client()
    for _ in 0..<3 { try await client.submit(atomically: Array(repeating: .issue, count: 3_000)) }
    #expect(try await client.ask(.closed) == 0)
    try await client.submit(atomically: Array(repeating: .issue, count: 3_000))
    await #expect(throws: AbortError.overBudget) { try await client.ask(.closed) }
  }

  private func payTooMany(in network: LocalNetwork<Payroll>) async throws {
    let client = try network.client(owner)
    let payment = Payroll.Payment(to: owner.publicKey, amount: 1)
    await #expect(throws: AbortError.overBudget) {
      try await client.submit(Array(repeating: payment, count: 1_964))
    }
    // A payment costs 5, and its three items nearly a tenth more.
    try await client.submit(Array(repeating: payment, count: 1_963))
  }

  private func takeAfterDeleting(in network: LocalNetwork<Jobs>) async throws {
    let cancels = stride(from: UInt32(0), to: 7_000, by: 100).map {
      Jobs.Command.cancel(ids: Array($0..<$0 + 100))
    }
    let client = try network.client()
    try await client.submit(atomically: cancels + Array(repeating: .take, count: 2_790))
    try await client.submit(.add(id: 3_500))
    #expect(try await client.submit(.take).reply == 3_500)
  }

  private func bidTooOften(in network: LocalNetwork<Auction>) async throws {
    let client = try network.client(owner)
    let bids = Array(repeating: Auction.Command.bid(lot: 1, amount: 1), count: 1_500)
    // A failed alarm leaves the lot open. On a slow machine it may close before the later bids.
    for seconds in [2, 10, 120] as [UInt8] {
      try await client.submit(atomically: [.open(lot: 1, seconds: seconds)] + bids)
      if (try? await client.submit(atomically: bids)) != nil { break }
    }
    while !network.nodes.allSatisfy({ $0.status.alarmProblem != nil }) {
      try await Task.sleep(for: .milliseconds(50))
    }
    #expect(try await client.read(Auction.held[owner.publicKey]) == 3_000)

    _ = try await network.client(network.administrator).approve(.set(["request-budget": 20_000]))
    while !network.nodes.allSatisfy({ $0.status.alarmProblem == nil }) {
      try await Task.sleep(for: .milliseconds(50))
    }
    #expect(try await client.read(Auction.held[owner.publicKey]) == 0)
  }

  private func countTooFar(in network: LocalNetwork<Tally>) async throws {
    let client = try network.client()
    await #expect(throws: AbortError.overBudget) { try await client.submit(20_000) }
    try await client.submit(100)
    #expect(try await client.read(Tally.count) == 100)
  }

  /// Each request runs once, although a block has the budget for only two.
  private func crowdBlocks(in network: LocalNetwork<Tally>) async throws {
    try await withThrowingDiscardingTaskGroup { group in
      for _ in 0..<8 {
        let client = try network.client()
        group.addTask {
          await #expect(throws: AbortError.overBudget) { try await client.submit(.max) }
        }
      }
    }
    #expect(network.nodes.map(\.status.metrics.executedRequests).allSatisfy { $0 <= 8 })
  }

  /// The budget ends at the same transfer, whatever the payee owns.
  private func measureCosts(in network: LocalNetwork<Bank>) async throws {
    let spy = try #require(Ed25519.SecretKey.random())
    let rich = owner.publicKey
    try await network.client(owner).submit(atomically: [
      .mint(to: spy.publicKey, amount: 5_000), .mint(to: rich, amount: 1 << 60),
    ])
    for payee in [rich, network.administrator.publicKey] {
      let transfers = Array(repeating: Bank.Command.transfer(to: payee, amount: 1), count: 2_000)
      await #expect(throws: AbortError.overBudget) {
        try await network.client(spy).submit(atomically: transfers + [.revoke(payee: payee)])
      }
      try await network.client(spy).submit(atomically: transfers)
    }
  }
}
