import Harness
import Witan
import WitanLedger
import WitanNode

/// Benchmarks of the ledger.
enum LedgerBenchmarks {
  static let all: [Benchmark] = [
    Benchmark(
      "ledger.block", "executing a block of 1,000 transfers between 10,000 accounts", block)
  ]

  private static func key(_ index: Int) -> Digest {
    withUnsafeBytes(of: UInt64(index).littleEndian) { SHA256.hash($0) }
  }

  /// Accounts with a token each.
  private static func accounts(_ range: Range<Int>) -> [(key: PublicKey, amount: Amount)] {
    range.compactMap { index in PublicKey(bytes: key(index).bytes).map { ($0, .tokens(1)) } }
  }

  private static let block: @Sendable () throws -> Double = {
    let signers = (0..<1_000).map { SimulatedAuthority(seed: 1).signer(UInt64($0)) }
    var ledgerGenesis = LedgerGenesis()
    ledgerGenesis.balances =
      signers.map { ($0.publicKey, .tokens(1_000)) } + accounts(1_000..<10_000)
    let ledger = try Ledger(ledgerGenesis)
    let requests = signers.enumerated().map { index, signer in
      let transfer = LedgerOperation.transfer(
        to: signers[(index + 1) % 1_000].publicKey, amount: 5, nonce: 0)
      return Request(
        number: 1, expiry: 10, operations: [transfer.encoded], signer: signer, chain: .zero)
    }
    let header = Block(
      height: 1, previous: .zero, proposer: 0, timestamp: 1, epoch: 0, requests: requests
    ).header
    return try (0..<21).map { _ in
      var next = ledger
      var receipts: [LedgerReceipt] = []
      let seconds = try Stopwatch.thread.seconds {
        receipts = try next.execute(requests, in: header)
      }
      try require(receipts.allSatisfy { $0 == .done }, "a transfer was refused")
      return seconds
    }.median
  }
}
