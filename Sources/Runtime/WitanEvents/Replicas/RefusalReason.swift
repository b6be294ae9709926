import Witan

/// The reason for which a replica refused a message, as events record it: a `MessageError` without
/// its details.
public enum RefusalReason: String, Sendable, Codable, CaseIterable {
  case malformed
  case unknownEpoch
  case notMember
  case badSignature
  case badClientSignature
  case notLeader
  case badCertificate
  case contradictory
  case improper
  case overLimit
  case badNewView
  case staleEpoch
  case staleView
  case futureView
  case staleSequence
  case aboveWindow
  case changingView
  case duplicate
  case equivocation
  case unlinkedBlock
  case timestampWentBack
  case unsolicited
  case overQuota
  case notServing
  case clientTurnedAway
  case unexpectedAnswer
  case unknownCertificate
  case falseChunk
  case relayed
  case superseded

  public init(_ rejection: MessageError) {
    self =
      switch rejection {
      case .malformed: .malformed
      case .unknownEpoch: .unknownEpoch
      case .notMember: .notMember
      case .badSignature: .badSignature
      case .badClientSignature: .badClientSignature
      case .notLeader: .notLeader
      case .badCertificate where !rejection.impliesFaultySender: .unknownCertificate
      case .badCertificate: .badCertificate
      case .contradictory: .contradictory
      case .improper: .improper
      case .overLimit: .overLimit
      case .badNewView: .badNewView
      case .staleEpoch: .staleEpoch
      case .staleView: .staleView
      case .futureView: .futureView
      case .staleSequence: .staleSequence
      case .aboveWindow: .aboveWindow
      case .changingView: .changingView
      case .duplicate: .duplicate
      case .equivocation: .equivocation
      case .unlinkedBlock: .unlinkedBlock
      case .timestampWentBack: .timestampWentBack
      case .unsolicited: .unsolicited
      case .relayed: .relayed
      case .superseded: .superseded
      case .overQuota: .overQuota
      case .notServing: .notServing
      case .refused: .clientTurnedAway
      case .unexpectedAnswer: .unexpectedAnswer
      }
  }

  /// Whether only a faulty signer can send such a message.
  public var impliesFaultySender: Bool {
    switch self {
    case .badCertificate, .contradictory, .improper, .overLimit, .badNewView, .equivocation,
      .badClientSignature, .notLeader, .unlinkedBlock, .timestampWentBack,
      .falseChunk:
      true
    default: false
    }
  }

  /// Whether the refusal points to a problem. Most refusals are of late or duplicate messages.
  public var isNotable: Bool { impliesFaultySender || self == .malformed || self == .badSignature }
}
