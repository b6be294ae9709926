extension ClientSession {
  /// An input of a session. Tags are chosen by the caller and identify what it submitted.
  package enum Input: Sendable {
    /// Have a bundle of operations executed, as a unit and at most once. It is refused while
    /// another bundle is in progress.
    case submit(tag: UInt64, operations: [[UInt8]], withReceipt: Bool = true)
    /// Read the state.
    case read(tag: UInt64, question: [UInt8], Read)
    /// Stop waiting for a bundle or read.
    case abandon(tag: UInt64)
    /// A reply to a request, unverified. The connection must be that of its signer.
    case reply(Reply, provedKey: PublicKey? = nil)
    /// An answer to a query, unverified. The connection must be that of its signer.
    case answer(Answer)
    case timer(Timer)
  }

  /// The consistency of a read.
  package enum Read: Sendable {
    /// Linearisable: equal answers of a quorum from the executed state, in one round trip. If they
    /// don't agree in time, the read ends unanswered.
    case fast(Agreement = .sameState)
    /// One replica's answer with a proof, from a certified state after `since` or later. It may not
    /// be the latest state, but is never older than one that the session has seen.
    case certified(since: SequenceNumber)
    /// Equal answers of a quorum, from one certified state after `since` or later. It is
    /// unanswered if their latest certified states differ.
    case attested(since: SequenceNumber)
  }

  /// The condition under which answers from executed state are equal.
  package enum Agreement: Hashable, Sendable {
    /// The same answer after the same sequence.
    case sameState
    /// The same answer. Linearisable only if answers contain a version that changes with every
    /// write: otherwise a value may return (A, B, A), and equal answers can come from different
    /// states.
    case sameAnswer
  }

  /// An instruction from a session to its caller, to be performed in order.
  package enum Effect: Sendable {
    case broadcast(Request)
    case askAll(Query)
    case ask(Query, ReplicaID)
    /// Start a timer. Replaces an earlier one for the same purpose.
    case setTimer(Timer, after: Micros)
    case cancelTimer(Timer.Purpose)
    /// Proof for others that a bundle was executed, if that was asked for. It precedes the result.
    case receipt(tag: UInt64, Receipt)
    /// Proof for others of a certified read. It precedes the read's result.
    case proof(RowProof)
    /// The result of a bundle or read. Each tag ends with exactly one of these.
    case finished(tag: UInt64, Completion)
    /// The network is overloaded: a correct replica has refused the request for now. It is repeated
    /// less often.
    case congested(Refusal)
    /// The request that was refused has been executed.
    case relieved
    /// The members have changed: connect to the new ones.
    case enteredEpoch(Epoch, Membership)
    /// A replica sent an invalid message. It was ignored.
    case report(ReplicaID, LightClient.Fault)
  }

  /// Identifies a timer. There is at most one for each purpose.
  package struct Timer: Hashable, Sendable {
    package enum Purpose: Hashable, Sendable {
      /// A request, or the probe before it, wasn't answered in time.
      case request
      /// The read with this number wasn't answered in time.
      case read(UInt64)
    }

    package let purpose: Purpose
    /// Distinguishes this timer from earlier ones for the same purpose, which are ignored when they
    /// fire.
    package let generation: UInt64
  }

  /// The result of a bundle or read.
  package enum Completion: Hashable, Sendable {
    /// The bundle was executed once, at this sequence. A quorum returned this result.
    case executed([UInt8], at: SequenceNumber)
    /// The bundle was executed once, at this sequence, but its result is too long for a reply.
    case executedWithoutResult(at: SequenceNumber)
    /// A quorum declined the bundle. It may still be executed until it expires.
    case declined(reason: String)
    /// A quorum declined the bundle, and a correct member has found a claim false or malformed.
    case refuted(reason: String)
    /// A quorum doesn't permit the key. A bundle may still be executed until it expires.
    case forbidden
    /// Another session with the same key has taken the bundle's number, or a higher one. The bundle
    /// may have been executed before. It may even be executed later, if the key's session is
    /// evicted before the bundle expires.
    case superseded
    /// It is unknown whether the bundle was executed: it expired before a quorum answered, and the
    /// sessions of that time are gone. Or it was abandoned.
    case unknown
    /// The answer to a read, from the state after this sequence.
    case answered([UInt8], at: SequenceNumber)
    /// No replica answered the read, or all refused.
    case unanswered(Refusal?)
    /// Nothing was sent.
    case notTaken(ClientFailure.Objection)
  }
}
