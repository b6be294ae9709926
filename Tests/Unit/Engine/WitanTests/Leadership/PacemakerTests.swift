import Testing

@testable import Witan

struct PacemakerTests {
  private var pacemaker = Pacemaker(parameters: Parameters.withoutDelays)
  private var now: Micros = .seconds(1)
  private let members: Membership

  init() throws { members = try Network(7).members }

  /// r0 measures these round trips to r1, r2 and so on, in milliseconds.
  private mutating func measure(_ spans: [UInt64], times: Int = 2) {
    for _ in 0..<times {
      now = now + .seconds(1)
      for (index, span) in spans.enumerated() {
        pacemaker.recordRoundTrip(
          to: (index + 1).replicaID, sentAt: now, at: now + .milliseconds(span))
      }
      pacemaker.updateQuorumRoundTrip(at: 0, among: members)
    }
  }

  private mutating func end(_ leaders: [ReplicaID], isTimeout: Bool) {
    for leader in leaders {
      pacemaker.beginView(at: now)
      if !isTimeout { pacemaker.recordProgress(at: now) }
      pacemaker.adjustBackoffAfterView(of: leader, isTimeout: isTimeout, among: members)
    }
  }

  @Test(
    "The timeout follows the longest round trip that more than f members have reached",
    arguments: [
      ([], 2_000, 100), ([40, 40, 40], 2_000, 100), ([0, 0, 0, 0], 200, 50),
      ([40, 40, 40, 40, 40, 40], 520, 80),
      // Two faulty members can neither lengthen it nor shorten it below the correct ones.
      ([40, 9_000, 40, 9_000, 40, 40], 520, 80), ([0, 0, 40, 40, 40, 40], 520, 80),
      // Nor can they lengthen it while two correct members haven't answered yet.
      ([40, 9_000, 40, 9_000], 520, 80),
      ([2_000, 2_000, 2_000, 2_000], 16_200, 4_000),
      ([90_000, 90_000, 90_000, 90_000], 120_000, 60_000),
    ] as [([UInt64], UInt64, UInt64)])
  mutating func follows(spans: [UInt64], timeout: UInt64, round: UInt64) {
    measure(spans)
    #expect(pacemaker.viewTimeout == .milliseconds(timeout))
    #expect(pacemaker.retransmission == .milliseconds(round))
    #expect(pacemaker.turn >= pacemaker.viewTimeout + pacemaker.timeoutExtension(for: .seconds(60)))
  }

  @Test("One slow round trip or write doesn't count, and two do")
  mutating func outliers() {
    measure([40, 40, 40, 40])
    pacemaker.recordSyncTime(0)
    for expected: UInt64 in [520, 7_400] {
      measure([800, 800, 800, 800], times: 1)
      pacemaker.recordSyncTime(.milliseconds(100))
      #expect(pacemaker.viewTimeout == .milliseconds(expected))
    }
    measure([40, 40, 40, 40], times: 1)
    #expect(pacemaker.viewTimeout == .milliseconds(1_320))
  }

  @Test("An answer that is repeated later doesn't count")
  mutating func repeatedAnswers() {
    measure([40, 40, 40, 40])
    for member: ReplicaID in [1, 2, 3, 4, 1, 2, 3, 4] {
      pacemaker.recordRoundTrip(to: member, sentAt: now, at: now + .seconds(9))
    }
    pacemaker.updateQuorumRoundTrip(at: 0, among: members)
    #expect(pacemaker.viewTimeout == .milliseconds(520))
  }

  @Test("The timeout doubles and halves only with leaders of more than f voting power")
  mutating func backoff() {
    measure([40, 40, 40, 40])
    end([1, 2, 1, 2, 1, 2], isTimeout: true)
    #expect(pacemaker.backoff == 0)
    // Faulty leaders that decide blocks don't hide the failures of correct ones.
    end([5, 6], isTimeout: false)
    end([3], isTimeout: true)
    #expect(pacemaker.viewTimeout == .milliseconds(1_040))
    #expect(pacemaker.retransmission == .milliseconds(80))
    end([5, 6, 5, 6], isTimeout: false)
    #expect(pacemaker.backoff == 1)
    end([0], isTimeout: false)
    #expect(pacemaker.backoff == 0)
    // A failure is forgotten when that leader succeeds.
    end([3], isTimeout: true)
    end([3], isTimeout: false)
    end([1, 2], isTimeout: true)
    #expect(pacemaker.backoff == 0)
    for _ in 0..<100 { end([1, 2, 3], isTimeout: true) }
    #expect(pacemaker.viewTimeout == .seconds(120) && pacemaker.backoff == 8)
  }

  @Test("Turns with progress are equally long, whatever the back-off")
  mutating func turnsEndTogether() {
    measure([40, 40, 40, 40])
    for _ in 0..<5 { end([1, 2, 3], isTimeout: true) }
    #expect(pacemaker.turn == pacemaker.viewTimeout * 2 && pacemaker.turn > .seconds(8))
    pacemaker.recordProgress(at: now)
    #expect(pacemaker.turn == .seconds(8))
  }

  // Red if a faulty member that answers probes, and doesn't vote, can undo each doubling.
  @Test("The timeout halves only if a quarter of it was enough", arguments: [770, 790])
  mutating func halving(left: UInt64) {
    measure([40, 40, 40, 40])
    end([1, 2, 3], isTimeout: true)
    for leader: ReplicaID in [4, 5, 6] {
      pacemaker.beginView(at: now)
      pacemaker.keepBackoffIfNearTimeout(timeLeft: .milliseconds(left))
      pacemaker.recordProgress(at: now)
      pacemaker.adjustBackoffAfterView(of: leader, isTimeout: false, among: members)
    }
    #expect(pacemaker.viewTimeout == .milliseconds(left == 770 ? 1_040 : 520))
  }

  @Test("Rounds become rarer while they are in vain")
  mutating func rounds() {
    measure([40, 40, 40, 40])
    var spans: [UInt64] = []
    for _ in 0..<9 {
      pacemaker.endRetransmissionRound(isStuck: true)
      spans.append(pacemaker.repetition.rawValue / 1_000)
    }
    #expect(spans == [80, 80, 80, 160, 160, 160, 160, 260, 260])
    let wereRarer = pacemaker.resetRetransmissionBackoff()
    #expect(wereRarer && pacemaker.repetition == .milliseconds(80))
  }
}
