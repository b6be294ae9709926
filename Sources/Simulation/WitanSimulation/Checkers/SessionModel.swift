import Witan

/// A plain specification of client sessions. A request runs if it hasn't expired, its number is
/// above the last one of its client's session, and it can't have run in an evicted session. Beyond
/// the limit, the sessions that were idle longest are evicted, except those of the last two
/// windows. A session counts once more for each 4 KiB of the replies that it keeps. A chained
/// request needs the very next number, and all calls of an earlier block's request must have ended.
struct SessionModel: Sendable {
  private struct Session {
    var number: UInt64
    var sequence: SequenceNumber
    var lastExpiry: SequenceNumber
    let floor: SequenceNumber
    /// The sizes of the kept replies, by the numbers of their requests.
    var replies: [UInt64: Int]
    var isCompleted = true

    var weight: Int { 1 + replies.values.reduce(0, +) / 4_096 }
  }

  var parameters: Parameters
  private var sessions: [PublicKey: Session] = [:]
  private(set) var floor: SequenceNumber = 0

  init(_ parameters: Parameters) { self.parameters = parameters }

  /// The requests of a block that run, which updates their sessions.
  mutating func run(_ requests: [Request], at sequence: SequenceNumber) -> [Request] {
    var weight = sessions.values.reduce(0) { $0 + $1.weight }
    while weight > parameters.sessionLimit,
      let oldest = sessions.min(by: { ($0.value.sequence, $0.key) < ($1.value.sequence, $1.key) }),
      sequence.distance(after: oldest.value.sequence) > 2 * parameters.window
    {
      floor = max(floor, oldest.value.lastExpiry.next)
      sessions[oldest.key] = nil
      weight -= oldest.value.weight
    }
    return requests.filter { request in
      let last = sessions[request.client]
      let expiry = request.expiry
      guard expiry >= max(sequence, last?.floor ?? floor),
        expiry.distance(after: sequence) <= parameters.sessionHorizon,
        last.map({ request.number > $0.number }) ?? true,
        !request.isChained || last?.isCompleted == true && last?.number == request.number &- 1
      else { return false }
      var replies = request.isChained ? last?.replies ?? [:] : [:]
      replies[request.number &- UInt64(Bounds.chainedRequests)] = nil
      replies[request.number] = 0
      sessions[request.client] = Session(
        number: request.number, sequence: sequence, lastExpiry: max(expiry, last?.lastExpiry ?? 0),
        floor: last?.floor ?? floor, replies: replies)
      return true
    }
  }

  /// Takes the reply to a request of the latest block.
  mutating func record(_ reply: [UInt8], to request: Request) {
    sessions[request.client]?.replies[request.number]? = reply.count
    guard sessions[request.client]?.number == request.number else { return }
    let results = (try? CallResult.all(in: reply)) ?? []
    sessions[request.client]?.isCompleted =
      request.hasSeparateCalls && results.count >= max(1, request.operations.count - 1)
      && results.last != .aborted(.deferred)
  }
}
