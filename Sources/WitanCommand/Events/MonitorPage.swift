import WitanText
import Witan
import WitanCrypto
import WitanEvents
import WitanLedger

/// `witan events FILE monitor`: latency, mempools, accuracy, earnings and faults of a PBFT
/// cluster.
struct MonitorPage {
  let file: String
  let options: EventsOptions

  func print(to output: Output) throws {
    if options.isForPrometheus, output.printsJSON {
      throw Diagnostic("--prometheus and --json exclude each other", remedy: "give one of them")
    }
    if options.follows {
      var feed = MonitorFeed(output)
      return try feed.follow(file)
    }
    let limit = options.limit ?? (output.printsJSON ? 0 : 12)
    var limits = Monitor.Limits()
    limits.rounds = max(limits.rounds, limit == 0 ? Self.mostRounds : min(limit, Self.mostRounds))
    var monitor = Monitor(limits: limits)
    let filter = EventFilter(Monitor.sources, times: 0...(options.instant ?? Micros(.max)))
    try EventsCommand.read(file, [filter], output: output) { event in
      monitor.note(event)
      return true
    }
    guard !monitor.machines.isEmpty else { throw Diagnostic.noReplicas(in: file) }
    guard !options.isForPrometheus else { return output.write(monitor.metrics) }
    output.record(monitor.json)
    output.line(output.paint("After \(Human.time(monitor.now)):", .strong))
    output.table(monitor.facts.table, indent: 2)
    output.line()
    show(monitor, last: limit, output)
  }

  static let mostRounds = 1_000_000

  private func show(_ monitor: Monitor, last limit: Int, _ output: Output) {
    let rounds = limit == 0 ? monitor.rounds[...] : monitor.rounds.suffix(limit)
    if rounds.count < monitor.rounds.total {
      let hidden = Human.count(monitor.rounds.total - UInt64(rounds.count))
      output.line(output.paint("\(hidden) rounds before these: --limit 0 prints all", .faint))
    }
    if !rounds.isEmpty {
      output.table(Table(records: rounds.map(\.facts)))
      output.line()
    }
    output.table(monitor.replicas)
    guard !monitor.alerts.isEmpty || !monitor.incidents.isEmpty else { return }
    output.line()
    for alert in monitor.alerts { output.line(alert.line(output)) }
    for incident in monitor.incidents { output.line(incident.line(output)) }
  }
}

extension Monitor.Alert {
  func line(_ output: Output) -> String {
    let share = Human.decimal(Double(permille) / 10, places: 1)
    return "\(output.paint("alert", .doubtful)) after \(Human.time(time)): "
      + "the accuracy of \(replica) fell to \(share) %"
  }

  var json: JSON {
    [
      "atMillis": .millis(time), "replica": .count(replica.rawValue),
      "accuracy": .number(Double(permille) / 1e3),
    ]
  }
}

extension Monitor.Incident {
  func line(_ output: Output) -> String {
    let size = proof.isEmpty ? "" : " (a proof of \(Human.bytes(proof.count)))"
    return "\(output.paint("fault", .bad)) after \(Human.time(time)): \(culprit) \(deed)"
      + output.paint(size, .faint)
  }
}

extension Monitor {
  var facts: [Fact] {
    let down = machines.values.count { !$0 }
    let durations = Percentiles(rounds.compactMap(\.duration))
    let waiting = mempools.values.map(\.requests).max() ?? 0
    let fullest = Human.decimal(Double(mempools.values.map(\.permille).max() ?? 0) / 10, places: 1)
    let culprits = Set(incidents.map(\.culprit)).sorted()
    return [
      Fact("atMillis", .millis(now)),
      .text(
        "replicas", "\(machines.count)\(down > 0 ? ", \(down) of them down" : "")",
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

  /// A row for each machine. The second machine of twins has no earnings of its own.
  fileprivate var replicas: Table {
    var table = Table([
      .init("replica"), .init(""), .init("waiting", .right), .init("full", .right),
      .init("accuracy", .right), .init("earned", .right), .init("slashed", .right),
      .init("refused", .right),
    ])
    for machine in roster.machines {
      let (id, mempool) = (machine.replica, mempools[machine])
      let isUp = machines[machine] == true
      let (accuracy, earned) = (accuracy[id], earnings[id])
      func amount(_ units: UInt64?) -> String {
        units.flatMap { $0 > 0 ? "\(Amount($0))" : nil } ?? ""
      }
      table.append(
        .init(roster.label(of: machine), .hue(Int(machine.rawValue))),
        .init(isUp ? "up" : "down", isUp ? .good : .bad), .init("\(mempool?.requests ?? 0)"),
        .init("\(Human.decimal(Double(mempool?.permille ?? 0) / 10, places: 1)) %"),
        .init(
          accuracy.map { "\(Human.decimal(Double($0.permille) / 10, places: 1)) %" } ?? "",
          inaccurate.contains(id) ? .bad : nil),
        .init(amount(earned?.earned)), .init(amount(earned?.slashed), .bad),
        .init(refusals[id].map { "\(Human.count($0))×" } ?? "", .doubtful))
    }
    return table
  }

  /// Amounts are in the smallest units.
  fileprivate var json: JSON {
    let all: JSON = [
      "rounds": .array(rounds.map(\.json)),
      "machines": .array(
        roster.machines.map { machine in
          [
            "machine": .string(roster.label(of: machine)),
            "up": .bool(machines[machine] == true),
            "waiting": .unsigned(mempools[machine]?.requests ?? 0),
            "full": .number(Double(mempools[machine]?.permille ?? 0) / 1e3),
          ]
        }),
      "replicas": .array(
        Set(earnings.keys).union(accuracy.keys).union(refusals.keys).sorted().map { id in
          [
            "replica": .count(id.rawValue),
            "accuracy": .optional(accuracy[id]) { .number(Double($0.permille) / 1e3) },
            "earned": .unsigned(earnings[id]?.earned ?? 0),
            "slashed": .unsigned(earnings[id]?.slashed ?? 0),
            "refused": .unsigned(refusals[id] ?? 0),
          ]
        }),
      "alerts": .array(alerts.map(\.json)),
      "incidents": .array(incidents.map(\.json)),
    ]
    return .object(facts.json.members + all.members)
  }
}

extension Monitor.Round {
  var json: JSON { facts.json }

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

extension Monitor.Incident {
  var json: JSON {
    [
      "atMillis": .millis(time), "witness": .count(witness.rawValue),
      "culprit": .count(culprit.rawValue), "detail": .string(deed),
      "proof": .string(Hex.encode(proof)),
    ]
  }
}
