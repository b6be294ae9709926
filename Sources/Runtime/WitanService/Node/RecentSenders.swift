import Witan
import WitanEvents
import WitanText

/// What each sender has caused during the last period of a few seconds.
struct RecentSenders: Sendable {
  /// The growth of an account in a second.
  struct Rates: Sendable {
    let owner: WorkAccount.Owner
    let bytes: UInt64
    let wastedBytes: UInt64
    let work: Micros
  }

  static let floodRule = "A member or a machine sends over 100 KiB of useless frames a second."
  private static let floodRate: UInt64 = 100 << 10
  private static let period = Micros.seconds(5)

  /// The senders with most work first.
  private(set) var rates: [Rates] = []
  private var earlier: [WorkAccount.Owner: WorkAccount] = [:]
  private var since: Micros?

  mutating func update(_ accounts: [WorkAccount.Owner: WorkAccount], at now: Micros) {
    let span = since.map { now - $0 }
    guard span ?? Self.period >= Self.period else { return }
    if let span {
      rates = accounts.map { owner, account in
        func rate(_ figure: (WorkAccount) -> UInt64) -> UInt64 {
          // An evicted account begins again at zero.
          let growth = figure(account) - min(figure(account), earlier[owner].map(figure) ?? 0)
          return growth * 1_000 / (span.rawValue / 1_000)
        }
        return Rates(
          owner: owner, bytes: rate(\.bytes), wastedBytes: rate(\.wastedBytes),
          work: Micros(rate(\.work.rawValue)))
      }
      rates.sort { ($1.work, $0.owner) < ($0.work, $1.owner) }
    }
    earlier = accounts
    since = now
  }

  /// Names the worst flooders, or is nil if there are none.
  var flood: String? {
    let flooders = rates.filter { $0.wastedBytes > Self.floodRate }
    guard !flooders.isEmpty else { return nil }
    let names = flooders.sorted { $0.wastedBytes > $1.wastedBytes }.prefix(8).map {
      "\($0.owner.name) (\(Human.bytes($0.wastedBytes)) a second)"
    }
    return "useless frames come from \(names.listed(by: "and"))"
  }
}

extension WorkAccount.Owner {
  /// A replica's ID, an IPv4 address, or an IPv6 network. A machine's number has the bytes of its
  /// address.
  var name: String {
    switch self {
    case .replica(let id): return "\(id)"
    case .machine(let number):
      let bytes = number.encoded
      if bytes == [0, 0, 0, 0, 0, 0, 0, 1] { return "::1" }
      if number >> 32 == 0 || bytes.starts(with: [0, 0, 0xFF, 0xFF]) {
        let address = number >> 32 == 0 ? bytes.prefix(4) : bytes.suffix(4)
        return address.map { "\($0)" }.joined(separator: ".")
      }
      let groups = stride(from: 0, to: 8, by: 2).map { Int(bytes[$0]) << 8 | Int(bytes[$0 + 1]) }
      return groups.map { String($0, radix: 16) }.joined(separator: ":") + "::/64"
    }
  }
}

extension MetricsText {
  /// Adds the figures of each member, and of the ten machines whose clients cause most work.
  mutating func add(
    _ accounts: [WorkAccount.Owner: WorkAccount], of members: Membership, _ senders: RecentSenders
  ) {
    func samples(_ figure: @escaping (WorkAccount) -> Double?) -> (inout Family) -> Void {
      { family in
        for member in members.members {
          guard let value = accounts[.replica(member.id)].flatMap(figure) else { continue }
          family.sample(value, [("member", "\(member.id)")])
        }
      }
    }
    counter("witan_member_bytes_total", "Bytes from a member.", samples { Double($0.bytes) })
    counter(
      "witan_member_wasted_bytes_total", "Those that were unrequested, invalid or too many.",
      samples { Double($0.wastedBytes) })
    counter(
      "witan_member_work_seconds_total", "The work that a member has caused.",
      samples { $0.workTime / .seconds(1) })
    gauge(
      "witan_member_last_vote_seconds", "The time of a member's latest vote, since 1970.",
      samples { $0.lastVote.map { ($0 - Timestamp(0)) / .seconds(1) } })
    gauge(
      "witan_member_clock_offset_seconds", "The amount by which a member's clock is ahead.",
      samples { $0.clockOffset.map { $0 / .seconds(1) } })

    let heaviest = senders.rates.filter { if case .machine = $0.owner { true } else { false } }
      .prefix(10)
    gauge("witan_client_work_ratio", "The seconds of work that a machine causes in a second.") {
      for rates in heaviest {
        $0.sample(Duration(rates.work) / .seconds(1), [("machine", rates.owner.name)])
      }
    }
    gauge("witan_client_bytes_per_second", "The bytes that such a machine sends in a second.") {
      for rates in heaviest { $0.sample(rates.bytes, [("machine", rates.owner.name)]) }
    }
  }
}
