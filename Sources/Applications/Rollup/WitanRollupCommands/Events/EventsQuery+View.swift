import Witan
import WitanEvents
import WitanLaboratory
import WitanLedger
import WitanProgram
import WitanRollupEvents
import WitanText

/// `witan events FILE view`: a validator's state at a time.
extension EventsQuery {
  func printValidator() throws {
    guard let validator = options.node else {
      throw WitanError("view needs a validator", remedy: "give --validator N")
    }
    let memory = options.limit.map { $0 == 0 ? UInt32.max : UInt32(clamping: $0) }
    let view = try ValidatorView(
      of: validator, at: options.instant ?? Micros(.max), in: file,
      memory: memory ?? ValidatorView.usualMemory)
    let slot = view.observed.slots.last?.slot
    let epoch = slot.flatMap { view.observed.epoch(of: $0) }
    let location = slot.map { slot in
      ", in slot \(slot)\(epoch.map { " of epoch \($0)" } ?? "")"
    }
    let instant = options.instant.map { "at \(Human.time($0))" } ?? "at the end"
    output.line("Validator \(validator) \(instant)\(location ?? ""):", style: .strong)
    let facts = facts(of: view)
    let slots = slots(of: view)
    output.record((facts + [Fact("slots", .array(slots.map(\.json)))]).json)
    output.table(facts.table, indent: 2)
    output.line()
    output.table(TextTable(records: slots), indent: 2)
  }

  private func facts(of view: ValidatorView) -> [Fact] {
    let tips = view.tips
    let peers = view.peers
    let names = peers.prefix(12).map(\.description).joined(separator: ", ")
    let partition: JSON = [
      "parts": .count(view.partition.parts),
      "largest": .optional(view.partition.largest, JSON.unsigned),
    ]
    return [
      Fact("validator", view.validator.json),
      Fact("atMillis", .optional(options.instant, JSON.millis)),
      Fact("online", .bool(view.isOnline), "online", cell: presence(of: view)),
      Fact("onlineChangedMillis", .optional(view.changedAt, JSON.millis)),
      Fact("catchingUp", .bool(view.isCatchingUp)),
      Fact(
        "pending", .unsigned(tips.pending), "chains",
        "\(tips.pending.counted("block")) pending, \(tips.proven) proven, \(tips.finalised) final"),
      Fact("proven", .unsigned(tips.proven)), Fact("finalised", .unsigned(tips.finalised)),
      Fact("partition", partition, "network", cell: network(of: view)),
      Fact(
        "peers", .array(peers.map(\.json)), "heard from",
        peers.isEmpty
          ? "no peer" : "\(peers.count.counted("peer")): \(names)\(peers.count > 12 ? ", …" : "")"),
    ]
  }

  private func presence(of view: ValidatorView) -> TextTable.Cell {
    guard let time = view.changedAt else { return .init("always") }
    if !view.isOnline { return .init("no, since \(Human.time(time))", .bad) }
    let rest = view.isCatchingUp ? ", and fetches what it missed" : ""
    return .init("since \(Human.time(time))\(rest)", view.isCatchingUp ? .doubtful : .good)
  }

  private func network(of view: ValidatorView) -> TextTable.Cell {
    let partition = view.partition
    guard partition.parts > 1 else { return .init("whole") }
    let largest = partition.largest.map { ", the largest of \($0)" } ?? ""
    return .init("in \(partition.parts) parts\(largest)", .bad)
  }

  private func slots(of view: ValidatorView) -> [[Fact]] {
    view.observed.slots.map { observed in
      let start = observed.start ?? 0
      let committee = view.observed.committee(of: observed.slot)
      let own = observed.attestations.first { $0.author == view.validator }
      let isMember = committee.contains(view.validator)
      let block = observed.block
      return [
        Fact("slot", .count(observed.slot), "slot", "\(observed.slot)"),
        Fact("epoch", .optional(view.observed.epoch(of: observed.slot), JSON.unsigned)),
        Fact("proposer", observed.proposer.json, "proposer", "\(observed.proposer)"),
        Fact("block", .optional(block, Self.json)),
        Fact(
          nil, .optional(block?.time, JSON.millis), "block after",
          block.map { Human.time($0.time - start) } ?? "never", block == nil ? .bad : nil),
        Fact(
          nil, .count(block?.hops ?? 0), "hops",
          block.map { $0.way == .made ? "its own" : $0.hops.counted("hop") } ?? ""),
        Fact(
          "committee", .count(committee.count), "attestations",
          "[\(observed.attestations.count)/\(committee.count)]", .strong),
        Fact("attestations", .array(observed.attestations.map(Self.json))),
        own.map { .text("its own", "after \(Human.time($0.time - start))", .good) }
          ?? .text("its own", isMember ? "none" : "not a member", isMember ? .doubtful : .faint),
        Fact("number", .optional(observed.number, JSON.unsigned)),
        .text("on L1", observed.number.map { "block \($0)" } ?? ""),
      ]
    }
  }

  private static func json(_ sighting: ObservedMessage) -> JSON {
    [
      "by": .count(sighting.author.rawValue), "atMillis": .millis(sighting.time),
      "hops": .count(sighting.hops),
      "relay": sighting.relay.json,
    ]
  }
}
