import Witan

/// The state of all replicas of a cluster at a time, restored from events.
///
/// ```swift
/// var book = ReplicaBook()
/// for event in log.prefix(while: { $0.time <= instant }) { book.record(event) }
/// print(book[NodeID(1)]?.view)
/// ```
public struct ReplicaBook: Sendable {
  /// The number of epochs whose members are kept.
  private static let rememberedEpochs = 8

  public private(set) var now: Micros = 0
  /// The distance between the low and the high watermark.
  public private(set) var window: UInt64 = 0
  public private(set) var roster = ReplicaRoster()
  /// The voting power of one vote, if all members have the same.
  private var powerOfOne: UInt64 = 1
  private var snapshots: [NodeID: ReplicaSnapshot] = [:]
  private var seatings: [(epoch: Epoch, seating: Seating)] = []

  public init() {}

  /// The state of a machine.
  public subscript(machine: NodeID) -> ReplicaSnapshot? { snapshots[machine] }

  /// The members of an epoch, if it is in memory.
  public func seating(of epoch: Epoch) -> Seating? {
    seatings.last { $0.epoch == epoch }?.seating
  }

  /// The leader of the view that a machine is in or waits for.
  public func leader(at machine: NodeID) -> ReplicaID? {
    guard let snapshot = snapshots[machine] else { return nil }
    return seating(of: snapshot.epoch)?.leader(of: snapshot.view)
  }

  /// A voting power as a decimal number of votes.
  public func votes(_ power: VotingPower) -> String { power.votes(ofOne: powerOfOne) }

  public mutating func record(_ event: Event) {
    now = max(now, event.time)
    guard let content = event.content else { return }
    snapshots[event.actor]?.record(content)
    switch content {
    case .networkBegan(let power, let size):
      powerOfOne = max(1, power)
      window = size
    case .machinePresent(let name, _):
      roster.record(event)
      snapshots[event.actor] = ReplicaSnapshot(name: name, window: window)
    case .memberSeated(let member, let power, let seat):
      if !seatings.isEmpty {
        seatings[seatings.count - 1].seating.add(member, with: power, at: seat)
      }
    case .epochEntered(let epoch, _):
      if epoch > seatings.last?.epoch ?? 0 || seatings.isEmpty {
        seatings.append((epoch, Seating()))
        if seatings.count > Self.rememberedEpochs { seatings.removeFirst() }
      }
    default: break
    }
  }
}

/// The members of an epoch with their voting power.
public struct Seating: Sendable {
  /// The members, beginning with the leader of view 0.
  private var lineUp: [(seat: Int, name: ReplicaID)] = []
  private var powers: [ReplicaID: VotingPower] = [:]
  private var total: VotingPower = 0

  /// The members by seat.
  public var members: [ReplicaID] { lineUp.sorted { $0.seat < $1.seat }.map(\.name) }

  public var quorum: Quorum { Quorum(total: total) }
  package var neededPower: VotingPower { quorum.leastSum(of: Array(powers.values)) }

  public func power(of voters: [ReplicaID]) -> VotingPower {
    voters.reduce(0) { $0 + (powers[$1] ?? 0) }
  }

  /// The leader of a view; nil without members.
  public func leader(of view: View) -> ReplicaID? {
    let members = members
    guard let first = lineUp.first.flatMap({ members.firstIndex(of: $0.name) }) else { return nil }
    let order = LeaderOrder(powers: members.map { powers[$0] ?? 0 }, first: Seat(first))
    return members[order.leader(of: view).index]
  }

  mutating func add(_ member: ReplicaID, with claimed: VotingPower, at seat: Int) {
    let power = VotingPower(min(claimed.rawValue, VotingPower.totalLimit.rawValue - total.rawValue))
    guard powers.updateValue(power, forKey: member) == nil else { return }
    lineUp.append((seat, member))
    total += power
  }
}

extension Quorum {
  /// The threshold, rounded up to whole members if all have the same power.
  package func leastSum(of powers: [VotingPower]) -> VotingPower {
    guard Set(powers).count == 1, let one = powers.first?.rawValue, one > 0 else {
      return threshold
    }
    return VotingPower(threshold.rawValue &+ (one - threshold.rawValue % one) % one)
  }
}

extension VotingPower {
  /// The power as a decimal number of votes. With stakes, one vote is many tokens.
  package func votes(ofOne one: UInt64) -> String {
    let one = UInt128(max(1, one))
    let hundredths = (UInt128(rawValue) * 100 + one / 2) / one
    let (whole, rest) = hundredths.quotientAndRemainder(dividingBy: 100)
    switch (rest / 10, rest % 10) {
    case (0, 0): return "\(whole)"
    case (let tenths, 0): return "\(whole).\(tenths)"
    case (let tenths, let last): return "\(whole).\(tenths)\(last)"
    }
  }
}
