import WitanEvents
import WitanText
import Witan

/// The report of a PBFT cluster: commit latency, views, messages, evidence and rewards.
package struct ClusterReport: EventReport {
  private var monitor: Monitor
  private var viewTimeline = ViewTimeline()
  private var waiting = MempoolHistory()
  private var waits = ClientWaits()
  private var flows: [MessageFlow] = []
  /// By kind: sent, received, lost.
  private var messages = [SIMD3<UInt64>](repeating: .zero, count: 256)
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
    switch event.kind {
    case .messageSent: messages[Int(event.detail)].x += 1
    case .messageReceived: messages[Int(event.detail)].y += 1
    case .messageLost: messages[Int(event.detail)].z += 1
    case .requestSent: waits.recordRequest(of: Int(event.actor.rawValue), at: event.time)
    case .askingEnded: waits.recordEnd(of: Int(event.actor.rawValue), at: event.time)
    default:
      let rounds = monitor.rounds.total
      monitor.record(event)
      if monitor.rounds.total > rounds { waits.recordDecision(at: event.time) }
      viewTimeline.add(event)
      waiting.add(event)
    }
  }

  package let title = "PBFT cluster"

  package var summary: String {
    "\(monitor.machines.count) replicas decided \(Human.count(monitor.rounds.total)) blocks with "
      + "\(Human.count(monitor.totals.requests)) requests and \(Human.count(monitor.totals.claims)) claims in "
      + "\(Human.time(monitor.now)); \(Human.count(events)) events."
  }

  package var blocks: [Page.Block] {
    guard !monitor.machines.isEmpty else {
      return [.text("The events don't name any replica.")]
    }
    var blocks: [Page.Block] = [.figures(figures), .heading("Progress"), .chart(progress)]
    if !waits.requests.isEmpty { blocks.append(.chart(latencies)) }
    let finality = finality
    if finality.constant == nil, !spans.isEmpty { blocks += [.chart(finality), .chart(durations)] }
    if monitor.totals.claims > 0 { blocks.append(.chart(difficulty)) }
    blocks += [
      .chart(waiting.chart), .heading("Views"), .chart(viewTimeline.chart(monitor.roster)),
      .heading("Messages"),
    ]
    blocks += flows.compactMap(\.diagram).map { .chart($0) }
    blocks += [.table(messageTable), .heading("Faults")] + faults
    return blocks + [
      .heading("Replicas"), .table(replicaTable), .heading("Blocks"),
      .table(roundTable),
    ]
  }

  // MARK: Second pass

  /// Selects the messages of a decision with median latency, and those of the first view change
  /// that led to one.
  package mutating func beginSecondPass() -> [EventFilter] {
    let rounds = monitor.rounds.filter { $0.duration != nil }
      .sorted { ($0.duration ?? 0, $0.sequence) < ($1.duration ?? 0, $1.sequence) }
    if !rounds.isEmpty {
      flows.append(flow(of: rounds[rounds.count / 2]))
    }
    let changes = viewTimeline.changes.filter { $0.opened != nil }
    if let change = changes.first(where: { $0.decided != nil }) ?? changes.first,
      let opened = change.opened
    {
      flows.append(
        MessageFlow(
          title: "View change to view \(change.view)",
          times: change.start...max(change.start, change.decided ?? opened), among: monitor.roster,
          about: change.leader))
    }
    return flows.map { EventFilter(times: $0.times) }
  }

  private func flow(of round: Monitor.Round) -> MessageFlow {
    // The proposal was sent before the first replica received it.
    let span = round.duration ?? 0
    return MessageFlow(
      title: "Messages for block \(round.sequence)",
      times: round.decidedAt - span * 2...round.decidedAt + span, sequence: round.sequence,
      among: monitor.roster, about: round.proposer)
  }

  /// The messages that decided a block, or nil if there are none. `read` returns the events of the
  /// run that match a filter.
  package func diagram(
    of block: SequenceNumber, reading read: (EventFilter) throws -> [Event]
  ) rethrows -> SequenceDiagram? {
    guard let round = monitor.rounds.first(where: { $0.sequence == block }) else { return nil }
    var flow = flow(of: round)
    let slot = Event.slot(block)
    flow.add(contentsOf: try read(EventFilter(slots: slot...slot, times: flow.times)))
    return flow.diagram
  }

  package mutating func addInSecondPass(at event: Event) {
    for index in flows.indices { flows[index].add(event) }
  }

  // MARK: Decisions

  private var spans: [Micros] { monitor.rounds.compactMap(\.duration) }

  private var figures: [(value: String, meaning: String)] {
    let (spans, latencies) = (spans.sorted(), waits.latencies.sorted())
    func quantile(_ hundredths: Int, of spans: [Micros]) -> String {
      spans.isEmpty ? "–" : Human.time(spans[min(spans.count * hundredths / 100, spans.count - 1)])
    }
    return [
      (Human.time(waits.longestStall(until: monitor.now)), "longest time without a decision"),
      (quantile(100, of: latencies), "longest wait of a client"),
      (quantile(50, of: latencies), "median from request to reply"),
      (quantile(50, of: spans), "median from proposal to decision"),
      (Human.count(monitor.failures), "view changes"),
      (Human.count(Set(monitor.incidents.map(\.culprit)).count), "replicas convicted"),
    ]
  }

  private var progress: LineChart {
    let rounds = Array(monitor.rounds)
    let every = max(1, rounds.count / 240)
    let points = rounds.indices.filter { $0 % every == 0 }.map {
      LineChart.Point(x: rounds[$0].decidedAt.inSeconds, y: Double(rounds[$0].sequence.rawValue))
    }
    let end = LineChart.Point(
      x: monitor.now.inSeconds, y: Double(rounds.last?.sequence.rawValue ?? 0))
    return LineChart(
      title: "Decided blocks", x: Axis("seconds since the start"), y: Axis("blocks"),
      lines: [.init(name: "", points: [.init(x: 0, y: 0)] + points + [end], .stepped)])
  }

  /// Of many requests, the slowest of each group: a median would hide a view change.
  private var latencies: LineChart {
    let requests = waits.requests.sorted { $0.sent < $1.sent }
    let every = (requests.count + 239) / 240
    let points = stride(from: 0, to: requests.count, by: every).compactMap { start in
      requests[start...].prefix(every).max { $0.latency < $1.latency }
    }
    let line = points.map { LineChart.Point(x: $0.sent.inSeconds, y: $0.latency.inMillis) }
    return LineChart(
      title: "Latency from request to reply",
      note: every == 1 ? "" : "Each point is the slowest of \(every) requests.",
      x: Axis("seconds since the start, when it was sent"), y: Axis("ms"),
      lines: [.init(name: "", points: line, .stepped)])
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

  private var durations: Histogram {
    Histogram(
      title: "Distribution of the time from proposal to decision", x: Axis("ms"),
      sharesOf: "blocks",
      groups: [.init(name: "", values: spans.map { ($0.inMillis, 1) })])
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

  // MARK: Messages, faults and replicas

  private var messageTable: DataTable {
    var table = DataTable(["message", "sent", "received", "lost"])
    let kinds: [(String, UInt8)] = StatementKind.allCases.map { ($0.name, $0.rawValue) }
    for (name, code) in kinds + [("request", 0)] where messages[Int(code)] != .zero {
      let count = messages[Int(code)]
      table.append([.init(name), .count(count.x), .count(count.y), .count(count.z)])
    }
    return table
  }

  private var faults: [Page.Block] {
    guard !monitor.incidents.isEmpty else { return [.text("No fault was proved.")] }
    var table = DataTable(["after", "replica", "fault", "proved by"])
    for incident in monitor.incidents.prefix(Self.mostRows) {
      table.append([
        .time(incident.time), .init("\(incident.culprit)"), .init(incident.deed),
        .init(monitor.roster.label(of: incident.witness)),
      ])
    }
    return [
      .text(
        "witan events FILE monitor --json prints the proofs, which can be verified with the genesis alone."
      ),
      .table(table),
    ]
  }

  private var replicaTable: DataTable {
    var table = DataTable([
      "replica", "mempool at the end", "accuracy", "earned", "slashed", "messages refused",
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
      ])
    }
    return table
  }
}

extension DataTable.Cell {
  static func time(_ span: Micros?) -> Self {
    span.map { .init(Human.time($0), value: Double($0.rawValue)) } ?? .number(nil)
  }
}
