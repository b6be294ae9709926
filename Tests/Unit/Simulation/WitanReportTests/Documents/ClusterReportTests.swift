import Foundation
import Testing
import Witan
import WitanText

@testable import WitanEvents
@testable import WitanReport

struct ClusterReportTests {
  /// Replicas that receive prepares after 10 ms, except for a lost one, and decide a block every
  /// 40 ms.
  private func events(replicas: Int, blocks: UInt64) -> [Event] {
    var events = (0..<replicas).map {
      Event(.machinePresent(name: ReplicaID(UInt32($0)), isByzantine: false), at: 0, by: NodeID($0))
    }
    for number in 1...blocks {
      let start = Micros.milliseconds(40) * number
      func record(_ event: ClusterEvent, _ millis: UInt64, _ actor: Int) {
        events.append(Event(event, at: start + .milliseconds(millis), by: NodeID(actor)))
      }
      let block = SequenceNumber(number)
      let digest = ShortDigest(rawValue: number)
      let prepare = MessageSummary(kind: .prepare, sequence: block, digest: digest)
      record(.proposalAccepted(sequence: block, digest: digest, view: 0), 0, 0)
      for replica in 0..<replicas { record(.messageSent(prepare, receiver: .noNode), 1, replica) }
      for from in 0..<replicas {
        for to in 0..<replicas where to != from {
          let fate = (from, to) == (0, 1) ? ClusterEvent.messageLost : ClusterEvent.messageReceived
          record(fate(prepare, NodeID(from)), 11, to)
        }
      }
      let decision = ClusterEvent.decided(
        sequence: block, digest: digest, view: 0, proposer: 0, seats: [])
      for replica in 0..<replicas { record(decision, 20 + number % 3, replica) }
    }
    return events
  }

  private func story(_ events: [Event]) -> ClusterReport {
    var story = ClusterReport()
    story.add(contentsOf: events)
    return story
  }

  private func html(_ story: ClusterReport) -> String {
    var page = HTMLDocument(title: "a", summary: story.summary)
    page.append(contentsOf: story.blocks)
    return page.html
  }

  @Test func `the timeline relates each arrival to its sending`() {
    var timeline = ClusterTimeline()
    timeline.add(contentsOf: events(replicas: 4, blocks: 5))
    #expect(
      timeline.messages.counts[Int(StatementKind.prepare.rawValue)]
        == .init(sent: 60, received: 55, lost: 5))
    #expect(timeline.rows.contains("\n91000 MESSAGE_LOST 1 0 2 0 0 81000 prepare\n"))
  }

  @Test func `a long timeline omits details in its middle, but no crash`() {
    var timeline = ClusterTimeline()
    for time in 1...125_000 as ClosedRange<UInt64> {
      timeline.add(
        Event(
          time == 62_000 ? .machineDied(cause: .killed) : .timerFired(timer: "status"),
          at: Micros(time), by: .noNode))
    }
    let json = timeline.json
    #expect(json["gaps"]?.text == "[null,null,[60000,65001]]")
    #expect(json["rows"]?.string?.utf8.count { $0 == 10 } == 120_000)
  }

  @Test func `the resolution of the mempool chart decreases with time`() {
    var line = MempoolHistory()
    for second in 0..<1_000 as Range<UInt64> {
      line.add(
        Event(
          .mempoolChanged(requests: second % 100, permille: 0), at: .seconds(second), by: NodeID(0))
      )
    }
    let points = line.chart.lines[0].points
    #expect((60...120).contains(points.count))
    #expect(points.map(\.y).max() == 99)
  }

  /// One object that has the fields of all kinds, with the same value for every number.
  private func fields(_ number: UInt64, for kind: EventKind) -> JSON {
    let small = JSON.count(UInt32(clamping: number))
    let counts =
      "part parts permille members seat requests claims operations name member leader proposer validator culprit receiver signer client"
    let large =
      "powerOfOne window earlierStarts epoch power sequence view nextView code difficulty units number since events violations microsecond"
    let others: JSON = [
      "cause": "killed", "timer": "status", "message": "prepare", "digest": "0123456789abcdef",
      "root": "ffffffffffffffff", "claim": "0000000000000000", "act": "isCorrupted",
      "evidence": "00ff",
      "offence": "omission", "read": "certified", "outcome": "executed", "guarantee": "safety",
      "isByzantine": true, "begins": true, "isDamaged": false, "isRight": false,
      "isUnawaited": false,
      "exceedsFaultBound": true, "seats": [small], "text": "a \"b\",\n<c>", "scenario": "seed 1\n",
      "fault": kind == .faultPlanned ? "crash" : "conflicting pre-prepare",
      "reason": kind == .messageRefused ? "equivocation" : "noProgress",
      "machines": kind == .faultPlanned ? [small] : .unsigned(number),
    ]
    return .object(
      counts.split(separator: " ").map { .init(key: String($0), value: small) }
        + large.split(separator: " ").map { .init(key: String($0), value: .unsigned(number)) }
        + others.members)
  }

  @Test func `each kind of event survives a file, and any numbers result in a complete page`()
    throws
  {
    var events: [Event] = []
    for number in [0, 1, 70, 0xFFFF_FFFE, .max - 1] as [UInt64] {
      for kind in EventCatalogue.replicas.kinds {
        let content = try #require(ClusterEvent(kind, fields: fields(number, for: kind)), "\(kind)")
        events.append(
          Event(
            content, at: Micros(UInt64(UInt32(clamping: number))),
            by: NodeID(Int(UInt32(clamping: number)))))
        #expect(events.last?.kind == kind)
        #expect(!content.fields.contains { $0.key.hasPrefix("_") })
      }
    }
    let lines = EventLines(.csv)
    #expect(lines.events(inRows: lines.text(of: events).split(separator: "\n")) == events)
    #expect(
      ClusterEvent(
        .executed, fields: ["sequence": 1, "digest": "00", "proposer": 0, "requests": -1]) == nil)
    for index in events.indices.suffix(50) { events[index].time = Micros(.max) }
    #expect(html(story(events)).contains("</html>"))
    #expect(html(story([])).contains("The events don't name any replica."))
  }
}
