/// The highest six bits of a request's number name its *session*, and the others are its *serial*. A
/// key can have one request in flight in each session, and all its sessions share one rising serial.
///
/// Once a request has run, it *supersedes* those of its session that have no higher serial: they can
/// no longer run. A request in session 0 supersedes them in all sessions. A client that knows nothing
/// of sessions thus settles every earlier request of its key.
extension Request {
  package static let sessionCount = 64
  package static let largestSerial: UInt64 = 1 << 58 - 1

  /// The sessions for requests that may wait for the solver. Replicas treat them like the others, but
  /// a node that forwards calls gives them a window of their own.
  static let solverSessions = 48..<sessionCount

  package static func number(serial: UInt64, in session: Int) -> UInt64 {
    UInt64(session) << 58 | serial
  }

  package static func session(of number: UInt64) -> Int { Int(number >> 58) }
  package static func serial(of number: UInt64) -> UInt64 { number & largestSerial }

  package var session: Int { Self.session(of: number) }
  package var serial: UInt64 { Self.serial(of: number) }
}

extension ReplyBody {
  package var session: Int { Request.session(of: number) }
  package var serial: UInt64 { Request.serial(of: number) }
}

extension Call {
  /// The session of a request. Probes and queries count as session 0.
  package var session: Int { if case .request(let request) = self { request.session } else { 0 } }
}
