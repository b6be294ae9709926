import Witan
import WitanEventFiles
import WitanEvents
import WitanLaboratory
import WitanProgram
import WitanRollupEvents
import WitanText

/// `witan events FILE key`: the results of all slots, or the stages of one.
extension EventsQuery {
  package func printKey() throws {
    guard let slots = options.slots, slots.count == 1 else { return try showSlots() }
    try showSteps(of: slots.lowerBound)
  }

  private func read(_ slots: ClosedRange<UInt32>, each body: (Event) -> Void = { _ in }) throws
    -> SlotResults
  {
    var results = SlotResults()
    let filters = [
      EventFilter([.epochStart, .committeeSelected]), EventFilter(.actions, slots: slots),
      EventFilter([.attestationReceived], slots: slots),
    ]
    try readEvents(filters) { event in
      results.add(event)
      body(event)
    }
    return results
  }

  // MARK: One slot

  private func showSteps(of slot: UInt32) throws {
    var steps: [Event] = []
    let results = try read(slot...slot) { event in
      if event.slot == slot, EventKinds.stagesOfSlot.contains(event.kind) { steps.append(event) }
    }
    guard let result = results[slot] else {
      throw WitanError("it has no slot \(slot)", remedy: "leave out --slot to list all", in: file)
    }
    output.record((result.facts + [Fact("events", .array(steps.map(study.events.json)))]).json)
    let location = result.epoch.map { ", in epoch \($0)" } ?? ""
    output.line("Slot \(slot)\(location): \(result.words)", style: .strong)
    var table = TextTable([.init("", .right), .init(""), .init(""), .init("")])
    for event in steps {
      let since = event.time - (result.start ?? 0)
      table.append(
        .init("+\(Human.decimal(Double(since.rawValue) / 1e6, places: 3)) s", .faint),
        .init(event.kind.name, event.style(in: study)), .init(event.parties),
        .init(event.particulars(in: study), .faint))
    }
    output.table(table, indent: 2)
    output.line(
      "  The proposer received \(result.received) of \(result.made.counted("attestation")), "
        + "\(result.receivedInTime) of them in time, from a committee of \(result.committee).")
  }

  // MARK: Many slots

  private func showSlots() throws {
    let starts = EventFilter([.slotStart], slots: options.slots)
    guard let first = try EventReader(path: file, matching: [starts]).next().first?.slot else {
      return output.line("The recording has no slots.")
    }
    let limit = options.limit(for: output)
    let start = UInt32(clamping: Int(first) + options.offset)
    // Read one more slot than is printed, to know whether there are more.
    let next = limit == .max ? Event.noSlot : UInt32(clamping: Int(start) + limit)
    let last = min(next, options.slots?.upperBound ?? Event.noSlot - 1)
    guard start <= last else { return output.line("The recording has no slots after these.") }
    let slots = try read(start...last).slots.filter { $0.start != nil && $0.slot >= start }
    output.show(slots.prefix(limit).map(\.facts))
    if slots.count > limit { output.line(LineWindow(options, output).continuation, style: .faint) }
  }
}

extension SlotResult {
  /// The result as a phrase.
  fileprivate var words: String {
    switch outcome {
    case .running: "still running"
    case .missed: "no block was proposed"
    case .proposed: "the block isn't on L1 yet"
    case .tooFew: "the block had too few attestations"
    case .tooLate: "the block had enough attestations, but too late"
    case .refused: "L1 refused the block"
    case .pending: "block \(number ?? 0) of the pending chain"
    }
  }

  fileprivate var style: TextStyle? {
    switch outcome {
    case .pending: .good
    case .running, .proposed: nil
    case .missed, .tooFew, .tooLate, .refused: .bad
    }
  }

  fileprivate var facts: [Fact] {
    let attestations = [
      Fact("made", .count(made), "made"), Fact("received", .count(received), "received"),
      Fact("inTime", .count(receivedInTime), "in time"),
    ]
    return [
      Fact("slot", .count(slot), "slot", "\(slot)"),
      Fact("epoch", .optional(epoch, JSON.unsigned), "epoch"),
      Fact("startMillis", .optional(start, JSON.millis)),
      Fact("proposer", proposer.json, "proposer", "\(proposer)"),
      Fact("committee", .count(committee)), Fact("attestations", attestations.json),
    ] + attestations.reversed().map { Fact(nil, $0.json, $0.title) } + [
      Fact("proposedMillis", .optional(proposedAt, JSON.millis)),
      Fact(
        "submittedMillis", .optional(submittedAt, JSON.millis), "sent after",
        submittedAt.map { Human.time($0 - (start ?? 0)) }),
      Fact("number", .optional(number, JSON.unsigned), "block"),
      Fact("outcome", .string(outcome.rawValue), "result", nil, style),
    ]
  }
}
