@testable import WitanReport
import Foundation
import Testing
import Witan

@testable import WitanEvents

struct ClusterReportTests {
  /// Replicas that receive prepares after 10 ms, except for a lost one, and decide a block every
  /// 40 ms.
  private func events(replicas: Int, blocks: UInt64) -> [Event] {
    var events = (0..<replicas).map {
      Event(.machinePresent, at: 0, actor: NodeID($0), subject: NodeID($0))
    }
    for block in 1...blocks {
      let start = Micros.milliseconds(40) * block
      let slot = Event.slot(SequenceNumber(block))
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
    let details = story.beginSecondPass()
    for event in events where details.contains(event) { story.addInSecondPass(at: event) }
    return story
  }

  private func html(_ story: ClusterReport) -> String {
    var page = Page(title: "a", summary: story.summary)
    page.append(contentsOf: story.blocks)
    return page.html
  }

  @Test func `the diagram of a decision has an arrow for each received message`() throws {
    let page = html(story(events(replicas: 4, blocks: 5)))
    #expect(page.contains("4 replicas decided 5 blocks with "))
    let drawing = try #require(page.components(separatedBy: "<h3>Messages for block ").last)
    let figure = drawing.components(separatedBy: "</figure>")[0]
    #expect(figure.components(separatedBy: "class=\"line s0 thin\"").count - 1 == 11)
    #expect(figure.components(separatedBy: "class=\"line s0 lost\"").count - 1 == 1)
    #expect(figure.components(separatedBy: ">decided</text>").count - 1 == 4)
  }

  @Test func `the report of a large run stays small`() {
    let page = html(story(events(replicas: 30, blocks: 500)))
    #expect(page.utf8.count < 400_000)
    #expect(page.contains("Each point is the median of 3 blocks."))
    #expect(page.contains("Shows 10 of 30 replicas."))
  }

  @Test func `a view change lasts from the first suspicion to the first decision`() {
    var course = ViewTimeline()
    func event(_ kind: EventKind, _ time: Micros, _ actor: Int, value: UInt64 = 0, hops: UInt16 = 0)
    {
      course.add(
        Event(kind, at: time, actor: NodeID(actor), subject: NodeID(1), value: value, hops: hops))
    }
    for machine in 0..<3 { event(.machinePresent, 0, machine) }
    event(.leaderSuspected, 100, 0, hops: 1)
    event(.leaderSuspected, 120, 2, hops: 1)
    event(.viewAwaited, 120, 2, value: 1)
    event(.viewEntered, 200, 2, value: 1)
    event(.decided, 300, 2, hops: 1)
    event(.decided, 400, 0, hops: 1)
    let change = course.changes.first
    #expect(course.changes.count == 1)
    #expect((change?.start, change?.opened, change?.decided) == (100, 200, 300))
    var roster = ReplicaRoster()
    for machine in 0..<3 {
      roster.record(Event(.machinePresent, at: 0, actor: NodeID(machine), subject: NodeID(machine)))
    }
    // The third replica left its view, waited, and entered the next one.
    let stays = course.chart(roster).entries.filter { $0.lane == 2 }
    #expect(stays.sorted { $0.from < $1.from }.map(\.kind) == [0, 1, 2])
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
      for kind in EventKind.allCases {
        for number in [0, 1, UInt32.max - 1, .max] {
          events.append(
            Event(
              kind, at: Micros(value), slot: number, actor: NodeID(Int(number)),
              subject: NodeID(Int(number)), value: value, detail: UInt8(truncatingIfNeeded: value),
              hops: UInt16(truncatingIfNeeded: number)))
        }
      }
    }
    #expect(html(story(events)).contains("</html>"))
    #expect(html(story([])).contains("The events don't name any replica."))
  }
}
