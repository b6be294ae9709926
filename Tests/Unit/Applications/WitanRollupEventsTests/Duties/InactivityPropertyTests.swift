import Testing
import Witan
import WitanDraw
import WitanPropertyKit

@testable import WitanEvents
@testable import WitanRollupEvents
@testable import WitanText

/// A random run with six validators, of which 0 is the trusted node.
private struct AnyRun {
  private(set) var events: [Event] = [Event(.simulationStart, at: 0, value: 6)]
  private static let length: Micros = .seconds(12)
  private var number: UInt32 = 0

  init(_ draw: inout Draw) {
    for epoch in 0..<UInt64(draw.integer(in: 1...5)) {
      let committee = draw.shuffled(Array(0..<6)).prefix(draw.integer(in: 1...5))
      let start = Self.length * UInt64(number)
      events.append(Event(.epochStart, at: start, slot: number, value: epoch))
      for (seat, member) in committee.enumerated() {
        events.append(
          Event(
            .committeeMember, at: start, slot: number, subject: NodeID(member), value: UInt64(seat))
        )
      }
      for _ in 0..<draw.integer(in: 1...3) { addSlot(Array(committee), &draw) }
    }
    if draw.chance(0.7) { events.append(Event(.simulationEnd, at: Self.length * 100)) }
    // Late events are sorted in between others.
    events = events.enumerated().sorted {
      $0.element.time == $1.element.time
        ? $0.offset < $1.offset : $0.element.time < $1.element.time
    }.map(\.element)
  }

  private mutating func add(
    _ kind: EventKind, after span: Micros, _ actor: Int? = nil, to subject: Int? = nil,
    detail: UInt8 = 0
  ) {
    events.append(
      Event(
        kind, at: Self.length * UInt64(number) + span, slot: number,
        actor: actor.map { NodeID($0) } ?? .noNode, subject: subject.map { NodeID($0) } ?? .noNode,
        detail: detail))
  }

  private mutating func addSlot(_ committee: [Int], _ draw: inout Draw) {
    add(.slotStart, after: 0)
    if draw.chance(0.15) { add(.nodeOffline, after: draw.chance(0.5) ? 0 : .seconds(3), to: 0) }
    if draw.chance(0.3) { add(.nodeOnline, after: draw.chance(0.5) ? 0 : .seconds(5), to: 0) }
    let leader = draw.pick(committee) ?? 0
    if draw.chance(0.9) { add(.proposerAssigned, after: 0, to: leader) }
    if draw.chance(0.75) {
      let author = draw.chance(0.8) ? leader : draw.pick(committee) ?? 0
      add(.blockProposed, after: .seconds(1), author, detail: draw.chance(0.1) ? 1 : 0)
      if author != 0, draw.chance(0.8) { add(.blockReceived, after: .seconds(2), author, to: 0) }
      if draw.chance(0.1) { add(.equivocationSeen, after: .seconds(2), 0, to: author) }
      if draw.chance(0.5) { add(.pendingBlock, after: .seconds(13), author) }
      for member in committee { attest(member, &draw) }
    }
    add(.slotEnd, after: Self.length)
    number += 1
  }

  private mutating func attest(_ member: Int, _ draw: inout Draw) {
    guard draw.chance(0.5) else { return }
    let span = Micros.seconds(draw.integer(in: 3...24))
    add(.attestationCreated, after: .seconds(3), member)
    if member != 0, draw.chance(0.7) { add(.attestationReceived, after: span, member, to: 0) }
    if draw.chance(0.4) { add(.attestationOnL1, after: .seconds(13), member) }
  }
}

struct InactivityPropertyTests {
  private func entries(_ report: Inactivity) -> [NodeID: PlainInactivity.Entry] {
    let entries = report.validators.map { entry in
      (
        entry.validator,
        PlainInactivity.Entry(
          proposals: entry.missedProposalsStreak, attestations: entry.missedAttestationsStreak,
          proposedAt: entry.lastBlockProposedAt, attestedAt: entry.lastBlockAttestedAt,
          rates: [entry.missedProposalsRate, entry.missedAttestationsRate],
          why: entry.why.map(\.slot))
      )
    }
    return Dictionary(uniqueKeysWithValues: entries)
  }

  @Test func `the report always matches a direct evaluation of the rules`() {
    property(cases: 300) { draw in
      let run = AnyRun(&draw)
      let count = draw.chance(0.7) ? run.events.count : draw.integer(in: 0...run.events.count)
      let window = draw.integer(in: 1...4)
      var watch = InactivityWatch(trusting: NodeID(0))
      watch.add(contentsOf: run.events[..<count])
      let plain = PlainInactivity(events: Array(run.events[..<count]), node: NodeID(0))
      let expected = plain.entries(window: window)
      draw.cover(atLeast: 0.3, "a validator is listed", when: !expected.isEmpty)
      try expectEqual(entries(watch.report(window: window)), expected)
    }
  }

  @Test func `forgetting slots doesn't change streaks`() {
    property(cases: 200) { draw in
      let run = AnyRun(&draw)
      // Two slots are up to three epochs.
      var (one, other) = (
        InactivityWatch(trusting: NodeID(0)), InactivityWatch(trusting: NodeID(0), memory: 3)
      )
      one.add(contentsOf: run.events)
      other.add(contentsOf: run.events)
      func numbers(_ watch: InactivityWatch) -> [NodeID: PlainInactivity.Entry] {
        entries(watch.report(window: 3)).mapValues { entry in
          var entry = entry
          entry.why = entry.why.suffix(1)
          return entry
        }
      }
      let numbersOfOne = numbers(one)
      try expect(other.report(window: 3).validators.allSatisfy { !$0.why.isEmpty })
      try expectEqual(numbers(other), numbersOfOne)
    }
  }
}
