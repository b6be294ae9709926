extension ClientEngine {
  public enum Event: Sendable {
    /// Begins a call. Its tag must differ from those of all earlier calls.
    case call(ClientCall, tag: UInt64, timeout: Duration? = nil)
    /// Ends a call at once, as if it had timed out.
    case cancel(tag: UInt64)
    /// A replica's reply to a request. It needn't be verified, but must have arrived on the
    /// connection to its signer. Give `authenticatedKey` only if the connection has authenticated
    /// each byte as coming from the owner of that key, as TLS does. The client then skips the
    /// signature check, unless the call needs a receipt.
    indirect case reply(Reply, authenticatedKey: PublicKey? = nil)
    /// A replica's answer to a query. It needn't be verified, but must have arrived on the
    /// connection to its signer.
    indirect case answer(Answer)
    /// The connection to a replica broke, so that frames may have been lost.
    case disconnected(ReplicaID)
    /// The time given by `ClientEngine.timerDue` has come.
    case timer
  }

  public enum Action: Sendable {
    /// Send a frame to all members except the listed ones. Delivery needn't be reliable.
    indirect case broadcast(Call, except: [ReplicaID])
    /// Send a frame to one member. It may be lost.
    indirect case send(Call, to: ReplicaID)
    /// Give the caller its result. Each call ends with exactly one `finished` action.
    case finished(tag: UInt64, Result<CallOutcome, ClientError>)
    /// The members have changed: connect to the new ones.
    indirect case enteredEpoch(Epoch, Membership)
    /// At least one correct replica has refused a request as busy. The client keeps
    /// repeating the request, but less often.
    case congested(Refusal)
    /// A replica sent an invalid message, which was ignored.
    indirect case ignored(ReplicaID, LightClient.VerificationError)
  }
}
