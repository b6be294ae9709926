import Witan
import WitanEvents

extension MetricsText {
  /// Adds the calls that have reached the node.
  mutating func addCalls(of statistics: HostStatistics) {
    let kinds = [("request", statistics.requests), ("query", statistics.queries)]
    for (kind, calls) in kinds {
      histogram(
        "witan_\(kind)_duration_seconds", "From the check of a \(kind) to its result.",
        calls.served)
    }
    counter("witan_calls_total", "Requests and queries that have ended, by outcome.") { family in
      for (kind, calls) in kinds {
        let refused = Refusal.allCases.map { ($0.label, calls.refused[$0] ?? 0) }
        let others = [("served", calls.served.counts.reduce(0, +)), ("dropped", calls.dropped)]
        for (outcome, count) in others + refused {
          family.sample(count, [("kind", kind), ("outcome", outcome)])
        }
      }
    }
  }

  /// Adds the figures of each member, and of the ten addresses whose clients cause most work.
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

    let heaviest = senders.rates.filter { if case .address = $0.owner { true } else { false } }
      .prefix(10)
    gauge("witan_client_cost_per_second", "The budget that an address uses in a second.") {
      for rates in heaviest {
        $0.sample(rates.cost, [("address", rates.owner.name)])
      }
    }
    gauge("witan_client_bytes_per_second", "The bytes that such an address sends in a second.") {
      for rates in heaviest { $0.sample(rates.bytes, [("address", rates.owner.name)]) }
    }
  }
}

extension Refusal {
  fileprivate var label: String {
    switch self {
    case .busy: "busy"
    case .solverBusy: "solver_busy"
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
