import Foundation
import Harness
import Witan
import WitanDraw
import WitanNode
import WitanRollupEvents
import WitanStore

private typealias Client = ApplicationClient<KeyValueStore>

extension ProcessCluster {
  /// Runs a load with the shipped client. Replies don't wait for checkpoints, which are a large part of the
  /// work. So the rate counts the time until all nodes have saved the writes.
  func run(_ load: StoreLoad, afterConnecting begin: () throws -> Void = {}) throws
    -> StoreLoad.Tally
  {
    let clients = try clients(load.hasOwnKeys ? load.callers : 1)
    let awaitSaved: @Sendable () async throws -> Void = {
      for _ in 0..<2_000 {
        let all = await clients[0].statuses(within: .seconds(2)).values
        // Some loads run while a member is down.
        let hasQuorum = 3 * all.count > 2 * clients[0].members.count
        if hasQuorum, all.allSatisfy({ $0["stable"] == $0["executed"] }) { return }
        try await Task.sleep(for: .milliseconds(50))
      }
      try require(false, "the nodes don't come to rest")
    }
    try Benchmarks.wait {
      for first in stride(
        from: 0, to: clients.count, by: ApplicationClient<NoApplication>.sharingLimit)
      {
        _ = await clients[first].statuses(within: .seconds(10))
        // A key's first request takes a probe.
        try await withThrowingDiscardingTaskGroup { group in
          for client in clients[first...].prefix(ApplicationClient<NoApplication>.sharingLimit) {
            group.addTask { try await client.submit(.put(key: [0], value: nil)) }
          }
        }
      }
      try await awaitSaved()
    }
    try begin()
    let (start, tally) = (StoreLoad.now, ConditionLock(StoreLoad.Tally()))
    try Benchmarks.wait {
      try await load.run(from: start, into: tally) {
        try await load.call(clients[$0 % clients.count], &$1)
      }
      try await awaitSaved()
    }
    var result = tally.enter(\.self)
    result.perSecond = Double(result.latencies.count * load.bundle) / (StoreLoad.now - start)
    return result
  }

  @inline(never)
  private func clients(_ count: Int) throws -> [Client] {
    var clients: [Client] = []
    while clients.count < count, let key = Ed25519.SecretKey.random() {
      clients.append(
        try clients.count.isMultiple(of: ApplicationClient<NoApplication>.sharingLimit)
          ? Client(genesis: folder.genesis, peers: folder.addresses, key: key)
          : Client(key: key, sharing: clients[clients.count - 1]))
    }
    return clients
  }

}

extension StoreLoad {
  /// `call` makes one call for the caller with this number.
  func run(
    from start: Double, into tally: ConditionLock<Tally>,
    calling call: @escaping @Sendable (Int, inout Draw) async throws -> Void
  ) async throws {
    let end = writes == nil ? start + seconds : .infinity
    let seed = UInt64.random(in: 0...1 << 60)
    try await withThrowingDiscardingTaskGroup { group in
      for number in 0..<callers {
        group.addTask {
          var (draw, due) = (
            Draw(seed: seed + UInt64(number)), rate.map { start + Double(number) / $0 }
          )
          var left = writes.map { ($0 / bundle + number) / callers } ?? .max
          // An overloaded network would never get to the last calls.
          while left > 0, due ?? Self.now < end, Self.now < end + 2 {
            left -= 1
            if let due, due > Self.now { try await Task.sleep(for: .seconds(due - Self.now)) }
            let began = due ?? Self.now
            try await call(number, &draw)
            tally.enter { $0.record(since: began, until: end, of: seconds) }
            due = rate.map { began + Double(callers) / $0 }
          }
        }
      }
    }
  }

  fileprivate func call(_ client: Client, _ draw: inout Draw) async throws {
    guard !isRead else {
      let value = try await client.read(KeyValueStore.values[key(&draw)])
      return try require(value?.count == 128, "a value is missing")
    }
    let puts = (0..<bundle).map { _ in
      KeyValueStore.Command.put(key: key(&draw), value: Self.value(&draw))
    }
    if bundle == 1 {
      try await client.submit(puts[0])
    } else {
      try await client.submit(atomically: puts)
    }
  }
}

/// Blocks this thread until asynchronous work has ended.
func wait<Value: Sendable>(for body: @escaping @Sendable () async throws -> Value) throws -> Value {
  let outcome = ConditionLock<Result<Value, any Error>?>(nil)
  Task {
    let result = await Task(operation: body).result
    outcome.enter { $0 = result }
  }
  return try outcome.wait { $0 }.get()
}
