import Synchronization
import WitanClient

/// The load. Some accounts only receive payments of 1, which makes each a counter: a read is linearisable
/// if it has everything that had ended or was read when it began, and nothing that began after its end.
final class Customers: Sendable {
  private struct Counter {
    var (begun, ended, read): (UInt64, UInt64, UInt64) = (0, 0, 0)
    var lastBlock: SequenceNumber = 0
  }

  private let accounts = (0..<4).map { key("payee \($0)").publicKey }
  private let counters = Mutex(Array(repeating: Counter(), count: 4))
  /// The payments to the first account, as its event feed has reported them.
  private let feed = Mutex((cursor: EventCursor.start, sum: UInt64(0)))
  let reads = Atomic(0)

  var payments: UInt64 { counters.withLock { $0.reduce(0) { $0 + $1.ended } } }

  /// Runs until it is cancelled.
  func run(_ admin: ApplicationClient<Bank>) async {
    await withDiscardingTaskGroup { group in
      func repeating(
        as name: String?, _ body: @escaping @Sendable (ApplicationClient<Bank>) async throws -> Void
      ) {
        group.addTask {
          do {
            let client =
              try name.map { try ApplicationClient(key: key($0), sharing: admin) } ?? admin
            while true {
              try await body(client)
              try await Task.sleep(for: .milliseconds(20))
            }
          } catch {
            if !Task.isCancelled {
              fail("a call of \(name ?? "the administrator") failed: \(error)")
            }
          }
        }
      }
      for index in 0..<4 {
        repeating(as: "payer \(index)", pay)
        repeating(as: nil) { try await self.read(kind: index, with: $0) }
      }
      repeating(as: "payee 0") { [self] client in
        for try await emitted in client.events(after: feed.withLock(\.cursor)) {
          feed.withLock { $0 = (emitted.cursor, $0.sum + (emitted.event?.amount ?? 0)) }
        }
      }
    }
  }

  private func pay(with client: ApplicationClient<Bank>) async throws {
    let index = Int.random(in: accounts.indices)
    counters.withLock { $0[index].begun += 1 }
    let block = try await client.submit(atomically: [
      .transfer(to: accounts[index], amount: 1),
      .escrow(to: accounts[index], amount: 5, for: .seconds(3)),
    ]).block
    counters.withLock {
      ($0[index].ended, $0[index].lastBlock) = (
        $0[index].ended + 1, max($0[index].lastBlock, block)
      )
    }
  }

  /// Reads a row or a range, the latest or from a certified state.
  private func read(kind: Int, with client: ApplicationClient<Bank>) async throws {
    let index = Int.random(in: accounts.indices)
    let before = counters.withLock { $0[index] }
    let since = kind < 2 ? nil : before.lastBlock
    let found =
      kind.isMultiple(of: 2)
      ? try await client.read(Bank.balances[accounts[index]], certifiedAfter: since)
      : try await client.read(Bank.balances[from: accounts[index]], limit: 2, certifiedAfter: since)
        .rows.first { $0.key == accounts[index] }?.value
    counters.withLock { counters in
      let allowed = max(before.ended, since == nil ? before.read : 0)...counters[index].begun
      guard allowed.contains(found ?? 0) else {
        fail("a read of kind \(kind) gave \(found ?? 0), not \(allowed)")
      }
      counters[index].read = max(counters[index].read, found ?? 0)
    }
    if let since, try await client.read(Bank.supply, certifiedAfter: since) == nil, since > 0 {
      fail("the supply is missing")
    }
    reads.add(1, ordering: .relaxed)
  }

  /// Checks a bank at rest, and returns the number of its accounts.
  func audit(with admin: ApplicationClient<Bank>, minted: UInt64) async throws -> Int {
    while try await !admin.read(Bank.escrows.all).rows.isEmpty {
      try await Task.sleep(for: .seconds(1))
    }
    var (rest, sum, count) = (Optional(Bank.balances.all), UInt64(0), 0)
    while let rows = rest {
      let batch = try await admin.read(rows)
      (rest, sum, count) = (
        batch.rest, batch.rows.reduce(sum) { $0 + $1.value }, count + batch.rows.count
      )
    }
    guard sum == minted, try await admin.read(Bank.supply, certifiedAfter: 0) == minted else {
      fail("\(minted) were minted, and \(sum) are left")
    }
    let (cursor, seen) = feed.withLock(\.self)
    let payee = try ApplicationClient(key: key("payee 0"), sharing: admin)
    let last = try await payee.eventBatch(after: cursor).events.count
    guard try await payee.read(Bank.balances[accounts[0]]) == seen + UInt64(last) else {
      fail("the feed lost or repeated events")
    }
    return count
  }
}
