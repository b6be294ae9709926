import Foundation
import Synchronization
import Testing
import Witan
import WitanNode
import WitanTestSupport

private let prices = Table<UInt8, Int>("prices", .public)

private struct FirstShop: ReplicatedApplication {
  enum Command: Codable { case price(item: UInt8, euros: Int) }
  enum Reply: Codable, Equatable { case done }
  enum Event: Codable, Equatable { case priced(UInt8) }
  static let settings = Settings(name: "shop")

  func apply(_ command: Command, in tx: inout Transaction) throws -> Reply {
    if case .price(let item, let euros) = command {
      try tx.set(prices[item], to: euros)
      try tx.emit(.priced(item))
    }
    return .done
  }

  func mayReceive(_ event: Event, by reader: PublicKey, in state: Snapshot) -> Bool { true }
}

/// Has a new command, reply, error and event, and stores cents.
private struct Shop<Former: ReplicatedApplication>: ReplicatedApplication {
  enum Command: Codable { case price(item: UInt8, euros: Int), discount(item: UInt8) }
  enum Reply: Codable, Equatable { case done, replaced }
  enum Event: Codable { case priced(UInt8), discounted }
  struct Free: Codable, Error {}
  typealias Failure = Free
  static var settings: Settings { Settings(name: "shop", revision: 2) }

  let former: Former
  var duringMigration: @Sendable () -> Void = {}

  func migrate(in tx: inout Transaction) throws {
    duringMigration()
    for (item, euros) in try tx[prices.all, limit: .max] {
      try tx.set(prices[item], to: 100 * euros)
    }
  }

  func apply(_ command: Command, in tx: inout Transaction) throws -> Reply {
    guard case .price(let item, let euros) = command else {
      try tx.emit(.discounted)
      return .done
    }
    guard euros > 0 else { throw Free() }
    try tx.emit(.priced(item))
    let former = try tx[prices[item]]
    try tx.set(prices[item], to: 100 * euros)
    return former == nil ? .done : .replaced
  }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool {
    false
  }

  func mayReceive(_ event: Event, by reader: PublicKey, in state: Snapshot) -> Bool { true }
}

/// Its first revision admits all requests, and can't handle its alarms. The second admits none.
private struct Closing<Former: ReplicatedApplication>: ReplicatedApplication {
  static var isClosed: Bool { Former.self != NoApplication.self }
  static var settings: Settings { Settings(name: "shop", revision: isClosed ? 2 : 1) }
  let former: Former

  func migrate(in tx: inout Transaction) throws { try tx.set(prices[0], to: 1) }

  func apply(_ setsAlarm: Bool, in tx: inout Transaction) throws -> Int {
    if setsAlarm { try tx.wake(at: tx.now, with: 7) }
    return Self.settings.revision
  }

  func wake(_ price: Int, in tx: inout Transaction) throws {
    guard Self.isClosed else { throw CancellationError() }
    try tx.set(prices[1], to: price)
  }

  /// It would admit requests if it saw the state before its migration.
  func admits(_ request: Request, in state: Snapshot) throws -> Bool { try state[prices[0]] == nil }
  func isPaid(_ request: Request, in state: Snapshot) -> Bool { true }
  func validate(_ block: Block, in state: Snapshot) -> Verdict { .valid }
  func makeQueue() -> any RequestQueue { FairRequestQueue() }
  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }
}

