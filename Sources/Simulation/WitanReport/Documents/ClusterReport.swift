import Witan
import WitanEvents
import WitanText

/// The report of a PBFT cluster: its verdict, its timeline, and tables of replicas and blocks.
package struct ClusterReport: EventReport {
  private var monitor: Monitor
  private var timeline = ClusterTimeline()
  private var waiting = MempoolHistory()
  private var waits = ClientWaits()

  private var events = 0

  /// Of a longer run, the last rounds are kept.
  private static let mostRounds = 100_000
  private static let mostRows = 400

  package init() {
    var limits = Monitor.Limits()
    limits.rounds = Self.mostRounds
    monitor = Monitor(limits: limits)
  }

  package mutating func add(_ event: Event) {
    events += 1
    timeline.add(event)
    switch event.content {
    case .requestSent(_, _, isUnawaited: false):
      waits.recordRequest(of: Int(event.actor.rawValue), at: event.time)
    case .askingEnded: waits.recordEnd(of: Int(event.actor.rawValue), at: event.time)
    default:
      let rounds = monitor.rounds.total
      monitor.record(event)
      if monitor.rounds.total > rounds { waits.recordDecision(at: event.time) }

      waiting.add(event)
    }
  }

  package let title = "PBFT cluster"

  package var summary: String {
    "\(monitor.roster.replicaCount) replicas decided \(Human.count(monitor.rounds.total)) blocks with "
      + "\(Human.count(monitor.totals.requests)) requests and \(Human.count(monitor.totals.claims)) claims in "
      + "\(Human.time(monitor.now)); \(Human.count(events)) events."
  }

  package var blocks: [HTMLDocument.Block] {
    guard !monitor.machines.isEmpty else {
      return [.text("The events don't name any replica.")]
    }
    var blocks = [verdict, .timeline(timeline), .figures(figures), .heading("Replicas")]
    blocks += [.table(replicaTable), .heading("Blocks"), .chart(finality), .chart(waiting.chart)]
    if monitor.totals.claims > 0 { blocks.append(.chart(difficulty)) }
    return blocks + [.table(roundTable), .heading("Traffic"), .table(messageTable)]
  }

  private var verdict: HTMLDocument.Block {
    let good = "Safe and live: no checker found a violation."
    return timeline.verdict.headline.map(HTMLDocument.Block.warning)
      ?? .text(timeline.verdict.isJudged ? good : "The run is unfinished, and has no verdict.")
  }

  // MARK: Decisions

  private var spans: [Micros] { monitor.rounds.compactMap(\.duration) }

  private var figures: [(value: String, meaning: String)] {
    let spans = spans.sorted()
    let latencies = waits.latencies.sorted()
    func quantile(_ hundredths: Int, of spans: [Micros]) -> String {
      spans.isEmpty ? "–" : Human.time(spans[min(spans.count * hundredths / 100, spans.count - 1)])
    }
    return [
      (Human.time(waits.longestStall(until: monitor.now)), "longest time without a decision"),
      (Human.time(waits.longestWait(until: monitor.now)), "longest wait of a client"),
      (quantile(50, of: latencies), "median from request to reply"),
      (quantile(50, of: spans), "median from proposal to decision"),
      (Human.count(monitor.failures), "leaders suspected"),
      (Human.count(Set(monitor.incidents.map(\.culprit)).count), "replicas convicted"),
    ]
  }

  private var finality: LineChart {
    line("time from proposal to decision", Axis("ms")) { $0.duration?.inMillis }
  }

  private var difficulty: LineChart {
    line("difficulty of proved claims", Axis("solver steps")) { Double($0.difficulty) }
  }

  /// A value per block; of many blocks, the median and the central 80 % of each group.
  private func line(
    _ title: String, _ axis: Axis, _ value: (Monitor.Round) -> Double?
  ) -> LineChart {
    let points = monitor.rounds.compactMap { round in
      value(round).map { (Double(round.sequence.rawValue), $0) }
    }
    let every = max(1, (points.count + 239) / 240)
    let groups = stride(from: 0, to: points.count, by: every).map { start in
      let group = points[start..<min(start + every, points.count)]
      return (x: group[start].0, heights: group.map(\.1).sorted())
    }
    func height(_ heights: [Double], _ share: Double) -> Double {
      heights[Int(Double(heights.count - 1) * share)]
    }
    let band = LineChart.Band(
      name: "central 80 %",
      points: groups.map { ($0.x, height($0.heights, 0.1)...height($0.heights, 0.9)) })
    let medians = groups.map { LineChart.Point(x: $0.x, y: height($0.heights, 0.5)) }
    return LineChart(
      title: title, note: every == 1 ? "" : "Each point is the median of \(every) blocks.",
      x: Axis("block"), y: axis,
      lines: [.init(name: every == 1 ? "" : "median", points: medians)],
      bands: every == 1 ? [] : [band])
  }

  private var roundTable: DataTable {
    var table = DataTable([
      "block", "view", "proposer", "decided at", "after its proposal", "commits", "requests",
      "claims",
      "difficulty",
    ])
    // If there are many blocks, list the slowest ones.
    var rounds = Array(monitor.rounds)
    if rounds.count > Self.mostRows {
      rounds.sort { ($1.duration ?? 0, $0.sequence) < ($0.duration ?? 0, $1.sequence) }
    }
    for round in rounds.prefix(Self.mostRows) {
      table.append([
        .count(round.sequence.rawValue), .count(round.view.rawValue), .init("\(round.proposer)"),
        .time(round.decidedAt), .time(round.duration), .count(round.participants),
        .count(round.requests), .count(round.claims), .count(round.difficulty),
      ])
    }
    return table
  }

  // MARK: Messages and replicas

  private var messageTable: DataTable {
    var table = DataTable([
      "message", "copies sent", "received", "lost or invalid", "not arrived at the end",
      "duplicates",
    ])
    for (code, count) in timeline.messages.counts.enumerated() where count.sent > 0 {
      let numbers = [count.sent, count.received, count.lost, count.pending, count.duplicates]
      let name = StatementKind(rawValue: UInt8(code))?.name ?? "request"
      table.append([.init(name)] + numbers.map { .count($0) })
    }
    return table
  }

  private var replicaTable: DataTable {
    var table = DataTable([
      "replica", "mempool at the end", "accuracy", "earned", "slashed", "messages refused",
      "convicted",
    ])
    for machine in monitor.roster.machines.prefix(Self.mostRows) {
      let id = machine.replica
      let share = monitor.accuracy[id].map { Double($0.permille) / 1e3 }
      table.append([
        .init(monitor.roster.label(of: machine)),
        .count(monitor.mempools[machine]?.requests ?? 0), .number(share, as: .percent),
        .number(Double(monitor.earnings[id]?.earned ?? 0) / 1e6),
        .number(Double(monitor.earnings[id]?.slashed ?? 0) / 1e6),
        .count(monitor.refusals[id] ?? 0),
        .init(monitor.incidents.first { $0.culprit == id }?.deed ?? "no"),
      ])
    }
    return table
  }
}

extension DataTable.Cell {
  package static func time(_ span: Micros?) -> Self {
    span.map { .init(Human.time($0), value: Double($0.rawValue)) } ?? .number(nil)
  }
}
