import Testing
import Witan
import WitanDraw
import WitanPropertyKit
import WitanRollupSimulation
import WitanTestSupport

@testable import WitanEventFiles
@testable import WitanEvents
@testable import WitanRollupEvents

struct ViewTests {
  @Test func `a validator's view is the same from a database, a log and single events`() {
    property(cases: 25) { draw in
      let events = try draw("events", ToyNetwork.histories(slots: 0...14))
      let folder = try TemporaryFolder()
      let writer = try EventWriter(path: folder.path("a.sqlite"), of: .rollup)
      writer.write(events[...])
      // Also read the file before it is finished.
      if draw.chance(0.5) { try writer.finish() } else { writer.flush() }
      var log = EventLog()
      log.append(contentsOf: events)
      for _ in 0..<4 {
        let validator = NodeID(draw.integer(in: 0...7))
        let time = draw.pick(events)?.time ?? 0
        let memory = draw.integer(in: 1...6) as UInt32
        var view = ValidatorView(of: validator, memory: memory)
        view.add(contentsOf: events.prefix { $0.time <= time })
        let asked = try ValidatorView(
          of: validator, at: time, in: folder.path("a.sqlite"), memory: memory)
        #expect(asked.differences(from: view) == [])
        #expect(log.view(of: validator, at: time, memory: memory).differences(from: view) == [])
      }
    }
  }

  @Test func `a reader returns exactly the matching events`() throws {
    // More events than a reader takes at once.
    var draw = Draw(seed: 5)
    let events = (0..<21_000).map { (number: Int) -> Event in
      let kinds: [EventKind] =
        draw.chance(0.9) ? [.attestationReceived, .messageReceived] : EventCatalogue.rollup.kinds
      let kind = draw.pick(kinds) ?? .messageReceived
      return Event(
        kind, at: Micros(UInt64(number / 3)), slot: UInt32(number / 420),
        actor: NodeID(draw.integer(in: 0...200)), subject: NodeID(draw.integer(in: 0...200)))
    }
    let folder = try TemporaryFolder()
    let writer = try EventWriter(path: folder.path("a.sqlite"), of: .rollup)
    writer.write(events[...])
    let filters: [[EventFilter]] = [
      [EventFilter(node: NodeID(7))],
      [EventFilter(.actions, node: NodeID(7))],
      [EventFilter([.slotStart, .blockReceived], slots: 20...24)],
      [EventFilter([.slotStart], slots: 20...24)],
      [EventFilter(slots: 30...30, node: NodeID(9))],
      [EventFilter(node: NodeID(7), times: 5_000...6_800), EventFilter([.slotEnd])],
      [EventFilter(times: 6_990...20_000)],
      [EventFilter([.nodeSynced])],
      [],
    ]
    for isFinished in [false, true] {
      if isFinished { try writer.finish() } else { writer.flush() }
      for filter in filters {
        let reader = try EventReader(path: folder.path("a.sqlite"), matching: filter)
        var found: [Event] = []
        while case let more = try reader.next(), !more.isEmpty { found += more }
        #expect(found == events.filter { filter.contains($0) }, "\(filter)")
      }
    }
  }

  @Test func `a message concerns only its receiver`() {
    let (r1, r2) = (NodeID(1), NodeID(2))
    let heard = Event(.messageReceived, at: 0, actor: r1, subject: r2)
    #expect(heard.concerns(r1) && !heard.concerns(r2))
    let seen = Event(.attestationReceived, at: 0, actor: r1, subject: r2)
    #expect(seen.concerns(r2) && !seen.concerns(r1))
    // A finding doesn't concern its subject.
    let proved = Event(.evidenceFound, at: 0, actor: r1, subject: r2)
    #expect(proved.concerns(r1) && !proved.concerns(r2))
    #expect(Event(.nodeOffline, at: 0, subject: r2).concerns(r2))
  }

