import Witan
import WitanEvents
import WitanReport
import WitanRollupEvents
import WitanText

/// The report of a network of validators. Charts combine slots and validators of long runs, so
/// that the page stays small.
package struct ValidatorNetworkReport: EventReport {
  private var history = SlotHistory()
  /// The duties as they really were, without any node's view.
  private var duties = DutyBook(observer: .noNode)
  private var moments = PartitionHistory()
  private var slashing = SlashingSection()

  package init() {}

  package mutating func add(_ event: Event) {
    history.add(event)
    duties.add(event)
    moments.add(event)
    slashing.add(event)
  }

  package let title = "Rollup validators"

  package var summary: String {
    let slots = history.slots.count
    return "\(Human.count(history.validators)) validators for \(Human.count(slots)) slots, "
      + "\(Human.time(history.end)) in total; \(Human.count(history.events)) events."
  }

  package var blocks: [HTMLDocument.Block] {
    guard !history.slots.isEmpty else {
      return [.text("The events have no slots.")]
    }
    var blocks = slashing.warnings
    blocks += [.figures(figures), .heading("Blocks"), .chart(fates), .chart(chains)]
    if history.failures > 0 { blocks.append(.chart(gaps)) }
    blocks += [
      .heading("Attestations"), .chart(attestations), .chart(arrivals), .chart(collecting),
    ]
    blocks += [.heading("Network")]
    if let graph = moments.graph { blocks.append(.chart(graph)) }
    blocks += [.chart(presence), .chart(reach)]
    blocks.append(.heading("Slashing"))
    blocks += slashing.blocks
    return blocks + [
      .heading("Slots"), .table(slotTable), .heading("Validators"),
      .table(validatorTable),
    ]
  }

  private var figures: [(value: String, meaning: String)] {
    let percent = { (share: Double?) in share.map(NumberForm.percent.text) ?? "–" }
    let number = { (value: Double?) in value.map { Human.decimal($0, places: 1) } ?? "–" }
    let onL1 = history.slots.count - history.failures
    return [
      slashing.figure,
      ("\(NumberForm.plain.text(history.longestGap.inSeconds)) s", "longest time without a block"),
      (percent(history.failureRate), "slots without a block"),
      (Human.count(onL1), "blocks on L1"),
      (Human.count(history.finalised.last?.number ?? 0), "blocks final"),
      (number(history.meanAttestations), "attestations per block"),
      (
        history.meanCollecting.map { Human.time(nanoseconds: $0 * 1e6) } ?? "–",
        "from the proposal to enough attestations"
      ),
    ]
  }

  // MARK: Blocks

  /// Best outcome first.
  private static let outcomes: [SlotResult.Outcome] = [
    .pending, .proposed, .refused, .tooLate, .tooFew, .missed, .running,
  ]

  /// Slots in a row with the same outcome are one entry.
  private var fates: LaneChart {
    var entries: [LaneChart.Entry] = []
    let slots = history.slots
    let lanes = Self.outcomes.filter { outcome in slots.contains { $0.result.outcome == outcome } }
    for (position, slot) in slots.enumerated() {
      let fate = Self.outcomes.firstIndex(of: slot.result.outcome) ?? 0
      let lane = lanes.firstIndex(of: slot.result.outcome) ?? 0
      if let last = entries.last, last.kind == fate {
        entries[entries.count - 1].until = Double(position + 1)
      } else {
        entries.append(
          .init(lane: lane, from: Double(position), until: Double(position + 1), kind: fate))
      }
    }
    for index in entries.indices {
      let first = Int(entries[index].from)
      let last = Int(entries[index].until ?? 1) - 1
      let name = Self.outcomes[entries[index].kind].rawValue
      let slots = first == last ? "slot \(first)" : "slots \(first) to \(last)"
      entries[index].tip = "\(slots): \(name)"
    }
    // Draw the first changes only. The next chart shows how often slots failed.
    let most = 2_000
    return LaneChart(
      title: "Slot results",
      note: entries.count > most ? "Shows the first \(Human.count(most)) changes." : "",
      x: Axis("slot", covering: [0, Double(history.slots.count)]),
      lanes: lanes.map { $0 == .pending ? "on L1" : $0 == .missed ? "no proposal" : $0.rawValue },
      kinds: [], entries: Array(entries.prefix(most)))
  }

  private var chains: LineChart {
    func line(_ name: String, _ tips: [SlotHistory.Tip]) -> LineChart.Line {
      let every = max(1, tips.count / 200)
      let points = tips.enumerated().filter {
        $0.offset % every == 0 || $0.offset == tips.count - 1
      }
      .map { LineChart.Point(x: $0.element.time.inSeconds, y: Double($0.element.number)) }
      let end = LineChart.Point(x: history.end.inSeconds, y: points.last?.y ?? 0)
      return .init(name: name, points: [.init(x: 0, y: 0)] + points + [end], .stepped)
    }
    return LineChart(
      title: "Blocks by state", x: Axis("seconds since the start"),
      y: Axis("number of blocks"),
      lines: [
        line("pending", history.pending), line("proven", history.proven),
        line("final", history.finalised),
      ])
  }

  private var gaps: Histogram {
    Histogram(
      title: "Gaps between blocks", x: Axis("slots in a row"), sharesOf: "gaps",
      groups: [.init(name: "", values: history.gaps)])
  }

  // MARK: Attestations

  private var attestations: HeatMap {
    let duties = DutyTable(duties.views(seenBy: nil))
    return HeatMap(
      title: "Attestations made, by validator and slot",
      note:
        "Blank where no attestation was due: the validator wasn't in the committee, or there was "
        + "no single valid block." + duties.note,
      axes: ("validator", "slot"), rows: duties.rows, columns: duties.columns,
      values: duties.shares, as: .percent, colors: .verdict)
  }

  /// The number of attestations at the proposer over the time of a slot.
  private var arrivals: LineChart {
    let slots = history.slots.filter(\.isProposed)
    let length = slots.map { $0.result.duration.inSeconds }.max() ?? 1
    let times = (0...60).map { length * Double($0) / 60 }
    let counts = slots.map { slot in
      let start = (slot.result.start ?? 0).inSeconds
      let arrivals = slot.record.arrivals.map { $0.inSeconds - start }.sorted()
      var passed = 0
      return times.map { time in
        while passed < arrivals.count, arrivals[passed] <= time { passed += 1 }
        return Double(passed)
      }
    }
    func quantile(_ share: Double, at index: Int) -> Double {
      let sorted = counts.map { $0[index] }.sorted()
      return sorted.isEmpty ? 0 : sorted[Int(Double(sorted.count - 1) * share)]
    }
    let medians = times.indices.map { LineChart.Point(x: times[$0], y: quantile(0.5, at: $0)) }
    let band = LineChart.Band(
      name: "central 80 % of slots",
      points: times.indices.map { (times[$0], quantile(0.1, at: $0)...quantile(0.9, at: $0)) })
    return LineChart(
      title: "Attestations received by the proposer",
      x: Axis("seconds since the slot began"), y: Axis("attestations"),
      lines: [.init(name: "median", points: medians)], bands: [band],
      limits: [
        .height("required", Double(slots.map(\.record.threshold).max() ?? 0)),
        .position("deadline", (slots.first?.result.deadline ?? 0).inSeconds),
      ])
  }

  private var collecting: Histogram {
    let spans = history.slots.compactMap {
      $0.record.collecting.map { ($0.inSeconds * 10).rounded() / 10 }
    }
    return Histogram(
      title: "From the proposal to enough attestations", x: Axis("seconds"),
      sharesOf: "attested blocks",
      groups: [.init(name: "", values: spans.map { ($0, 1) })])
  }

  // MARK: Network

  private var presence: LineChart {
    let slots = history.slots
    let every = max(1, slots.count / 200)
    func line(_ name: String, _ count: (SlotHistory.Slot) -> Int) -> LineChart.Line {
      let points = stride(from: 0, to: slots.count, by: every).map {
        LineChart.Point(x: Double($0), y: Double(count(slots[$0])))
      }
      return .init(name: name, points: points)
    }
    return LineChart(
      title: "Online validators", x: Axis("slot"), y: Axis("validators"),
      lines: [
        line("all validators", \.record.available), line("of the committee", \.record.session),
      ])
  }

  private var reach: Histogram {
    let values = history.reaches.sorted { $0.key < $1.key }
    return Histogram(
      title: "Block propagation time", x: Axis("seconds"), sharesOf: "arrivals",
      groups: [.init(name: "", values: values.map { (Double($0.key) / 100, Double($0.value)) })])
  }

  // MARK: Tables

  private static let mostRows = 400

  private var slotTable: DataTable {
    var table = DataTable([
      "slot", "proposer", "result", "transactions", "attestations", "required",
      "attested after",
      "online",
    ])
    // If there are many slots, list those without a block.
    let isShort = history.slots.count <= Self.mostRows
    for slot in history.slots.filter({ isShort || !$0.isFilled }).prefix(Self.mostRows) {
      table.append([
        .count(slot.result.slot), .init("\(slot.result.proposer)"),
        .init(slot.result.outcome.rawValue),
        .count(slot.record.transactions), .count(slot.result.made),
        .count(slot.record.threshold),
        slot.record.collecting.map { .init(Human.time($0), value: $0.inSeconds) } ?? .number(nil),
        .count(slot.record.available),
      ])
    }
    return table
  }

  private var validatorTable: DataTable {
    var table = DataTable(["validator", "duties", "attested", "missed", "missed share", "proposed"])
    let proposals = Dictionary(grouping: history.slots.filter(\.isProposed), by: \.result.proposer)
    for total in duties.views(seenBy: nil).totals.prefix(Self.mostRows) {
      let due = total.attestationsDue
      let missed = total.attestationsMissed
      let share = total.missedShare
      table.append([
        .count(total.validator.rawValue), .count(due), .count(due - missed), .count(missed),
        .init(NumberForm.percent.text(share), value: share, share: share),
        .count(proposals[total.validator]?.count ?? 0),
      ])
    }
    return table
  }
}
