/// The attempts that a read makes, until one has a result.
///
/// ```
/// read             first attempt       if it fails     if that fails too, after a pause
/// ---------------  ------------------  --------------  ---------------------------------
/// the latest row   shared fast read    in a request    from the beginning
/// ... if refused   shared fast read    in a request    certified after the request, then fast
/// anything latest  three fast reads    a barrier       certified after the barrier, then fast
/// proved, events   certified read                      from the beginning
/// governance       fast read                           from the beginning
/// ```
///
/// If the caller trusts its own node, "anything latest" begins with a read from there.
///
/// A fast read needs equal answers of a quorum, and fails while the replicas are at different
/// blocks. One correct replica that is kept behind can prevent it, but can't prevent a request.
/// Replicas read only single small rows in requests. Other reads send a request as a *barrier*: its
/// block follows every call that had ended before the read began, so any certified state from that
/// block on is recent enough.
struct ReadStrategy: Sendable {
  enum Attempt: Equatable, Sendable {
    case sharedFast, inRequest, fast, barrier
    case ownNode(OwnNode)
    case certified(since: SequenceNumber)
    case pause
  }

  /// The operation that a barrier request carries. It reads an arbitrary row, because only the
  /// request's block matters, and not its result.
  static let barrier = Row<Done>("none", .public).operation

  private let call: ClientCall
  /// The earliest block whose certified state is recent enough to answer this read, if known.
  private var least: SequenceNumber?
  /// Whether the caller wants a certified state, and not the latest one.
  private let isProved: Bool
  /// The node to ask first. Nil once it has been asked.
  private var ownNode: OwnNode?
  private(set) var attempt = Attempt.pause
  /// How often a failed fast read is still repeated before the read sends a barrier request.
  /// Repeating is worthwhile: under load, replicas differ only for a moment after each block, while
  /// a read after a barrier must wait for the next checkpoint.
  private var repetitionsLeft = 2

  init(_ call: ClientCall) {
    self.call = call
    least = call.certifiedAfter
    isProved = least != nil
    if case .read(_, certifiedAfter: nil) = call.kind { ownNode = call.ownNode }
  }

  /// Moves on after a pause or a failed attempt.
  mutating func advance() {
    switch attempt {
    case .pause where ownNode != nil: attempt = ownNode.take().map(Attempt.ownNode) ?? .fast
    case .ownNode: attempt = .fast
    case .pause:
      attempt =
        if case .row = call.kind { .sharedFast } else {
          least.map { .certified(since: $0) } ?? .fast
        }
    case .sharedFast: attempt = least.map { .certified(since: $0) } ?? .inRequest
    case .certified where call.reading == nil: attempt = .pause
    // The network's initial state has no certificate. If a proved read accepts that state (block
    // 0), it therefore falls back to a fast read, on which a quorum must agree.
    case .certified: attempt = !isProved || least == 0 ? .fast : .pause
    case .fast where least != nil || call.reading == nil: attempt = .pause
    case .fast where repetitionsLeft > 0: repetitionsLeft -= 1
    case .fast: attempt = .barrier
    case .inRequest, .barrier: attempt = .pause
    }
  }

  /// Whether the result of the present attempt ends the read. Otherwise the read pauses.
  mutating func acceptAsFinal(_ outcome: CallOutcome) -> Bool {
    switch exchange(&attempt, with: .pause) {
    case .inRequest where Self.needsCertifiedRead(after: outcome), .barrier:
      least = outcome.block
      return false
    case .fast where isProved && outcome.block > 0: return false
    default: break
    }
    guard case .events(let cursor) = call.kind,
      let end: BatchEnd = try? outcome.value(or: Never.self)
    else { return true }
    return end.cursor > cursor
  }

  /// Whether a read inside a request failed to return its row: because the row was too large for a
  /// request, the epoch has changed, or the application refused the whole request, for example
  /// because the key can't pay a fee. The request's block can still serve as a barrier: any
  /// certified state from that block on is recent enough.
  private static func needsCertifiedRead(after outcome: CallOutcome) -> Bool {
    switch outcome.results.first {
    case .aborted(.tooLarge), .aborted(.malformed), .failure: true
    default: false
    }
  }

  /// The part of an ``EventBatch`` that doesn't depend on the application.
  private struct BatchEnd: Decodable { let cursor: EventCursor }
}