  @Test func `no attestation is missed where no block was seen`() throws {
    var book = DutyBook(observer: NodeID(0))
    let events = [
      Event(.epochStart, at: 0, slot: 8, value: 2),
      Event(.committeeMember, at: 0, slot: 8, subject: NodeID(0)),
      Event(.committeeMember, at: 0, slot: 8, subject: NodeID(1)),
      Event(.committeeMember, at: 0, slot: 8, subject: NodeID(2)),
      Event(.slotStart, at: 0, slot: 8),
      Event(.blockReceived, at: 1, slot: 8, actor: NodeID(2), subject: NodeID(0)),
      Event(.attestationCreated, at: 2, slot: 8, actor: NodeID(0)),
      Event(.attestationReceived, at: 3, slot: 8, actor: NodeID(2), subject: NodeID(0), value: 1),
      // Messages to other validators.
      Event(.attestationReceived, at: 3, slot: 8, actor: NodeID(1), subject: NodeID(2), value: 1),
      Event(.slotStart, at: 10, slot: 9),
      Event(.blockReceived, at: 11, slot: 9, actor: NodeID(0), subject: NodeID(1)),
      Event(.slotStart, at: 20, slot: 10),
      Event(.pendingBlock, at: 30, slot: 10, actor: NodeID(1), value: 5),
      Event(.attestationOnL1, at: 30, slot: 10, actor: NodeID(1), subject: NodeID(1)),
      Event(.simulationEnd, at: 40),
    ]
    for event in events { book.add(event) }
    let epoch = try #require(book.views(seenBy: NodeID(0)).first)
    #expect(epoch.blocks == 2)
    #expect(epoch.members.map(\.attestationsDue) == [2, 1, 1])
    // A proposer's own attestation isn't due, and doesn't count as seen.
    #expect(epoch.members.map(\.seenByGossip) == [1, 0, 0])
    #expect(epoch.members.map(\.seenOnL1) == [0, 0, 0])
    #expect(epoch.members.map(\.attestationsMissed) == [1, 1, 1])
    #expect([epoch].totals.map(\.validator) == [NodeID(1), NodeID(2), NodeID(0)])
  }

  @Test func `discrepancies are attestations that only one validator received`() {
    let events = [
      Event(.attestationCreated, at: 1, slot: 1, actor: NodeID(1)),
      Event(.attestationCreated, at: 1, slot: 1, actor: NodeID(2)),
      Event(.attestationCreated, at: 1, slot: 1, actor: NodeID(3)),
      Event(.attestationReceived, at: 4, slot: 1, actor: NodeID(1), subject: NodeID(0), extra: 2),
      Event(.attestationOnL1, at: 9, slot: 1, actor: NodeID(3)),
    ]
    var everybody = ObservedSlots()
    var one = ObservedSlots(of: NodeID(0))
    everybody.add(contentsOf: events)
    one.add(contentsOf: events)
    let differences = one.discrepancies(with: everybody)
    #expect(differences.map(\.attester) == [NodeID(2)])
    #expect(differences[0].first == nil && differences[0].second?.time == 1)
    #expect(everybody.discrepancies(with: one).map(\.first?.time) == [1])
    #expect(one.discrepancies(with: one) == [])
  }

