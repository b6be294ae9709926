import Witan

/// A plain specification of client sessions. A request runs if it hasn't expired and its number is
/// above the last one of its client's session. A session expires when its last run is more than a
/// horizon past. New sessions need room.
struct SessionModel: Sendable {
  private struct Session {
    var number: UInt64
    var sequence: SequenceNumber
  }

  private let limit: Int
  private let horizon: UInt64
  private var sessions: [PublicKey: Session] = [:]

  init(_ parameters: Parameters) {
    limit = Int(parameters.sessionLimit)
    horizon = parameters.sessionHorizon
  }

  /// The requests of a block that run, which updates their sessions.
  mutating func run(_ requests: [Request], at sequence: SequenceNumber) -> [Request] {
    requests.filter { request in
      guard mayRun(request, at: sequence) else { return false }
      sessions[request.client] = Session(number: request.number, sequence: sequence)
      return true
    }
  }

  private mutating func mayRun(_ request: Request, at sequence: SequenceNumber) -> Bool {
    guard request.expiry >= sequence, request.expiry.distance(after: sequence) <= horizon else {
      return false
    }
    if let session = sessions[request.client],
      sequence.distance(after: session.sequence) <= horizon
    {
      return request.number > session.number
    }
    if sessions.count >= limit {
      let horizon = horizon
      sessions = sessions.filter { sequence.distance(after: $0.value.sequence) <= horizon }
    }
    return sessions.count < limit
  }
}
