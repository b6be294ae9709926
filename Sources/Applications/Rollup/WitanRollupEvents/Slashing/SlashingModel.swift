import WitanEvents

/// A rule for slashing validators, applied to a recorded run.
///
/// A model assesses each finished epoch. A model with votes is also asked at each slot.
/// `Documentation/Studies/Rollup.md` shows how to write one.
public protocol SlashingModel: Sendable {
  /// The penalties for a finished epoch, as the trusted node saw it.
  mutating func slashes(for epoch: EpochView) -> [Slash]

  /// Lets the proposer of a slot vote, if it is online, and returns the penalties that the vote
  /// completes. `book` has everything that was known by then.
  mutating func vote(_ voter: NodeID, in slot: UInt32, knowing book: DutyBook) -> [Slash]

  /// The votes so far, by round.
  var rounds: [VotingRound] { get }
}

extension SlashingModel {
  public mutating func slashes(for epoch: EpochView) -> [Slash] { [] }

  public mutating func vote(_ voter: NodeID, in slot: UInt32, knowing book: DutyBook) -> [Slash] {
    []
  }

  public var rounds: [VotingRound] { [] }
}

/// A penalty.
public struct Slash: Hashable, Sendable {
  public let validator: NodeID
  /// The share of the remaining stake, in millionths.
  public let millionths: UInt64

  public init(_ validator: NodeID, millionths: UInt64) {
    self.validator = validator
    self.millionths = min(millionths, 1_000_000)
  }
}

/// The votes of a round for each payload.
public struct VotingRound: Hashable, Sendable {
  /// A payload and its votes.
  public struct Ballot: Hashable, Sendable {
    /// Payloads are numbered in the order of their creation.
    public let payload: Int
    /// The validators to slash.
    public let members: [NodeID]
    /// The slots whose proposers voted for it.
    public internal(set) var slots: [UInt32] = []
    /// Whether it reached a quorum.
    public internal(set) var isExecuted = false
  }

  /// Rounds are counted from slot 0.
  public let number: UInt32
  /// The number of slots in a round. More than half of them must vote for a payload.
  public let length: Int
  /// In the order of their first votes.
  public internal(set) var ballots: [Ballot] = []
}
