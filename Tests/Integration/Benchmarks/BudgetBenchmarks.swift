import Foundation
import Harness
import Witan
import WitanNode

/// The time that a unit of budget buys, on the page file and cache of a real node with a million rows.
enum BudgetBenchmarks {
  private enum Use: String, Codable, CaseIterable {
    case read = "read a random row"
    case range = "the first row of a random range"
    case emptyRange = "a random range without rows"
    case head = "look at the head of a queue after 120,000 deletions"
    case take = "take its first row"
    case refill = "write among those deletions, and take the first row"
    case large = "read a row of 60 KB"
    case numbers = "read a row of 1,000 numbers"
    case records = "read a row of 250 records"
    case writeRecords = "write that row"
    case names = "read a row with a dictionary of 250 names"
    case writeNames = "write that row, whose names must be sorted"
    case cases = "read a row of 250 cases of an enumeration"
  }

  private struct Record: Codable { var a = 0 }

  private enum Case: Codable { case one, other }

  private struct Spender: ReplicatedApplication {
    enum Command: Codable { case fill(from: UInt64), spend(Use, seed: UInt64) }

    static let rows = Table<UInt64, [UInt8]>("rows")
    static let large = Row<[UInt8]>("large")
    static let numbers = Row<[Int]>("numbers")
    static let records = Row<[Record]>("records")
    static let names = Row<[String: Int]>("names")
    static let allNames = Dictionary(uniqueKeysWithValues: (0..<250).map { ("\($0)", 0) })
    static let cases = Row<[Case]>("cases")
    static let settings = Settings(name: "spender")

    static func key(_ number: UInt64) -> UInt64 { number % 1_000_000 &* 0x9E37_79B9_7F4A_7C15 }

    func start(in tx: inout Transaction) throws {
      try tx.set(Self.large, to: Array(repeating: 0, count: 60_000))
      try tx.set(Self.numbers, to: Array(repeating: 0, count: 1_000))
      try tx.set(Self.records, to: Array(repeating: Record(), count: 250))
      try tx.set(Self.names, to: Self.allNames)
      try tx.set(Self.cases, to: Array(repeating: .other, count: 250))
    }

    func apply(_ command: Command, in tx: inout Transaction) throws -> Done {
      switch command {
      case .fill(let first):
        for number in first..<first + 10_000 {
          try tx.set(Self.rows[Self.key(number)], to: Array(repeating: 1, count: 120))
        }
      case .spend(let use, let seed):
        for number in seed... { try spend(use, Self.key(number * 7_919), in: &tx) }
      }
      return Done()
    }

    private func spend(_ use: Use, _ key: UInt64, in tx: inout Transaction) throws {
      switch use {
      case .read: _ = try tx[Self.rows[key]]
      case .range: _ = try tx[Self.rows[from: key], limit: 1]
      case .emptyRange: _ = try tx[Self.rows[from: key &+ 1, below: key &+ 2], limit: .max]
      case .head: _ = try tx[Self.rows[below: .max / 10], limit: 1]
      case .take, .refill:
        if use == .refill { try tx.set(Self.rows[key / 10], to: []) }
        for (key, _) in try tx[Self.rows.all, limit: 1] { try tx.delete(Self.rows[key]) }
      case .large: _ = try tx[Self.large]
      case .numbers: _ = try tx[Self.numbers]
      case .records: _ = try tx[Self.records]
      case .names: _ = try tx[Self.names]
      case .writeNames: try tx.set(Self.names, to: Self.allNames)
      case .cases: _ = try tx[Self.cases]
      case .writeRecords: try tx.set(Self.records, to: Array(repeating: Record(), count: 250))
      }
    }
  }

  static let all = [
    Benchmark("budget.unit", "the slowest use of a unit of budget") {
      var signals = Signals()
      return try signals.run {
        try await withLocalNetwork(Spender(), nodes: 1) { network in
          let client = try network.client()
          for first in stride(from: UInt64(0), to: 1_000_000, by: 10_000) {
            try await client.submit(.fill(from: first))
          }
          // Waits until all rows are in pages.
          _ = try await client.merkleProof(of: Row<Done>("none", .public))
          return try await network.nodes[0].read(slowestUse)
        }
      }
    }
  ]

  private static func slowestUse(in state: Snapshot) throws -> Double {
    var times: [Use: [Double]] = [:]
    for _ in 0..<5 {
      for use in Use.allCases { times[use, default: []].append(try time(of: use, in: state.map)) }
    }
    for use in Use.allCases {
      let time = Benchmark.Unit.seconds.text(times[use]?.median ?? 0)
      FileHandle.standardError.write(Data("  \(use.rawValue): \(time)\n".utf8))
    }
    return times.values.map(\.median).max() ?? 0
  }

  /// The seconds for each unit of a request that spends its whole budget.
  private static func time(of use: Use, in state: StateMap) throws -> Double {
    var deployment = Deployment(Spender(), state: state)
    if [.head, .take, .refill].contains(use) {
      try Spender().transact(on: &deployment.state) { tx in
        for (key, _) in try tx[Spender.rows.all, limit: 120_000] {
          try tx.delete(Spender.rows[key])
        }
      }
    }
    let command = Spender.Command.spend(use, seed: .random(in: 0...1_000_000))
    let request = Request(
      client: PublicKey(), number: 1, expiry: 1, operations: [try CBOR.encode(command)],
      signature: Signature())
    let header = BlockHeader(
      height: 1, previous: .zero, proposer: 0, timestamp: 0, epoch: 0, payload: .zero)
    let seconds = Stopwatch.thread.seconds {
      deployment.execute(BlockInput(header, requests: [request]))
    }
    try require(
      deployment.output.replies == [CallResult.aborted(.overBudget).encoded],
      "the budget wasn't spent")
    return seconds / Double(deployment.output.costs[0])
  }
}