  @Test func `a timeline counts each attestation once`() {
    let events = [
      Event(.epochStart, at: 0, slot: 1),
      Event(.committeeSelected, at: 0, slot: 1, extra: 48),
      Event(.slotStart, at: 10, slot: 1),
      Event(.blockReceived, at: 12, slot: 1, actor: NodeID(3), subject: NodeID(5)),
      Event(.attestationReceived, at: 13, slot: 1, actor: NodeID(3), subject: NodeID(5)),
      Event(.attestationReceived, at: 14, slot: 1, actor: NodeID(3), subject: NodeID(5)),
      Event(.attestationReceived, at: 14, slot: 1, actor: NodeID(5), subject: NodeID(3)),
      Event(.attestationCreated, at: 15, slot: 1, actor: NodeID(5)),
      Event(.attestationCreated, at: 15, slot: 1, actor: NodeID(4)),
      Event(.blockVerified, at: 16, slot: 1, actor: NodeID(3), subject: NodeID(5)),
      Event(.l1Finalized, at: 40, slot: 1, actor: NodeID(3)),
    ]
    var own = Timeline(of: NodeID(5), slots: 1...1)
    let entries = events.compactMap { own.add($0) }
    #expect(entries.map(\.event) == [0, 1, 2, 3, 4, 5, 7, 10].map { events[$0] })
    #expect(entries.map(\.attestations) == [nil, nil, nil, nil, 1, nil, 2, nil])
    #expect(entries.dropFirst(2).allSatisfy { $0.committee == 48 })
    #expect(entries.last?.sinceStart == 30)
    var all = Timeline()
    #expect(
      events.compactMap { all.add($0) }.map(\.attestations) == [nil, nil, nil, 1, 2, nil, nil])
  }

  @Test func `a timeline's filters select all events that it needs`() {
    property(cases: 25) { draw in
      let events = try draw("events", ToyNetwork.histories(slots: 0...8))
      let validator = draw.chance(0.3) ? nil : NodeID(draw.integer(in: 0...6))
      let slots: ClosedRange<UInt32>? = draw.chance(0.3) ? nil : 2...4
      var (all, some) = (
        Timeline(of: validator, slots: slots), Timeline(of: validator, slots: slots)
      )
      let sources = all.sources
      let told = events.compactMap { all.add($0) }
      #expect(told == events.filter { sources.contains($0) }.compactMap { some.add($0) })
    }
  }

  @Test func `a slot's result follows from its events`() {
    func result(_ events: Event...) -> SlotResult? {
      var results = SlotResults()
      results.add(Event(.slotStart, at: 10, slot: 1, value: 100))
      results.add(contentsOf: events)
      return results[1]
    }
    let proposed = Event(.blockProposed, at: 11, slot: 1, actor: NodeID(2))
    let late = Event(.l1Submission, at: 60, slot: 1, actor: NodeID(2), detail: 1)
    #expect(result()?.outcome == .running)
    #expect(result(Event(.slotEnd, at: 110, slot: 1))?.outcome == .missed)
    #expect(result(proposed)?.outcome == .proposed)
    #expect(result(proposed, late)?.outcome == .tooLate)
    #expect(result(proposed, Event(.pendingBlock, at: 120, slot: 1, value: 7))?.number == 7)
    let counted = result(
      proposed, Event(.attestationCreated, at: 12, slot: 1, actor: NodeID(2)),
      Event(.attestationReceived, at: 60, slot: 1, actor: NodeID(3), subject: NodeID(2)),
      Event(.attestationReceived, at: 61, slot: 1, actor: NodeID(4), subject: NodeID(2)),
      Event(.attestationReceived, at: 20, slot: 1, actor: NodeID(4), subject: NodeID(3)))
    #expect(counted?.received == 3 && counted?.receivedInTime == 2 && counted?.made == 1)
  }
}

extension ValidatorView {
  /// The members in which two views differ.
  fileprivate func differences(from other: ValidatorView) -> [String] {
    var differences: [String] = []
    func compare<Value: Equatable>(_ name: String, _ value: (ValidatorView) -> Value) {
      let (left, right) = (value(self), value(other))
      if left != right { differences.append("\(name): \(left), not \(right)") }
    }
    compare("online") { $0.isOnline }
    compare("since") { $0.changedAt }
    compare("catching up") { $0.isCatchingUp }
    compare("tips") { $0.tips }
    compare("partition") { $0.partition }
    compare("slots") { $0.observed.slots }
    compare("peers") { $0.peers }
    compare("epochs") { $0.observed.epochNumbers }
    compare("committees") { view in view.observed.slots.map { view.observed.committee(of: $0.slot) }
    }
    return differences
  }
}
