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

  static let floodRule = "A member or a machine sends over 100 KiB of invalid frames a second."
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
  /// Adds what clients experience.
  mutating func addCalls(of statistics: HostStatistics) {
    let kinds = [("request", statistics.requests), ("query", statistics.queries)]
    for (kind, calls) in kinds {
      histogram(
        "witan_\(kind)_duration_seconds", "From the check of a \(kind) to its result.",
        bounds: CallStatistics.bounds, counts: calls.served, sum: calls.totalLatency)
    }
    counter("witan_calls_total", "Requests and queries that have ended, by outcome.") { family in
      for (kind, calls) in kinds {
        let refused = Refusal.allCases.map { ($0.label, calls.refused[$0] ?? 0) }
        let others = [("served", calls.served.reduce(0, +)), ("dropped", calls.dropped)]
        for (outcome, count) in others + refused {
          family.sample(count, [("kind", kind), ("outcome", outcome)])
        }
      }
    }
  }

  /// Adds the figures of each member, and of the ten machines whose clients cause most work.
  mutating func add(
    _ traffic: [Sender: SenderTraffic], of members: Membership, _ senders: RecentSenders
  ) {
    func samples(_ figure: @escaping (SenderTraffic) -> Double?) -> (inout Family) -> Void {
      { family in
        for member in members.members {
          guard let value = traffic[.replica(member.id)].flatMap(figure) else { continue }
          family.sample(value, [("member", "\(member.id)")])
        }
      }
    }
    counter("witan_member_bytes_total", "Bytes from a member.", samples { Double($0.bytes) })
    counter(
      "witan_member_invalid_bytes_total", "Those that no correct member sends.",
      samples { Double($0.invalidBytes) })
    gauge(
      "witan_member_last_vote_seconds", "The time of a member's latest vote, since 1970.",
      samples { $0.lastVote.map { ($0 - Timestamp(0)) / .seconds(1) } })
    gauge(
      "witan_member_clock_offset_seconds", "The amount by which a member's clock is ahead.",
      samples { $0.clockOffset.map { $0 / .seconds(1) } })

    let heaviest = senders.rates.filter { if case .machine = $0.owner { true } else { false } }
      .prefix(10)
    gauge("witan_client_cost_per_second", "The budget that a machine uses in a second.") {
      for rates in heaviest {
        $0.sample(rates.cost, [("machine", rates.owner.name)])
      }
    }
    gauge("witan_client_bytes_per_second", "The bytes that such a machine sends in a second.") {
      for rates in heaviest { $0.sample(rates.bytes, [("machine", rates.owner.name)]) }
    }
  }
}

extension Refusal {
  fileprivate var label: String {
    switch self {
    case .busy: "busy"
    case .expired: "expired"
    case .stale: "stale"
    case .forgotten: "forgotten"
    case .tooLarge: "too_large"
    case .notServing: "not_serving"
    case .declined: "declined"
    case .resultTooLong: "result_too_long"
    case .notYetCertified: "not_yet_certified"
    case .unprovable: "unprovable"
    case .forbidden: "forbidden"
    }
  }
}
