/// A member of an epoch.
public struct Member: Hashable, Sendable, Canonical {
  public let id: ReplicaID
  /// The key that verifies the member's signatures in this epoch.
  public let key: PublicKey
  /// The weight of the member's vote. It is zero for a follower, and for a learner: a new member
  /// that doesn't have the state yet.
  public let power: VotingPower

  public init(id: ReplicaID, key: PublicKey, power: VotingPower = 1) {
    self.id = id
    self.key = key
    self.power = power
  }

  static let encodedSize = 4 + 32 + 8

  public func encode(to writer: inout ByteWriter) {
    writer.write(id)
    writer.write(key)
    writer.write(power)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    try self.init(id: reader.read(), key: reader.read(), power: reader.read())
  }
}

/// The members of an epoch, in the order of their IDs, and the parameters that they work with.
public struct Membership: Sendable, Canonical {
  /// The maximum number of members. It bounds all storage that has an element for each member.
  public static let memberLimit = 4_096

  /// The members in the order of their IDs. A member's index in this array is its *seat*.
  public let members: [Member]
  public let quorum: Quorum
  /// Each member's credit, in the order of `members`. The member with the highest credit leads the
  /// first view of the epoch: see ``successor(_:)``.
  let credits: [UInt64]
  /// The digest of the members, their credits and `parameters`.
  public private(set) var digest = Digest.zero
  let order: LeaderOrder
  /// The storage of `parameters`. It is boxed to keep a membership small, because memberships are
  /// copied with many messages.
  private let changed: ChangedParameters?

  private final class ChangedParameters: Sendable {
    let value: Parameters

    init(_ value: Parameters) { self.value = value }
  }

  /// The parameters of this epoch, or nil as long as the parameters of the genesis apply.
  public var parameters: Parameters? { changed?.value }

  /// Creates the membership of a network's first epoch from members in any order. Throws if they
  /// can't form an epoch.
  public init(_ members: [Member]) throws(MembershipError) {
    if let learner = members.first(where: { $0.power == 0 }) { throw .zeroPower(learner.id) }
    try self.init(members, credits: members.map { _ in Self.creditLimit })
  }

  init(
    _ members: [Member], credits: [UInt64], parameters: Parameters? = nil
  ) throws(MembershipError) {
    changed = parameters.map(ChangedParameters.init)
    let sorted = members.sorted { $0.id < $1.id }
    quorum = Quorum(total: try Self.validatedTotalPower(of: sorted))
    self.members = sorted
    self.credits = credits
    order = LeaderOrder(
      powers: sorted.map(\.power), first: Seat(credits.firstIndex(of: Self.creditLimit) ?? 0))
    digest = encodedDigest
  }

  private static func validatedTotalPower(
    of members: [Member]
  ) throws(MembershipError) -> VotingPower {
    guard !members.isEmpty else { throw .empty }
    guard members.count <= memberLimit else { throw .tooMany(members.count) }
    var keys: Set<PublicKey> = []
    var total: UInt64 = 0
    for (index, member) in members.enumerated() {
      if index > 0, members[index - 1].id == member.id { throw .duplicateName(member.id) }
      guard keys.insert(member.key).inserted else { throw .duplicateKey(member.id) }
      let (sum, overflow) = total.addingReportingOverflow(member.power.rawValue)
      guard !overflow, sum <= VotingPower.totalLimit.rawValue else { throw .powerOverflow }
      total = sum
    }
    guard total > 0 else { throw .zeroPower(members[0].id) }
    return VotingPower(total)
  }

  public var count: Int { members.count }

  public subscript(seat: Seat) -> Member { members[seat.index] }

  /// The seat of a replica (its index in `members`), or nil if it isn't a member.
  public func seat(of id: ReplicaID) -> Seat? {
    let guess = Int(id.rawValue)
    if guess < members.count, members[guess].id == id { return Seat(guess) }
    var low = 0
    var high = members.count
    while low < high {
      let middle = (low + high) / 2
      if members[middle].id < id { low = middle + 1 } else { high = middle }
    }
    return low < members.count && members[low].id == id ? Seat(low) : nil
  }

  /// The total voting power of the members in these seats.
  public func power(of seats: SeatSet) -> VotingPower {
    seats.reduce(0) { $0 + members[$1.index].power }
  }

  /// The total voting power of the members among these replicas.
  package func power(of ids: some Sequence<ReplicaID>) -> VotingPower {
    ids.reduce(0) { sum, id in seat(of: id).map { sum + self[$0].power } ?? sum }
  }

  /// The highest value that members with more than f voting power have reached or exceeded, or nil
  /// if too few have a value. One of those members is correct, so faulty members alone can't
  /// inflate the result. `values` has an element for each member, in the order of `members`.
  package func credible<Value: Comparable>(_ values: [Value?]) -> Value? {
    let known = values.enumerated().compactMap { index, value in value.map { (index, $0) } }
    var power: VotingPower = 0
    for (index, value) in known.sorted(by: { $0.1 > $1.1 }) {
      power += members[index].power
      if quorum.includesCorrect(power) { return value }
    }
    return nil
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(members)
    for credit in credits { writer.write(credit) }
    writer.write(parameters)
  }

  /// Throws if the members aren't sorted or can't form an epoch.
  public init(from reader: inout ByteReader) throws(FormatError) {
    let members: [Member] = try reader.readArray(
      "members", limit: Self.memberLimit, minimumSize: Member.encodedSize)
    var credits: [UInt64] = []
    for _ in members { credits.append(try reader.readUInt64()) }
    let parameters: Parameters? = try reader.readOptional("parameters")
    if let error = parameters?.validationError { throw .impossible(error) }
    do { try self.init(members, credits: credits, parameters: parameters) } catch {
      throw .impossible(.membership(error))
    }
    guard self.members == members, credits.max() == Self.creditLimit else {
      throw .notCanonical("membership")
    }
  }
}

extension Membership: Hashable {
  public static func == (a: Membership, b: Membership) -> Bool { a.digest == b.digest }

  public func hash(into hasher: inout Hasher) { hasher.combine(digest) }
}

/// The reason why members can't form an epoch.
public enum MembershipError: Error, Hashable, Sendable, CustomStringConvertible {
  case empty
  /// There are more than `Membership.memberLimit` members.
  case tooMany(Int)
  /// Two members have this ID.
  case duplicateName(ReplicaID)
  /// This member has the same key as another one.
  case duplicateKey(ReplicaID)
  case zeroPower(ReplicaID)
  /// The total voting power exceeds `VotingPower.totalLimit`.
  case powerOverflow

  public var description: String {
    switch self {
    case .empty: "there are no members; add at least one"
    case .tooMany(let count):
      "\(count) members exceed the limit of \(Membership.memberLimit)"
    case .duplicateName(let id): "\(id) is listed twice; give each member its own ID"
    case .duplicateKey(let id):
      "\(id) has the same key as another member; give each member its own key"
    case .zeroPower(let id): "\(id) has no voting power; give it at least 1, or remove it"
    case .powerOverflow:
      "the total voting power exceeds \(VotingPower.totalLimit); scale it down"
    }
  }
}
