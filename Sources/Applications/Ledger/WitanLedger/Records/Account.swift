import Witan

/// The balance and next nonce of a key.
public struct Account: Equatable, Sendable, Canonical {
  public var balance: Amount = 0
  /// The next unused number; each can be used once.
  public var nonce: UInt64 = 0

  public init() {}

  public func encode(to writer: inout ByteWriter) {
    writer.write(balance)
    writer.write(nonce)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    balance = try Amount(from: &reader)
    nonce = try reader.readUInt64()
  }
}

/// Token totals. Accounts, stakes, the pool, and held and burnt tokens add up to `issued`.
public struct Supply: Equatable, Sendable, Canonical {
  /// All tokens ever issued, including the initial balances.
  public var issued: Amount = 0
  /// Tokens issued as rewards, limited by the emission schedule.
  public var rewarded: Amount = 0
  public var burnt: Amount = 0
  /// Slashed tokens that are added to the next reward.
  public var pool: Amount = 0
  /// Deposits that weren't returned, and shares of rewards that weren't earned.
  public var held: Amount = 0
  /// The timestamp of the latest reward, and the rewards of that second.
  public var rewardedAt: Timestamp = 0
  public var recent: Amount = 0

  public init() {}

  public func encode(to writer: inout ByteWriter) {
    writer.write(issued)
    writer.write(rewarded)
    writer.write(burnt)
    writer.write(pool)
    writer.write(held)
    writer.write(rewardedAt)
    writer.write(recent)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    issued = try Amount(from: &reader)
    rewarded = try Amount(from: &reader)
    burnt = try Amount(from: &reader)
    pool = try Amount(from: &reader)
    held = try Amount(from: &reader)
    rewardedAt = try reader.read()
    recent = try reader.read()
  }
}

/// The members of an epoch, whose verdicts count.
public struct EpochMembers: Equatable, Sendable, Canonical {
  /// A member. Its key is in its ``Validator`` record.
  public struct Seat: Equatable, Sendable, Canonical {
    public let id: ReplicaID
    /// Its voting power in this epoch.
    public let power: VotingPower

    public func encode(to writer: inout ByteWriter) {
      writer.write(id)
      writer.write(power)
    }

    public init(from reader: inout ByteReader) throws(FormatError) {
      id = try ReplicaID(from: &reader)
      power = try VotingPower(from: &reader)
    }

    init(_ member: Member) {
      id = member.id
      power = member.power
    }
  }

  public let epoch: Epoch
  /// The members by ascending name.
  public let seats: [Seat]

  public init(epoch: Epoch, members: [Member]) {
    self.init(epoch: epoch, seats: members.map(Seat.init).sorted { $0.id < $1.id })
  }

  init(epoch: Epoch, seats: [Seat]) {
    self.epoch = epoch
    self.seats = seats
  }

  static let limit = Membership.memberLimit

  var quorum: Quorum {
    Quorum(total: seats.reduce(VotingPower(0)) { $0 + $1.power })
  }

  /// A member's voting power; nil for other validators.
  func power(of id: ReplicaID) -> VotingPower? { index(of: id).map { seats[$0].power } }

  /// A member's index in `seats`; nil for other validators.
  func index(of id: ReplicaID) -> Int? {
    var low = 0
    var high = seats.count
    while low < high {
      let middle = (low + high) / 2
      if seats[middle].id < id { low = middle + 1 } else { high = middle }
    }
    return low < seats.count && seats[low].id == id ? low : nil
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(epoch)
    writer.write(seats)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    epoch = try Epoch(from: &reader)
    seats = try reader.readArray("members", limit: Self.limit, minimumSize: 12)
    guard zip(seats, seats.dropFirst()).allSatisfy({ $0.id < $1.id }) else {
      throw .notCanonical("order of members")
    }
    var total: UInt64 = 0
    for seat in seats {
      let (sum, overflow) = total.addingReportingOverflow(seat.power.rawValue)
      guard !overflow, sum <= VotingPower.totalLimit.rawValue else { throw .invalid("power") }
      total = sum
    }
  }
}
