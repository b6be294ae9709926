import Witan

/// A validator: it stakes tokens, votes and checks claims.
public struct Validator: Equatable, Sendable, Canonical {
  /// Stake that is being withdrawn.
  public struct Leaving: Equatable, Sendable, Canonical {
    /// The amount, which can be slashed until it is paid out.
    public var amount: Amount
    /// The block timestamp from which it can be paid out; nil while it still backs a vote.
    public var due: Timestamp?

    public func encode(to writer: inout ByteWriter) {
      writer.write(amount)
      writer.write(due)
    }

    public init(amount: Amount, due: Timestamp?) {
      self.amount = amount
      self.due = due
    }

    public init(from reader: inout ByteReader) throws(FormatError) {
      amount = try Amount(from: &reader)
      due = try reader.readOptional("time of a payment")
    }
  }

  /// Its name as a replica.
  public let id: ReplicaID
  /// The key that signs its votes and verdicts.
  public internal(set) var key: PublicKey
  /// The account that staked, and that receives rewards and withdrawals.
  public internal(set) var owner: PublicKey
  /// The slashable stake, which determines the voting power.
  public var stake: Amount = 0
  /// Pending withdrawals.
  public var leaving: [Leaving] = []
  /// Total rewards received.
  public var earned: Amount = 0
  /// Total stake slashed.
  public var slashed: Amount = 0
  /// The stake that penalties for false votes have taken.
  var lostByFalseVotes: Amount = 0
  /// The share of recent verdicts that matched the quorum's. A false vote counts as one that didn't.
  public var accuracy = Accuracy()
  /// Whether it was absent or removed. It keeps its stake, but gets no seat.
  public var isSuspended = false
  /// Whether only an approved change can end the suspension. Otherwise its owner can, by staking.
  public var isRemoved = false
  /// The first roll call that it hasn't answered.
  var nextRollCall: UInt64 = 0

  /// The maximum number of pending withdrawals.
  static let leavingLimit = 16

  public init(id: ReplicaID, key: PublicKey, owner: PublicKey) {
    self.id = id
    self.key = key
    self.owner = owner
  }

  /// Whether this much stake entitles the validator to a seat. What it has lost by false votes still
  /// counts, because an attacker who knows a bug of its solver could otherwise unseat it.
  func qualifies(with stake: Amount, under economy: Economy) -> Bool {
    stake > 0 && stake.tallied(with: lostByFalseVotes) >= economy.minimumStake
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(id)
    writer.write(key)
    writer.write(owner)
    writer.write(stake)
    writer.write(leaving)
    writer.write(earned)
    writer.write(slashed)
    writer.write(lostByFalseVotes)
    writer.write(accuracy)
    writer.write(isSuspended)
    writer.write(isRemoved)
    writer.write(nextRollCall)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    id = try ReplicaID(from: &reader)
    key = try reader.readFixed()
    owner = try reader.readFixed()
    stake = try Amount(from: &reader)
    leaving = try reader.readArray("leaving stakes", limit: Self.leavingLimit, minimumSize: 9)
    earned = try Amount(from: &reader)
    slashed = try Amount(from: &reader)
    lostByFalseVotes = try Amount(from: &reader)
    accuracy = try Accuracy(from: &reader)
    isSuspended = try reader.readFlag("suspension")
    isRemoved = try reader.readFlag("removal")
    nextRollCall = try reader.readUInt64()
  }
}

/// A sliding window over a validator's verdicts: which of them matched the quorum's.
public struct Accuracy: Equatable, Sendable, Canonical {
  public static let longestWindow = 128

  private var newer: UInt64 = 0
  private var older: UInt64 = 0
  /// The number of verdicts in the window.
  public private(set) var count: UInt8 = 0

  public init() {}

  /// The number of correct verdicts in the window.
  public var correct: Int { newer.nonzeroBitCount + older.nonzeroBitCount }

  /// The share of correct verdicts in thousandths; 1,000 for an empty window.
  public var permille: UInt64 { count == 0 ? 1_000 : UInt64(correct) * 1_000 / UInt64(count) }

  /// Adds a verdict, and drops the oldest if the window is full.
  public mutating func record(isCorrect: Bool, window: UInt8) {
    let length = min(max(window, 1), UInt8(Self.longestWindow))
    older = older << 1 | newer >> 63
    newer = newer << 1 | (isCorrect ? 1 : 0)
    count = min(count + 1, length)
    if count < 64 {
      newer &= 1 << UInt64(count) - 1
      older = 0
    } else if count < 128 {
      older &= 1 << UInt64(count - 64) - 1
    }
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(newer)
    writer.write(older)
    writer.write(count)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    newer = try reader.readUInt64()
    older = try reader.readUInt64()
    count = try reader.readUInt8()
    guard count <= Self.longestWindow else { throw .invalid("window of verdicts") }
  }
}
