import Witan
import WitanProofs

/// The verdicts and reports that a validator submits by itself, as a value without I/O.
///
/// Each operation is tried on a copy of the ledger, and sent again until the ledger has no use for it.
/// The agent therefore needs no replies, and doesn't repeat what another validator has reported.
public struct LedgerAgent: Sendable {
  private var waiting:
    [(operation: LedgerOperation, due: Timestamp, retry: Duration, expiry: Timestamp)] =
      []
  /// A report whose block is being judged. A later request would replace it.
  private var awaited: (vote: FalseVote, until: Timestamp)?

  /// After many verdicts it gathers the next ones for longer, because each request may cost a block.
  private var restsUntil: Timestamp = 0
  private let batchDelay: Duration

  private static let limit = 16_384

  /// `batchDelay` is the longest time for which it gathers verdicts under load.
  public init(batchDelay: Duration = .seconds(4)) { self.batchDelay = batchDelay }

  /// Adds an operation that is due at a time of day, and given up an hour later.
  public mutating func add(_ operation: LedgerOperation, at time: Timestamp) {
    if waiting.count == Self.limit { waiting.removeFirst(Self.limit / 16) }
    waiting.append((operation, time, .seconds(2), time + .hours(1)))
  }

  /// The operations of the validator's next request; none if nothing is due. A report travels alone, since
  /// another one may come first, and a refusal rolls back the whole request.
  public mutating func nextRequest(by client: PublicKey, to ledger: Ledger, at now: Timestamp)
    -> [LedgerOperation]
  {
    if let awaited, now < awaited.until, !ledger.hasPunished(awaited.vote) { return [] }
    guard now >= restsUntil else { return [] }
    let limit = ledger.network?.genesis.parameters.requestByteLimit ?? .max
    var trial = ledger
    var operations = [LedgerOperation]()
    var room = Int(min(limit, 1 << 16)) / 4 * 3
    for index in waiting.indices where waiting[index].due <= now && room > 0 {
      var operation = waiting[index].operation
      guard operation.isVerdict || operations.isEmpty else { break }
      waiting[index].due = now + waiting[index].retry
      let size = Request.footprint(of: [operation.encoded])
      var refusal = size > limit ? .malformed : trial.attempt(operation, by: client, at: now)
      if refusal == .noDeposit, let vote = operation.denounced,
        !ledger.hasPunished(vote)
      {
        operation = ledger.deposit(for: operation, by: client)
        refusal = trial.attempt(operation, by: client, at: now)
      }
      switch refusal {
      case nil:
        operations.append(operation)
        room = operation.isVerdict ? room - (size - Request.footprint(of: [])) : 0
        awaited = operation.denounced.map {
          ($0, now + min(.seconds(30), waiting[index].retry / 2))
        }
        waiting[index].retry = waiting[index].retry * 2
      case .early, .unknownClaim: waiting[index].due = now
      case .insufficient, .unreadable: break
      default: waiting[index].expiry = 0
      }
    }
    if room > 0, operations.count > 4 {
      restsUntil = now + min(batchDelay, .milliseconds(200) * UInt64(operations.count))
    }
    waiting.removeAll { $0.expiry <= now }
    return operations
  }
}

extension LedgerOperation {
  fileprivate var isVerdict: Bool { if case .settle = self { true } else { false } }
}

extension Ledger {
  fileprivate func hasPunished(_ vote: FalseVote) -> Bool {
    (try? record(.offence(Offence(vote).digest))) != nil
  }

  fileprivate mutating func attempt(
    _ operation: LedgerOperation, by client: PublicKey, at now: Timestamp
  ) -> LedgerRefusal? {
    do {
      try application.transact(on: &state, by: client, at: now) { [application] in
        _ = try application.apply(operation, in: &$0)
      }
      return nil
    } catch { return LedgerRefusal(error) }
  }
}
