import Foundation
import Testing
import Witan

@testable import WitanEvents
@testable import WitanReport

struct ClusterReportTests {
  /// Replicas that receive prepares after 10 ms, except for a lost one, and decide a block every
  /// 40 ms.
  private func events(replicas: Int, blocks: UInt64) -> [Event] {
    var events = (0..<replicas).map {
      Event(.machinePresent, at: 0, actor: NodeID($0), subject: NodeID($0))
    }
    for block in 1...blocks {
      let start = Micros.milliseconds(40) * block
      let slot = UInt32(block)
      func record(
        _ kind: EventKind, _ millis: UInt64, _ actor: Int, _ subject: NodeID, _ detail: UInt8 = 0
      ) {
        events.append(
          Event(
            kind, at: start + .milliseconds(millis), slot: slot, actor: NodeID(actor),
            subject: subject, value: block, detail: detail))
      }
      let prepare = StatementKind.prepare.rawValue
      record(.proposalAccepted, 0, 0, .noNode)
      for replica in 0..<replicas { record(.messageSent, 1, replica, .noNode, prepare) }
      for from in 0..<replicas {
        for to in 0..<replicas where to != from {
          let isLost = (from, to) == (0, 1)
          record(isLost ? .messageLost : .messageReceived, 11, to, NodeID(from), prepare)
        }
      }
      for replica in 0..<replicas { record(.decided, 20 + block % 3, replica, NodeID(0)) }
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
      timeline.add(Event(time == 62_000 ? .machineDied : .timerFired, at: Micros(time)))
    }
    let json = timeline.json
    #expect(json["gaps"]?.text == "[null,null,[60000,65001]]")
    #expect(json["rows"]?.string?.utf8.count { $0 == 10 } == 120_000)
  }

  @Test func `the resolution of the mempool chart decreases with time`() {
    var line = MempoolHistory()
    for second in 0..<1_000 as Range<UInt64> {
      line.add(Event(.mempoolChanged, at: .seconds(second), actor: NodeID(0), value: second % 100))
    }
    let points = line.chart.lines[0].points
    #expect((60...120).contains(points.count))
    #expect(points.map(\.y).max() == 99)
  }

  @Test func `any events result in a complete page`() {
    var events: [Event] = []
    for value in [0, 1, 70, .max] as [UInt64] {
      for kind in EventCatalogue.replicas.kinds {
        for number in [0, 1, UInt32.max - 1, .max] {
          events.append(
            Event(
              kind, at: Micros(value), slot: number, actor: NodeID(Int(number)),
              subject: NodeID(Int(number)), value: value, detail: UInt8(truncatingIfNeeded: value),
              extra: UInt64(truncatingIfNeeded: number)))
        }
      }
    }
    #expect(html(story(events)).contains("</html>"))
    #expect(html(story([])).contains("The events don't name any replica."))
  }
}
