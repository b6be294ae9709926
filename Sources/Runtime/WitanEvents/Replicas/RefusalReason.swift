import Witan

/// The reason for which a replica refused a message, as events record it: a `Rejection` without
/// its details. The numbers are part of the file format.
public enum RefusalReason: UInt8, Sendable, CaseIterable {
  case malformed = 1
  case unknownEpoch = 2
  case notMember = 3
  case badSignature = 4
  case badClientSignature = 5
  case notLeader = 6
  case badCertificate = 7
  case contradictory = 8
  case improper = 9
  case overLimit = 10
  case badNewView = 11
  case staleEpoch = 12
  case staleView = 13
  case futureView = 14
  case staleSequence = 15
  case aboveWindow = 16
  case changingView = 17
  case duplicate = 18
  case equivocation = 19
  case unlinkedBlock = 20
  case timestampWentBack = 21
  case unsolicited = 23
  case overQuota = 24
  case notServing = 25
  case clientTurnedAway = 26
  case unexpectedAnswer = 27
  case unknownCertificate = 28
  case falseChunk = 29
  case relayed = 30
  case superseded = 31

  public init(_ rejection: Rejection) {
    self =
      switch rejection {
      case .malformed: .malformed
      case .unknownEpoch: .unknownEpoch
      case .notMember: .notMember
      case .badSignature: .badSignature
      case .badClientSignature: .badClientSignature
      case .notLeader: .notLeader
      case .badCertificate where !rejection.provesFault: .unknownCertificate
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
  public var provesFault: Bool {
    switch self {
    case .badCertificate, .contradictory, .improper, .overLimit, .badNewView, .equivocation,
      .badClientSignature, .notLeader, .unlinkedBlock, .timestampWentBack,
      .falseChunk:
      true
    default: false
    }
  }

  /// Whether the refusal points to a problem. Most refusals are of late or duplicate messages.
  public var isNotable: Bool { provesFault || self == .malformed || self == .badSignature }
}
