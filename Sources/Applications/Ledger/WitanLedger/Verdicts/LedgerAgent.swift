import Witan
import WitanProofs

/// The verdicts, reports and answers to roll calls that a validator submits by itself, as a value
/// without I/O.
///
/// Each operation is tried on a copy of the ledger, and sent again until the ledger has no use for
/// it. The agent therefore needs no replies, and doesn't repeat what another validator has
/// reported.
public struct LedgerAgent: Sendable {
  private var waiting:
    [(operation: LedgerOperation, due: Timestamp, retry: Duration, expiry: Timestamp)] =
      []
  /// The open roll call, and the time at which the agent answers it.
  private var rollCall: (number: UInt64, due: Timestamp)?

  /// After many verdicts it gathers the next ones for longer, because each request may cost a
  /// block.
  private var pausesUntil: Timestamp = 0
  private let batchDelay: Duration

  private static let limit = 16_384
  private static let reportsPerOffence = 16

  /// `batchDelay` is the longest time for which it gathers verdicts under load.
  public init(batchDelay: Duration = .seconds(4)) { self.batchDelay = batchDelay }

  /// Adds an operation that is due at a time of day, and given up an hour later.
  public mutating func add(_ operation: LedgerOperation, at time: Timestamp) {
    if waiting.count == Self.limit { waiting.removeFirst(Self.limit / 16) }
    waiting.append((operation, time, .seconds(2), time + .hours(1)))
  }

  /// Adds the report of a false vote.
  ///
  /// A culprit can cause any number of these, and one is enough for each offence. But it could put a
  /// decoy first, whose report fails. So a few reports with different claims wait, one after the other.
  public mutating func report(
    _ vote: FalseVote, to ledger: Ledger, at now: Timestamp, after delay: Duration = .zero
  ) {
    let operation = LedgerOperation.denounce(vote)
    let offence = Offence(vote, under: ledger.economy)
    let limit = ledger.network?.genesis.parameters.requestByteLimit ?? .max
    let earlier = waiting.compactMap(\.operation.falseVote).filter {
      Offence($0, under: ledger.economy) == offence
    }
    guard !vote.isEarly(at: now), !vote.isLate(at: now, under: ledger.economy),
      earlier.count < Self.reportsPerOffence,
      !earlier.contains(where: { $0.counterexample?.claim == vote.counterexample?.claim }),
      Request.footprint(of: [operation.encoded]) <= limit
    else { return }
    add(operation, at: now + delay + .seconds(5 * earlier.count))
  }

  /// The operations of the validator's next request; none if nothing is due. A report travels
  /// alone, since another one may come first, and a refusal rolls back the whole request.
  public mutating func nextRequest(
    by client: PublicKey, to ledger: Ledger, at now: Timestamp
  ) -> [LedgerOperation] {
    answerRollCall(of: ledger, at: now)
    guard now >= pausesUntil else { return [] }
    let limit = ledger.network?.genesis.parameters.requestByteLimit ?? .max
    var trial = ledger
    var operations = [LedgerOperation]()
    var room = Int(min(limit, 1 << 16)) / 4 * 3
    for index in waiting.indices where waiting[index].due <= now && room > 0 {
      let operation = waiting[index].operation
      guard operation.isVerdict || operations.isEmpty else { break }
      waiting[index].due = now + waiting[index].retry
      let size = Request.footprint(of: [operation.encoded])
      switch size > limit ? .malformed : trial.attempt(operation, by: client, at: now) {
      case nil:
        operations.append(operation)
        room = operation.isVerdict ? room - (size - Request.footprint(of: [])) : 0
        waiting[index].retry = waiting[index].retry * 2
      case .early: waiting[index].due = now
      case .insufficient, .unreadable: break
      default: waiting[index].expiry = 0
      }
    }
    if room > 0, operations.count > 4 {
      pausesUntil = now + min(batchDelay, .milliseconds(200) * UInt64(operations.count))
    }
    waiting.removeAll { $0.expiry <= now }
    return operations
  }

  private mutating func answerRollCall(of ledger: Ledger, at now: Timestamp) {
    guard let number = try? ledger.record(.seating).seating.rollCall else { return }
    if rollCall?.number != number {
      rollCall = (number, now + ledger.economy.term)
      // A quorum may have closed the last one before this member's answer.
      if number > 0 { add(.attend(number - 1), at: now) }
    } else if let due = rollCall?.due, due <= now {
      rollCall?.due = now + ledger.economy.term
      add(.attend(number), at: now)
    }
  }
}

extension LedgerOperation {
  fileprivate var isVerdict: Bool { if case .settle = self { true } else { false } }
}

extension Ledger {
  fileprivate mutating func attempt(
    _ operation: LedgerOperation, by client: PublicKey, at now: Timestamp
  ) -> LedgerError? {
    do {
      try application.transact(on: &state, by: client, at: now) { [application] in
        _ = try application.apply(operation, in: &$0)
      }
      return nil
    } catch { return LedgerError(error) }
  }
}
