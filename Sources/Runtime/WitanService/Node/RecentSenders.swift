import Witan
import WitanEvents
import WitanText

/// What each sender has caused during the last period of a few seconds.
struct RecentSenders: Sendable {
  /// The growth of its counts in a second.
  struct Rates: Sendable {
    let owner: Sender
    let bytes: UInt64
    let invalidBytes: UInt64
    let cost: UInt64
  }

  static let floodRule = "A member or an address sends over 100 KiB of invalid frames a second."
  private static let floodRate: UInt64 = 100 << 10
  private static let period = Micros.seconds(5)

  /// The senders with most work first.
  private(set) var rates: [Rates] = []
  private(set) var overload: String?
  private var earlier = HostStatistics()
  private var since: Micros?

  mutating func update(_ statistics: HostStatistics, at now: Micros) {
    let span = since.map { now - $0 }
    guard span ?? Self.period >= Self.period else { return }
    if let span {
      overload = statistics.overload(since: earlier, over: span)
      rates = statistics.senders.map { owner, total in
        func rate(_ figure: (SenderTraffic) -> UInt64) -> UInt64 {
          // A forgotten sender begins again at zero.
          let growth =
            figure(total) - min(figure(total), earlier.senders[owner].map(figure) ?? 0)
          return growth * 1_000 / (span.rawValue / 1_000)
        }
        return Rates(
          owner: owner, bytes: rate(\.bytes), invalidBytes: rate(\.invalidBytes),
          cost: rate(\.cost))
      }
      rates.sort { ($1.cost, $1.bytes, $0.owner) < ($0.cost, $0.bytes, $1.owner) }
    }
    earlier = statistics
    since = now
  }

  /// Names the worst flooders, or is nil if there are none.
  var flood: String? {
    let flooders = rates.filter { $0.invalidBytes > Self.floodRate }
    guard !flooders.isEmpty else { return nil }
    let names = flooders.sorted { $0.invalidBytes > $1.invalidBytes }.prefix(8).map {
      "\($0.owner.name) (\(Human.bytes($0.invalidBytes)) a second)"
    }
    return "invalid frames come from \(names.listed(by: "and"))"
  }
}

extension Sender {
  /// A replica's ID, a member's lane, an IPv4 address, or an IPv6 network. The number of an address
  /// consists of its bytes.
  var name: String {
    switch self {
    case .replica(let id): return "\(id)"
    case .address(let number):
      if let (member, lane) = Tunnel.owner(of: number) { return "the \(lane) of \(member)" }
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
