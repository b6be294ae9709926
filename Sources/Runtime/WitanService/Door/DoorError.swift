import Witan
import WitanText

extension RPCError {
  var declaration: JSON { ["code": .count(code), "message": .string(message)] }
}

/// The codes of the door's own errors. Only after `unknown` and `replyLost` may a command have had
/// an effect. The codes of the JSON-RPC specification all mean that nothing was executed.
enum DoorError: Int {
  case busy = -32_005
  case refused = -32_010
  case notExecuted = -32_011
  case unknown = -32_012
  case replyLost = -32_013
  case eventsLost = -32_014

  private var message: String {
    switch self {
    case .busy: "Too many calls"
    case .refused: "Refused by the application"
    case .notExecuted: "Not executed"
    case .unknown: "Outcome unknown"
    case .replyLost: "Executed without a reply"
    case .eventsLost: "Events lost"
    }
  }

  func failure(_ detail: String) -> RPCError {
    RPCError(code: rawValue, message: message, detail: detail)
  }

  /// The failure of a call for which the client has thrown `error`.
  static func failure(for error: any Error, isRead: Bool) -> RPCError {
    switch error {
    case let failure as RPCError: failure
    case AbortError.eventsLost: eventsLost.failure("\(error)")
    case is AbortError: notExecuted.failure("\(error)")
    case ClientError.forbidden where isRead: notExecuted.failure("\(error)")
    case ClientError.notSent(.queueFull): busy.failure("\(error)")
    case is WitanError where isRead: notExecuted.failure("\(error)")
    case _ where isRead: .unavailable("\(error)")
    default:
      switch (error as? ClientError)?.effect {
      case .ran: replyLost.failure("\(error)")
      case .willNeverRun: notExecuted.failure("\(error)")
      case .mayStillRun, nil: unknown.failure("\(error)")
      }
    }
  }
}
