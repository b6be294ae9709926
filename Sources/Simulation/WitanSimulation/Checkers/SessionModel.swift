import Witan

/// A plain specification of client sessions. A request runs if it hasn't expired, its number is
/// above the last one of its client's session, and it can't have run in an evicted session. Beyond
/// the limit, the sessions that were idle longest are evicted, except those of the last two
/// windows and those of keys that have been in office. The floor for such a key's directives stays
/// as it was then. A session counts once more for each 4 KiB of its last reply.
struct SessionModel: Sendable {
  private struct Session {
    var number: UInt64
    var sequence: SequenceNumber
    var lastExpiry: SequenceNumber
    let floor: SequenceNumber
    var weight = 1
  }

  var parameters: Parameters
  private var sessions: [PublicKey: Session] = [:]
  /// The keys that are in office before the next block.
  var inOffice: [PublicKey] = []
  private var officers: [PublicKey: SequenceNumber] = [:]
  private(set) var floor: SequenceNumber = 0

  init(_ parameters: Parameters) { self.parameters = parameters }

  /// The requests of a block that run, which updates their sessions. Those that wait for a later
  /// block only keep their client's lower numbers out of this one.
  mutating func run(_ requests: [Request], at sequence: SequenceNumber, waiting: [Request] = [])
    -> [Request]
  {
    var weight = sessions.values.reduce(0) { $0 + $1.weight }
    if weight > parameters.sessionLimit, sequence.rawValue > 2 * parameters.window {
      for key in inOffice where officers[key] == nil { officers[key] = floor }
    }
    while weight > parameters.sessionLimit,
      let oldest = sessions.filter({ officers[$0.key] == nil }).min(by: {
        ($0.value.sequence, $0.key) < ($1.value.sequence, $1.key)
      }),
      sequence.distance(after: oldest.value.sequence) > 2 * parameters.window
    {
      floor = max(floor, oldest.value.lastExpiry.next)
      sessions[oldest.key] = nil
      weight -= oldest.value.weight
    }
    var reserved: [PublicKey: UInt64] = [:]
    return requests.filter { request in
      let last = sessions[request.client]
      let expiry = request.expiry
      let floors = [last?.floor, request.isDirective ? officers[request.client] : nil]
      guard expiry >= max(sequence, floors.compactMap(\.self).min() ?? floor),
        expiry.distance(after: sequence) <= parameters.sessionHorizon,
        [last?.number, reserved[request.client]].allSatisfy({
          $0.map { request.number > $0 } ?? true
        })
      else { return false }
      guard !waiting.contains(where: { $0.digest == request.digest }) else {
        reserved[request.client] = request.number
        return false
      }
      sessions[request.client] = Session(
        number: request.number, sequence: sequence, lastExpiry: max(expiry, last?.lastExpiry ?? 0),
        floor: last?.floor ?? floor)
      return true
    }
  }

  /// Takes the reply to a request of the latest block.
  mutating func record(_ reply: [UInt8], to request: Request) {
    guard sessions[request.client]?.number == request.number else { return }
    // A reply that is too long isn't stored.
    sessions[request.client]?.weight = reply.count > Bounds.replyBytes ? 1 : 1 + reply.count / 4_096
  }
}