@Suite(.patience(seconds: 100)) final class RollingUpgradeTests {
  private let network: NodeFixture
  private var running: [ReplicaID: Task<Void, any Error>] = [:]

  init() throws {
    var parameters = Parameters()
    parameters.checkpointInterval = 4
    parameters.window = 8
    network = try NodeFixture(4, parameters: parameters, running: FirstShop())
  }

  deinit { for task in running.values { task.cancel() } }

  private func install(_ program: some ReplicatedApplication, on ids: ReplicaID...) async throws {
    for id in ids {
      running[id]?.cancel()
      _ = await running[id]?.result
      let node = try Node(program, network.configuration(of: id))
      running[id] = Task { try await node.run() }
    }
  }

  private func client<App>(_: App.Type, key: Ed25519.SecretKey? = .random()) throws
    -> ApplicationClient<App>
  {
    try ApplicationClient(
      genesis: network.genesis, peers: network.addresses, key: #require(key), timeout: .minutes(5))
  }

  @Test func `a revision admits the requests that it runs, and gets the failed alarms`()
    async throws
  {
    typealias First = Closing<NoApplication>
    try await install(Closing(former: First(former: NoApplication())), on: 0, 1, 2, 3)
    let administrator = try client(First.self, key: network.administrator)
    try await administrator.submit(true)
    try await withThrowingDiscardingTaskGroup { group in
      for _ in 0..<6 {
        let client = try client(First.self)
        group.addTask {
          await #expect(throws: ClientError.declined(reason: "")) {
            while try await client.submit(false).reply == 1 {}
          }
        }
      }
      _ = try await administrator.approve(.upgrade(toRevision: 2))
    }
    #expect(try await administrator.read(prices[1]) == 7)
  }

  @Test func `strangers can't split a roll-out, and old clients are served through the migration`()
    async throws
  {
    let isHeld = ConditionLock(true)
    defer { isHeld.enter { $0 = false } }
    let next = Shop(former: FirstShop()) { isHeld.wait { $0 ? nil : () } }
    let old = try client(FirstShop.self)
    let new = try client(Shop<FirstShop>.self, key: network.administrator)
    try await install(FirstShop(), on: 0, 1, 2, 3)
    try await old.submit(.price(item: 1, euros: 3))

    // Halfway, a quorum needs equal results from both programs.
    try await install(next, on: 0, 1)
    let price = ["item": 2, "euros": 9]
    for (command, name) in [
      (["price": price, "discount": [:]], "discount"), (["discount": ["item": 2]], "discount"),
      (["price": price, "other": [:]], "other"),
    ] {
      #expect(
        try await old.perform(.submit([command])).results == [.aborted(.unexpected(name: name))])
    }
    let written = try await old.submit(.price(item: 2, euros: 5))
    #expect(try await old.read(prices[2], certifiedAfter: written.block) == 5)

    // A program without the former type refuses the old state, and leaves it as it is.
    while await new.statuses(within: .seconds(2))[2]?["stable"]?.unsigned ?? 0 == 0 {}
    try await install(Shop(former: NoApplication()), on: 2)
    await #expect(throws: OutdatedProgramError.formerRevision(1)) {
      try await self.running[2]?.value
    }

    try await install(next, on: 2, 3)
    #expect(try await new.approve(.upgrade(toRevision: 2)) == .adopted)
    while await !new.statuses(within: .seconds(2)).values.contains(where: {
      $0["migration"]?.unsigned == 2
    }) {
      try await Task.sleep(for: .milliseconds(50))
    }
    isHeld.enter { $0 = false }
    try await new.submit(.discount(item: 1))
    #expect(try await old.read(prices[1]) == 300)
    while await new.statuses(within: .seconds(2)).values.contains(where: {
      $0["migration"] != .null
    }) {
      try await Task.sleep(for: .milliseconds(50))
    }
    #expect(try await old.submit(.price(item: 3, euros: 1)).reply == .done)

    let replaced = await #expect(throws: ClientError.self) {
      try await old.submit(.price(item: 3, euros: 2))
    }
    guard case .unreadableReply(_, let block) = replaced else { throw replaced ?? .unknown }
    #expect(try await old.read(prices[3], certifiedAfter: block) == 200)
    await #expect(throws: ClientError.unreadableRefusal([0xA0])) {
      try await old.submit(.price(item: 3, euros: 0))
    }
    var events: [FirstShop.Event?] = []
    for try await emitted in old.events(after: .start).prefix(5) { events.append(emitted.event) }
    #expect(events == [.priced(1), .priced(2), nil, .priced(3), .priced(3)])

    // Once all have a later checkpoint, the former type can go.
    while await new.statuses(within: .seconds(2)).values.count(where: {
      $0["stable"]?.unsigned ?? 0 >= block.rawValue
    }) < 4 {
      try await Task.sleep(for: .milliseconds(50))
    }
    try await install(Shop(former: NoApplication()), on: 0, 1, 2, 3)
    #expect(try await new.submit(.price(item: 1, euros: 4)).reply == .replaced)
  }
}
