import Witan
import WitanLedger

/// A validator's transactions that wait for a block, and the blocks of recent ones.
///
/// Senders are served round-robin: transactions are ordered by their distance from the sender's next nonce, and
/// then by age. The last ones are evicted, so those that can never run don't displace one that can.
public struct TransactionQueue: Sendable {
  private struct Entry {
    let transaction: RollupTransaction
    let arrival: Int
    let expiry: BlockNumber
    /// The sender's balance after it and its waiting predecessors.
    let rest: Amount
  }

  private var waiting: [Pair<PublicKey, UInt64>: Entry] = [:]
  private var arrivals = 0
  private var included: (older: [Digest: BlockNumber], newer: [Digest: BlockNumber]) = ([:], [:])

  static let limit = 8_192

  public var count: Int { waiting.count }

  /// The pending block with a transaction, if that is among the latest 65,536.
  public func block(of digest: Digest) -> BlockNumber? {
    included.newer[digest] ?? included.older[digest]
  }

  /// The first nonce that neither a block nor a waiting transaction has used.
  public func nextNonce(of key: PublicKey, in state: WorldState) -> UInt64 {
    (state[key].nonce...).first { waiting[Pair(key, $0)] == nil } ?? 0
  }

  /// Returns false if the transaction is known. Gossip may arrive out of order, but a user's
  /// transactions must all be able to run.
  mutating func add(
    _ transaction: RollupTransaction, in state: WorldState, allowingGap: Bool = true
  ) throws(LedgerError) -> Bool {
    let key = Pair(transaction.sender, transaction.nonce)
    guard waiting[key]?.transaction != transaction, block(of: transaction.digest) == nil else {
      return false
    }
    let account = state[key.first]
    let previous = waiting[Pair(key.first, key.second &- 1)]
    guard waiting[key] == nil, key.second >= account.nonce,
      allowingGap || previous != nil || key.second == account.nonce
    else { throw .wrongNonce }
    guard key.second - account.nonce < Self.limit / 8 else { throw .crowded }
    let rest = try (previous?.rest ?? account.balance).minus(transaction.amount).minus(
      state.rules.transactionFee)
    guard transaction.isSigned(for: state.chain, state.scheme) else { throw .badSignature }
    arrivals += 1
    waiting[key] = Entry(
      transaction: transaction, arrival: arrivals, expiry: state.number.advanced(by: 64), rest: rest
    )
    if waiting.count > Self.limit {
      for last in ordered(in: state).suffix(Self.limit / 4) {
        waiting[Pair(last.sender, last.nonce)] = nil
      }
    }
    return true
  }

  func ordered(in state: WorldState) -> [RollupTransaction] {
    waiting.map {
      (rank: ($0.second &- state[$0.first].nonce, $1.arrival), transaction: $1.transaction)
    }
    .sorted { $0.rank < $1.rank }.map(\.transaction)
  }

  /// Removes what a pending block has executed, or made impossible, and what has waited too long.
  mutating func follow(_ state: WorldState) {
    if included.newer.count >= 1 << 16 { included = (included.newer, [:]) }
    for transaction in state.transactions { included.newer[transaction.digest] = state.number }
    waiting = waiting.filter {
      $1.expiry > state.number && $0.second >= state[$0.first].nonce
        && (try? state.balance(after: $1.transaction)) != nil
    }
  }
}
