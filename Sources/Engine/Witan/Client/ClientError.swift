/// The reason why a client has no result. ``effect`` says whether it is safe to call again.
public enum ClientError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The client has sent nothing that could be executed.
  case notSent(Objection)
  /// A claim of the command is false or malformed. The reason contains the counterexample, if there
  /// is one.
  case refuted(reason: String)
  /// A quorum wouldn't order the request, because of their state, their solvers or a limit. The
  /// request may still run later: those causes can change, and anyone who has the signed request
  /// can send it again.
  case declined(reason: String)
  /// The network doesn't permit the key. A request may still run if the key is permitted later.
  case forbidden
  /// It is unknown whether the request was executed.
  case unknown
  /// Members refused the request until its time ran out, because the client's network address sends
  /// more than its share. As with ``unknown``, another member may have accepted the request.
  case busy
  /// Another client used the same key at the same time. As with ``unknown``, the request may have
  /// been executed, and may still be executed until it expires.
  case superseded
  /// The request was executed, but its result is too long for a reply.
  case resultTooLong(at: SequenceNumber)
  /// The command was executed, but this program can't decode its reply, which is given as ``CBOR``.
  /// The network probably runs a later revision.
  case unreadableReply([UInt8], at: SequenceNumber)
  /// The application refused the call with an error that this program can't decode. Nothing was
  /// changed.
  case unreadableRefusal([UInt8])
  /// No replica answered the read.
  case unanswered(Refusal?)

  public var description: String {
    switch self {
    case .forbidden: "the network doesn't permit this key; use another, or ask an administrator"
    case .refuted(let reason): reason
    case .notSent(let objection): "nothing was sent: \(objection)"
    case .declined(""): "the application refuses the request; see its documentation"
    case .declined(let reason): "the members declined the request, which may still run: \(reason)"
    case .unknown: "it is unknown whether the request was executed; read the state to find out"
    case .busy: "the network is overloaded, and the request may still run; send fewer calls"
    case .superseded: "another client uses the same key; give each client its own"
    case .resultTooLong(let sequence):
      "the request was executed in block \(sequence), but its result is too long for a reply"
    case .unreadableReply(_, let sequence):
      "the call was executed in block \(sequence), but this program can't decode the reply; upgrade it"
    case .unreadableRefusal:
      "the application refuses the call for a reason that this program can't decode; upgrade it"
    case .unanswered(let refusal):
      "no replica answered\(refusal.map { ": \($0)" } ?? ""); try again later"
    }
  }
}

extension ClientError {
  /// What is known about the command of a failed call.
  public enum Effect: Hashable, Sendable {
    /// The command has taken effect. Don't submit it again.
    case ran
    /// The command hasn't taken effect, and never will.
    case willNeverRun
    /// The command may have taken effect already. It may also still take effect, until a later
    /// command of the same client has a result.
    case mayStillRun
  }

  public var effect: Effect {
    switch self {
    case .resultTooLong, .unreadableReply: .ran
    case .notSent, .refuted, .unreadableRefusal, .unanswered: .willNeverRun
    case .declined, .forbidden, .unknown, .busy, .superseded: .mayStillRun
    }
  }

  /// The reason why a call wasn't sent.
  public enum Objection: Hashable, Sendable, CustomStringConvertible {
    /// The queue is full. Continue when something has finished.
    case queueFull
    /// There are no operations, or one of them is empty.
    case empty
    /// The bundle or query exceeds the network's limits.
    case tooLarge
    /// The call was cancelled, or timed out, before it was sent.
    case abandoned
    /// The client has used all request numbers.
    case exhausted
    /// The client last confirmed the network's members longer ago than the trusting period, and so
    /// no longer trusts them.
    case expired
    /// The nodes at the members' addresses have another genesis.
    case otherNetwork
    /// The nodes through which the client calls don't list its key or address.
    case notListed

    public var description: String {
      switch self {
      case .queueFull: "the queue is full; continue when something has finished"
      case .empty: "there are no operations, or one is empty; pass at least one that isn't"
      case .tooLarge: "it exceeds the network's limits; split it"
      case .abandoned: "it was cancelled, or its time ran out"
      case .expired:
        "the latest trusted state is older than the trusting period; start another client"
          + " from a recent checkpoint of a trusted source"
      case .otherNetwork:
        "the nodes belong to a network with another genesis, as after a recovery; get their present"
          + " genesis from an operator that you trust"
      case .notListed:
        "the node doesn't forward calls for this client; its operator can list the client's key or"
          + " address with --forward-for"
      case .exhausted: "all request numbers are used; continue with another key"
      }
    }
  }
}
