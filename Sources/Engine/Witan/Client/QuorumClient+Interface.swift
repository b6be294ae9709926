extension QuorumClient {
  /// An input of a client. Tags are chosen by the caller and identify what it submitted.
  package enum Input: Sendable {
    /// Have a bundle of operations executed, as a unit and at most once. It is refused while
    /// another bundle is in progress in its session, or any probe is.
    case submit(tag: UInt64, operations: [[UInt8]], withReceipt: Bool = true, session: Int = 0)
    /// Read the state.
    case read(tag: UInt64, question: [UInt8], Read)
    /// Stop waiting for a bundle or read.
    case abandon(tag: UInt64)
    /// A reply to a request. It needn't be verified, but must have arrived on the connection to its
    /// signer.
    case reply(Reply, authenticatedKey: PublicKey? = nil)
    /// An answer to a query. It needn't be verified, but must have arrived on the connection to its
    /// signer.
    case answer(Answer)
    /// The time of `timerDue` has come.
    case timer
  }

  /// The consistency of a read.
  package enum Read: Sendable {
    /// Linearisable: equal answers of a quorum from the executed state, in one round trip. If they
    /// don't agree in time, the read ends unanswered.
    case fast(Agreement = .sameState)
    /// One replica's answer with a proof, from a certified state at block `since` or later. That
    /// state may not be the latest, but is never older than a certified state that the client has
    /// seen.
    case certified(since: SequenceNumber)
    /// Equal answers of a quorum, from one certified state at block `since` or later. The read ends
    /// unanswered if members with more than f voting power refuse it.
    case attested(since: SequenceNumber)
    /// Linearisable if the node is correct: its answer, from a state whose block a quorum confirms.
    case ownNode(OwnNode)
  }

  /// The condition under which two members' answers to a fast read count as equal.
  package enum Agreement: Hashable, Sendable {
    /// The answers have the same content, and come from the state after the same block.
    case sameState
    /// The answers have the same content, but may come from different blocks. This is linearisable
    /// only if answers contain a version that changes with every write. Otherwise a value can
    /// change from A to B and back to A, and equal answers can come from different states.
    case sameAnswer
  }

  /// An instruction from a client to its caller, to be performed in order.
  package enum Effect: Sendable {
    case broadcast(Request)
    case askAll(Query)
    case ask(Query, ReplicaID)
    /// The result of a bundle or read. Each tag ends with exactly one `finished` effect.
    indirect case finished(tag: UInt64, Completion)
    /// The network is overloaded: a correct replica has refused the request for now. It is repeated
    /// less often.
    case congested(Refusal)
    /// The members have changed: connect to the new ones.
    case enteredEpoch(Epoch, Membership)
    /// A replica sent an invalid message. It was ignored.
    case report(ReplicaID, LightClient.VerificationError)
  }

  package typealias Completion = Result<Success, ClientError>

  /// The result of a bundle or a read. `block` is the block that executed the bundle, or the last
  /// block in the state that was read.
  package struct Success: Equatable, Sendable {
    package let bytes: [UInt8]
    package let block: SequenceNumber
    /// Nil unless this is the result of a bundle that was submitted `withReceipt`.
    package var receipt: Receipt?
    /// Nil unless it was a certified read.
    package var proof: MerkleProof?
  }
}
