import Testing
import Witan
import WitanPropertyKit
import WitanRollupEvents

@testable import WitanEvents
@testable import WitanReport
@testable import WitanRollupSimulation

struct ValidatorNetworkReportTests {
  /// A run in which all members but the last attest, and each seventh slot is empty.
  private func story(validators: Int, epochs: Int) -> ValidatorNetworkReport {
    var story = ValidatorNetworkReport()
    var events = [Event(.simulationStart, at: 0, value: UInt64(validators))]
    events += (0..<validators).map {
      Event(.meshLink, at: 0, actor: NodeID($0), subject: NodeID(($0 + 1) % validators))
    }
    for slot in 0..<UInt32(4 * epochs) {
      let start = Micros.seconds(12) * UInt64(slot)
      func record(
        _ kind: EventKind, _ seconds: UInt64, _ actor: Int = 0, _ subject: Int = 0,
        _ value: UInt64 = 0
      ) {
        events.append(
          Event(
            kind, at: start + .seconds(seconds), slot: slot, actor: NodeID(actor),
            subject: NodeID(subject),
            value: value))
      }
      let committee = (0..<48).map { (Int(slot) / 4 * 48 + $0) % validators }
      if slot % 4 == 0 {
        record(.epochStart, 0)
        for member in committee { record(.committeeMember, 0, 0, member) }
      }
      record(.slotStart, 0, 0, 0, 12_000_000)
      if slot % 7 != 0 {
        record(.blockProposed, 1, committee[0])
        for member in committee.dropLast() { record(.attestationCreated, 2, member) }
        for member in committee.dropLast() { record(.attestationReceived, 3, member, committee[0]) }
        record(.pendingBlock, 11, committee[0], 0, UInt64(slot))
      }
      record(.slotEnd, 12)
      story.add(contentsOf: events)
      events.removeAll()
    }
    story.add(Event(.simulationEnd, at: .seconds(12) * UInt64(4 * epochs)))
    return story
  }

  private func html(_ story: ValidatorNetworkReport) -> String {
    var page = HTMLDocument(title: "a", summary: story.summary)
    page.append(contentsOf: story.blocks)
    return page.html
  }

  @Test func `the report of a large run stays small`() {
    let page = html(story(validators: 2_500, epochs: 60))
    #expect(page.utf8.count < 1_000_000)
    #expect(page.contains("2,500 validators for 240 slots"))
    #expect(
      page.contains(
        "Each row is the average of 25 validators. Each column is the average of 2 slots."))
    #expect(page.contains("Shows one of 2 validators"))
  }

  @Test func `missed duties are counted`() {
    let page = html(story(validators: 48, epochs: 7))
    // Four of 28 slots were empty and had no duties.
    #expect(page.contains("<dd>24</dd><dt>blocks on L1</dt>"))
    #expect(page.contains("<dd>14.3 %</dd><dt>slots without a block</dt>"))
    #expect(
      page.contains(
        "<td class=\"n\">47</td><td class=\"n\">24</td><td class=\"n\">0</td><td class=\"n\">24</td>"
      ))
  }

  @Test func `the report of events without slots says so`() {
    var story = ValidatorNetworkReport()
    story.add(contentsOf: [
      Event(.simulationStart, at: 0, value: .max), Event(.slotEnd, at: 9, slot: 3),
    ])
    #expect(html(story).contains("The events have no slots"))
  }

  @Test func `the report draws only the first of two networks in a file`() {
    let first = [
      Event(.simulationStart, at: 0, value: 4),
      Event(.meshLink, at: 0, actor: NodeID(2), subject: NodeID(3)),
    ]
    let second = Event(.simulationStart, at: 2, value: 1)
    var mesh = MeshView()
    mesh.add(contentsOf: first + [second])
    #expect(mesh.links.isEmpty && mesh.parts == [0])
    var moments = PartitionHistory()
    moments.add(contentsOf: first + [Event(.slotEnd, at: 1, slot: 0), second])
    moments.add(Event(.slotEnd, at: 3, slot: 1))
    #expect(moments.graph?.moments.map(\.parts) == [[1, 2, 0, 0], [1, 2, 0, 0]])
  }

  @Test func `any events result in a complete page`() {
    let kinds = EventCatalogue.rollup.kinds.filter { !$0.isOfReplicas }
    // Without these events there are no slots and no duties.
    let usual: [EventKind] = [
      .simulationStart, .meshLink, .epochStart, .committeeMember, .slotStart, .blockProposed,
      .slotEnd,
    ]
    property(cases: 60) { draw in
      // Small numbers collide, and the largest ones are out of range.
      func number() -> UInt64 {
        draw.chance(0.1) ? .max - draw.integer(in: 0...1) : draw.integer(in: 0...6)
      }
      var events: [Event] = []
      for _ in 0..<draw.integer(in: 0...80) {
        let kind = draw.pick(draw.chance(0.5) ? usual : kinds) ?? .slotStart
        var event = Event(kind, at: Micros(number()), slot: UInt32(truncatingIfNeeded: number()))
        event.actor = NodeID(Int(truncatingIfNeeded: number()))
        event.subject = NodeID(Int(truncatingIfNeeded: number()))
        // A million validators can be drawn, but take too long for a test.
        event.value = kind == .simulationStart ? draw.integer(in: 0...6) : number()
        event.detail = draw.integer(in: 0...12)
        event.extra = UInt64(truncatingIfNeeded: number())
        events.append(event)
      }
      var story = ValidatorNetworkReport()
      story.add(contentsOf: events.sorted { $0.time < $1.time })
      #expect(html(story).contains("</html>"))
    }
  }
}
