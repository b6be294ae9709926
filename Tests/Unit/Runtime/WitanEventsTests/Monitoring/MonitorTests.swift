import Testing
import Witan

@testable import WitanEvents

struct MonitorTests {
  private func round(
    _ sequence: UInt64, at time: Micros, by reporter: Int = 0, requests: Int = 2
  ) -> [Event] {
    let block = SequenceNumber(sequence)
    let digest = ShortDigest(rawValue: sequence * 7)
    let steps: [(ClusterEvent, Micros)] = [
      (.proposalAccepted(sequence: block, digest: digest, view: 0), time - .milliseconds(40)),
      (.decided(sequence: block, digest: digest, view: 0, proposer: 0, seats: [0, 1, 3]), time),
      (.executed(sequence: block, digest: digest, proposer: 0, requests: requests), time),
    ]
    return steps.map { Event($0, at: $1, by: NodeID(reporter)) }
  }

  @Test func `histories forget old elements, and totals include them`() {
    var limits = Monitor.Limits()
    (limits.rounds, limits.rewards, limits.incidents) = (10, 5, 3)
    var monitor = Monitor(limits: limits)
    for sequence in 1...100 as ClosedRange<UInt64> {
      for event in round(sequence, at: .seconds(sequence)) { monitor.record(event) }
      let conviction = Conviction(
        culprit: ReplicaID(UInt32(sequence)), fault: .omission, view: 0, sequence: nil,
        digest: Digest.zero.shortened)
      let reward = ClusterEvent.rewardPaid(
        sequence: SequenceNumber(sequence), validator: 1, units: 3)
      for event in [reward, .evidenceFound(conviction, evidence: nil)] {
        monitor.record(Event(event, at: .seconds(sequence), by: NodeID(0)))
      }
    }
    #expect(monitor.rounds.count == 10 && monitor.rounds.total == 100)
    #expect(monitor.rounds.map(\.sequence.rawValue) == Array(91...100))
    #expect(monitor.rounds.allSatisfy { $0.duration == .milliseconds(40) && $0.participants == 3 })
    #expect(monitor.totals.duration == .seconds(4) && monitor.totals.requests == 200)
    #expect(monitor.rewards.count == 5 && monitor.earnings[1]?.earned == 300)
    #expect(monitor.incidents.count == 3 && monitor.incidents.total == 100)
  }

  @Test func `reports of several replicas count as one round`() {
    var monitor = Monitor()
    for reporter in 0..<4 {
      for event in round(1, at: .seconds(1), by: reporter) { monitor.record(event) }
      monitor.record(
        Event(
          .rewardPaid(sequence: 1, validator: 1, units: 5), at: .seconds(1), by: NodeID(reporter)))
    }
    #expect(monitor.rounds.count == 1 && monitor.rounds.first?.participants == 3)
    #expect(monitor.totals.requests == 2 && monitor.earnings[1]?.earned == 5)
  }

  @Test func `the request rate covers the last minute`() {
    var monitor = Monitor()
    for second in 1...200 as ClosedRange<UInt64> {
      let requests = second <= 100 ? 50 : 3
      for event in round(second, at: .seconds(second), requests: requests) { monitor.record(event) }
    }
    #expect(monitor.requestsPerSecond == 3)
  }

  @Test(arguments: [1_000, 70_000, 1 << 40] as [UInt64])
  func `failed views and blocks are counted, however large their numbers are`(_ first: UInt64) {
    var recorder = ReplicaRecorder()
    for number in first..<first + 100 {
      recorder.record(.suspected(leader: 1, asks: View(number), because: .joined), by: NodeID(0))
      recorder.record(
        event: .decided(
          sequence: SequenceNumber(number), digest: ShortDigest(rawValue: 1), view: View(number),
          proposer: 1, seats: []), by: NodeID(0))
    }
    var monitor = Monitor()
    let lines = EventLines(.csv)
    let rows = lines.text(of: recorder.events).split(separator: "\n")
    for case let event? in lines.events(inRows: rows) { monitor.record(event) }
    #expect(monitor.failures == 100 && monitor.rounds.total == 100)
    #expect(
      monitor.rounds.first?.view == View(first)
        && monitor.rounds.first?.sequence == SequenceNumber(first))
  }

  /// The used part of the grammar of Prometheus' text format.
  @Test func `metrics have Prometheus' text format`() throws {
    var monitor = Monitor()
    monitor.record(Event(.machinePresent(name: 0, isByzantine: false), at: 0, by: NodeID(0)))
    for event in round(1, at: .seconds(1)) { monitor.record(event) }
    monitor.record(
      Event(.mempoolChanged(requests: 7, permille: 12), at: .seconds(2), by: NodeID(0)))
    monitor.record(
      Event(
        .verdictGiven(sequence: 1, validator: 3, claim: Digest.zero.shortened, isRight: false),
        at: .seconds(2), by: .noNode))
    let text = monitor.metrics
    #expect(text.hasSuffix("\n"))
    let sample = #/([a-z_]+)(\{[a-z]+="[^"\\]*"(,[a-z]+="[^"\\]*")*\})? ([0-9.e+-]+)/#
    let heading = #/# (HELP|TYPE) ([a-z_]+) .+/#
    var family = ""
    var seen: Set<Substring> = []
    for line in text.split(separator: "\n") {
      if let match = line.wholeMatch(of: heading) {
        if match.1 == "HELP" { #expect(seen.insert(match.2).inserted, "\(match.2) comes twice") }
        family = String(match.2)
      } else {
        let match = try #require(line.wholeMatch(of: sample), "\(line)")
        #expect([family, family + "_sum", family + "_count"].contains(String(match.1)))
      }
    }
    for line in [
      "witan_rounds_total{result=\"success\"} 1", "witan_round_duration_seconds_sum 0.04",
      "witan_round_duration_seconds{quantile=\"0.5\"} 0.04",
      "witan_mempool_requests{machine=\"r0\"} 7", "witan_mempool_utilisation{machine=\"r0\"} 0.012",
      "witan_accuracy{replica=\"r3\"} 0", "witan_accuracy_alerts_total 1",
    ] {
      #expect(text.contains("\n\(line)\n"), "\(line)")
    }
  }

  @Test func `a monitor accepts any events`() {
    var monitor = Monitor()
    for value in [0, 1, 70, .max] as [UInt64] {
      for kind in EventCatalogue.replicas.kinds {
        for number in [0, 1, UInt32.max - 1, .max] {
          let event = Event(
            kind, at: Micros(value), slot: number, actor: NodeID(Int(number)),
            subject: NodeID(Int(number)), value: value, detail: UInt8(truncatingIfNeeded: value),
            extra: UInt64(truncatingIfNeeded: number))
          monitor.record(event)
        }
      }
    }
    #expect(!monitor.metrics.isEmpty)
  }
}
