import Witan

/// A simple, independent model of client sessions, with which replicas execute each request once.
///
/// A request runs if it hasn't expired, its serial is above the last ones in its session and in
/// its key's session 0, and it can't have run in a session that was evicted. For the last condition, each eviction
/// raises the floor, the earliest expiry with which a request can run without a session.
///
/// Above the session limit, the sessions that were idle longest are evicted. A session counts once
/// more towards that limit for each 4 KiB of its last reply. Sessions used within the last two
/// windows are kept, as are those of keys that have been administrators or members. For the
/// directives (governance requests) of such a key, the floor stays as it was when the key became
/// exempt.
struct SessionModel: Sendable {
  private struct Session {
    var serial: UInt64
    var sequence: SequenceNumber
    var lastExpiry: SequenceNumber
    let floor: SequenceNumber
    var weight = 1
  }

  var parameters: Parameters
  private var sessions: [SessionName: Session] = [:]
  /// The last serial of each evicted session 0, for as long as its key has sessions 1 to 63.
  private var evictedSerials: [PublicKey: UInt64] = [:]
  /// The keys of the administrators and of the current and next members, before the next block.
  var inOffice: [PublicKey] = []
  private var officers: [PublicKey: SequenceNumber] = [:]
  private(set) var floor: SequenceNumber = 0

  init(_ parameters: Parameters) { self.parameters = parameters }

  /// Returns the requests of a block that run, and updates their sessions. The requests in
  /// `waiting` are postponed to a later block. They don't run, but they prevent the rest of this
  /// block from running requests that they would supersede.
  mutating func run(_ requests: [Request], at sequence: SequenceNumber, waiting: [Request] = [])
    -> [Request]
  {
    var weight = sessions.values.reduce(0) { $0 + $1.weight }
    if weight > parameters.sessionLimit, sequence.rawValue > 2 * parameters.window {
      for key in inOffice where officers[key] == nil { officers[key] = floor }
    }
    while weight > parameters.sessionLimit,
      let oldest = sessions.filter({ officers[$0.key.client] == nil }).min(by: {
        ($0.value.sequence, $0.key.client, $0.key.session) < (
          $1.value.sequence, $1.key.client, $1.key.session
        )
      }),
      sequence.distance(after: oldest.value.sequence) > 2 * parameters.window
    {
      floor = max(floor, oldest.value.lastExpiry.next)
      sessions[oldest.key] = nil
      weight -= oldest.value.weight
      let client = oldest.key.client
      if oldest.key.session == 0 {
        evictedSerials[client] = max(evictedSerials[client] ?? 0, oldest.value.serial)
      }
      // any order: only whether there is one
      if !sessions.keys.contains(where: { $0.client == client && $0.session > 0 }) {
        evictedSerials[client] = nil
      }
    }
    var reserved: [SessionName: UInt64] = [:]
    return requests.filter { request in
      let name = SessionName(request)
      let serial = SessionName.serial(of: request.number)
      let last = sessions[name]
      let used =
        name.superseding.flatMap { [sessions[$0]?.serial, reserved[$0]] }
        + [name.session > 0 ? evictedSerials[request.client, default: 0] : nil]
      let expiry = request.expiry
      let floors = [last?.floor, request.isDirective ? officers[request.client] : nil]
      guard expiry >= max(sequence, floors.compactMap(\.self).min() ?? floor),
        expiry.distance(after: sequence) <= parameters.sessionHorizon,
        used.allSatisfy({ $0.map { serial > $0 } ?? true })
      else { return false }
      guard !waiting.contains(where: { $0.digest == request.digest }) else {
        reserved[name] = serial
        return false
      }
      sessions[name] = Session(
        serial: serial, sequence: sequence, lastExpiry: max(expiry, last?.lastExpiry ?? 0),
        floor: last?.floor ?? floor)
      return true
    }
  }

  /// Records the reply to a request of the latest block. Its size determines how much the client's
  /// session counts towards the session limit.
  mutating func record(_ reply: [UInt8], to request: Request) {
    let name = SessionName(request)
    guard sessions[name]?.serial == SessionName.serial(of: request.number) else { return }
    // A reply that is too long isn't stored, so it adds no weight to the session.
    sessions[name]?.weight = reply.count > Bounds.replyBytes ? 1 : 1 + reply.count / 4_096
  }
}
