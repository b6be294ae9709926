/// The reason why an input was refused. A refused input has no effect except on its sender's rate
/// limits. It uses the sender's share of the `Inbox`. If no correct replica sends such a message,
/// it also reduces the sender's allowance: the amount of answers that the sender may request.
@_documentation(visibility: internal)
public enum MessageError: Error, Hashable, Sendable, CustomStringConvertible {
  // Reasons for which the `Verifier` refuses an input.

  case malformed(FormatError)
  case unknownEpoch(Epoch)
  /// The signer isn't a member of the epoch that it names.
  case notMember(ReplicaID)
  case badSignature
  case badClientSignature
  /// Only the leader of the view may send this message, and the signer isn't that leader.
  case notLeader(ReplicaID)
  case badCertificate(CertificateError)
  /// The parts of the message contradict each other.
  case contradictory(StaticName)
  /// The message is valid, but no correct replica sends it.
  case improper(StaticName)
  /// A number or size exceeds the network's limits.
  case overLimit(StaticName)
  /// The new-view doesn't follow from its view-changes.
  case badNewView(StaticName)

  // Reasons for which the replica refuses an input after it was verified.

  /// The message's epoch has ended.
  case staleEpoch
  /// The message's view has ended.
  case staleView
  /// The message's view hasn't opened here yet, and there is no room to store the message for
  /// later.
  case futureView
  /// The sequence is at or below the stable checkpoint.
  case staleSequence
  /// The sequence is above the window, and there is no room to store the message.
  case aboveWindow
  case changingView
  case duplicate
  /// The signer has signed a conflicting statement before, which proves that it is faulty.
  case equivocation
  /// Another block was decided at this sequence.
  case superseded
  /// The block doesn't follow the previous one.
  case unlinkedBlock
  case timestampWentBack
  /// The message answers a question that this replica hasn't asked.
  case unsolicited
  /// The message is a question or an answer, which must come from its signer, but another replica
  /// delivered it.
  case relayed
  /// The sender has exceeded the rate limit for the answers that it may request.
  case overQuota
  /// This replica isn't a member.
  case notServing
  case refused(Refusal)
  /// The host reported a result that the replica isn't waiting for.
  case unexpectedAnswer

  /// Whether the signer must be faulty, because no correct replica signs such a message. Where a
  /// proposal is refused for contradicting earlier decisions, this conclusion assumes that faulty
  /// members have at most f voting power.
  package var impliesFaultySender: Bool {
    switch self {
    // These faults depend on which epochs this replica knows. A correct sender may know more or
    // fewer epochs, so they prove nothing.
    case .badCertificate(.unknownEpoch), .badCertificate(.outsideTerm), .badCertificate(.otherEnd):
      false
    case .badCertificate, .contradictory, .improper, .overLimit, .badNewView, .equivocation,
      .badClientSignature, .notLeader, .unlinkedBlock, .timestampWentBack:
      true
    default: false
    }
  }

  public var description: String {
    switch self {
    case .malformed(let error): "malformed: \(error)"
    case .unknownEpoch(let epoch): "the members of epoch \(epoch) aren't known here"
    case .notMember(let id): "\(id) isn't a member of that epoch"
    case .badSignature: "the signature isn't the signer's"
    case .badClientSignature: "a request isn't signed by its client"
    case .notLeader(let id): "\(id) doesn't lead that view"
    case .badCertificate(let error): "invalid certificate: \(error)"
    case .contradictory(let name): "\(name) contradicts the rest of the message"
    case .improper(let name): "no correct replica sends \(name)"
    case .overLimit(let name): "over the network's limit: \(name)"
    case .badNewView(let name): "the new view doesn't follow from its view-changes: \(name)"
    case .staleEpoch: "that epoch is over"
    case .staleView: "that view is over"
    case .futureView: "that view hasn't opened"
    case .staleSequence: "that sequence is at or below the stable checkpoint"
    case .aboveWindow: "that sequence is above the window"
    case .changingView: "the view is being changed"
    case .duplicate: "it was received before"
    case .equivocation: "its signer sent a conflicting statement before"
    case .superseded: "another block was decided there"
    case .unlinkedBlock: "the block doesn't follow the one before it"
    case .timestampWentBack: "the block's timestamp is before its predecessor's"
    case .unsolicited: "it wasn't requested"
    case .relayed: "its signer didn't send it over its own connection"
    case .overQuota: "the sender has exceeded its quota"
    case .notServing: "this replica isn't a member and doesn't vote"
    case .refused(let refusal): "the client's message was refused: \(refusal)"
    case .unexpectedAnswer: "the replica isn't waiting for this response"
    }
  }
}
