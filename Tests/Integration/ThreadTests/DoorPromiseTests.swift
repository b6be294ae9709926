import Synchronization
import Testing
import Witan
import WitanClient
import WitanTestSupport

/// Checks what Door.md promises about codes, tickets, order, reads and events, while nodes restart.
/// `.ci/checks/threads` runs it under a scheduler that also stalls threads and breaks connections.
struct DoorPromiseTests {
  /// Their calls share the door's key, and overlap.
  private static let callersOfDoor = 4

  @Test(.sweep, .patience(seconds: 900)) func `doors keep their promises while nodes restart`()
    async throws
  {
    let threads = Scheduler.threadCount
    let consortium = try Consortium()
    let callers = Callers(of: consortium)
    try Consortium.members.forEach(consortium.start)
    let lastOrder = Mutex<UInt64?>(nil)
    async let following = callers.followEvents { events in
      lastOrder.withLock { $0 }.map(events.contains) ?? false
    }
    try await callUnderFaults(consortium, callers)

    // Each door serves again.
    for member in Consortium.members { while try await callers.order(at: member) != .ran {} }
    let effects = callers.effects.withLock { $0 }
    lastOrder.withLock { $0 = effects.filter { $0.value == .ran }.keys.max() }
    let events = try await following
    for member in Consortium.members { await consortium.stop(member) }

    let state = try consortium.finalState()
    for (id, effect) in effects.sorted(by: { $0.key < $1.key }) {
      let runs = try state[Orders.runs[id], default: 0]
      #expect(
        effect == .unknown ? runs <= 1 : runs == (effect == .ran ? 1 : 0),
        "order \(id) was reported as \(effect), and has run \(runs) times")
      #expect(events.count { $0 == id } == runs, "events of order \(id)")
    }
    try await pause(milliseconds: 5_000...5_000)
    #expect(Scheduler.threadCount == threads, "a stopped node or client has left threads behind")
  }

  private func callUnderFaults(_ consortium: Consortium, _ callers: Callers) async throws {
    let clients = try [
      ApplicationClient<Orders>(
        genesis: consortium.genesis, peers: consortium.addresses, key: consortium.administrator),
      ApplicationClient<Orders>(
        genesis: consortium.genesis, through: consortium.addresses.filter { $0.key.rawValue < 2 },
        key: consortium.listedClient),
    ]
    Scheduler.setFaults(
      stalls: try #require([0, 300, 3_000].randomElement()),
      longestStall: try #require([50, 1_000, 3_000].randomElement()),
      brokenConnections: try #require([0, 2_000, 20_000].randomElement()))
    try await withThrowingDiscardingTaskGroup { group in
      var calls: [@Sendable () async throws -> Void] = []
      for member in Consortium.members {
        for _ in 0..<Self.callersOfDoor { calls.append { try await callers.order(at: member) } }
        calls.append { try await callers.readTotal(at: member) }
      }
      for client in clients + clients { calls.append { try await callers.order(with: client) } }
      for call in calls {
        group.addTask {
          while !callers.shouldStop.load(ordering: .relaxed) {
            try await call()
            try await pause(milliseconds: 0...(Bool.random() ? 10 : 4_000))
          }
        }
      }
      // A change of a parameter begins a new epoch.
      group.addTask {
        try await pause(milliseconds: 0...4_000)
        _ = try? await clients[0].approve(.set(["batch-delay": 3_000]))
      }
      for _ in 0..<4 { try await restartSome(of: consortium) }
      Scheduler.setFaults(stalls: 0, longestStall: 0, brokenConnections: 0)
      callers.shouldStop.store(true, ordering: .relaxed)
    }
    // A later command of each client settles its unknown ones, which could otherwise run after the last event.
    for client in clients + clients { try await callers.order(with: client) }
  }

  /// Restarts one member, or sometimes so many that no quorum is left.
  private func restartSome(of consortium: Consortium) async throws {
    try await pause(milliseconds: 100...1_500)
    let count = Int.random(in: 0..<3) == 0 ? Int.random(in: 2...4) : 1
    try await withThrowingDiscardingTaskGroup { group in
      for member in Consortium.members.shuffled().prefix(count) {
        group.addTask {
          await consortium.stop(member)
          try await pause(milliseconds: 0...2_000)
          try consortium.start(member)
        }
      }
    }
  }
}
