import WitanEvents
import WitanProgram
import WitanText

extension Monitor {
  package var facts: [Fact] {
    let down = machines.values.count { !$0 }
    let durations = Percentiles(rounds.compactMap(\.duration))
    let waiting = mempools.values.map(\.requests).max() ?? 0
    let fullest = Human.decimal(Double(mempools.values.map(\.permille).max() ?? 0) / 10, places: 1)
    let culprits = Set(incidents.map(\.culprit)).sorted()
    return [
      Fact("atMillis", .millis(now)),
      .text(
        "replicas", "\(roster.replicaCount)\(down > 0 ? ", \(down) of them down" : "")",
        down > 0 ? .doubtful : nil),
      Fact(
        "decided", .unsigned(rounds.total), "decided",
        "\(rounds.total.counted("block")) with \(totals.requests.counted("request")), "
          + "\(Human.number(requestsPerSecond)) per second"),
      Fact(
        "givenUp", .unsigned(failures), failures > 0 ? "view changes" : nil,
        failures.counted("view"), .doubtful),
      Fact("requests", .unsigned(totals.requests)),
      Fact("requestsPerSecond", .number(requestsPerSecond)),
      Fact(
        "durationMillis", .percentiles(durations), durations == nil ? nil : "commit latency",
        durations?.text),
      Fact(
        "claims", .unsigned(totals.claims), totals.claims > 0 ? "proved" : nil,
        "\(totals.claims.counted("claim")) of difficulty \(Human.count(totals.difficulty))"),
      Fact("difficulty", .unsigned(totals.difficulty)),
      .text(
        "mempool", "\(waiting.counted("request")) in the fullest one, \(fullest) % of its capacity"),
      Fact("alerted", .unsigned(alerts.total), alerts.total > 0 ? "alerts" : nil, nil, .doubtful),
      Fact(
        "convicted", .array(culprits.map { .count($0.rawValue) }),
        culprits.isEmpty ? nil : "convicted", culprits.map(\.description).joined(separator: ", "),
        .bad),
    ]
  }
}

extension Monitor.Round {
  var facts: [Fact] {
    [
      Fact("sequence", .unsigned(sequence.rawValue), "block", "#\(sequence)", .strong),
      Fact("view", .unsigned(view.rawValue), "view"),
      Fact("proposer", .count(proposer.rawValue)),
      .text("proposer", "\(proposer)", .hue(Int(proposer.rawValue))),
      Fact("decidedMillis", .millis(decidedAt), "decided after", Human.time(decidedAt)),
      Fact(
        "durationMillis", .optional(duration, JSON.millis), "latency",
        duration.map(Human.time) ?? "?"),
      Fact("participants", .count(participants), "commits"),
      Fact("requests", .count(requests), "requests"),
      Fact("claims", .count(claims), "claims"),
      Fact("difficulty", .unsigned(difficulty), "difficulty"),
    ]
  }
}
