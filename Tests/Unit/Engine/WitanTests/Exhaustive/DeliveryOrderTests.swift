import Testing

@testable import Witan

/// All orders in which one slot's messages can reach one replica of four, with every subset of
/// them lost. `InterleavingTests` covers repeated messages.
struct DeliveryOrderTests {
  /// Checks every standing that each set of events can lead to. Equal standings are followed once:
  /// ``Participant/Standing`` explains why that is enough.
  private func expect(
    _ automaton: LocalAutomaton,
    _ isExpected: (Participant.Standing, Set<OneSlot.Event>) -> Bool
  ) {
    var layer: [Set<OneSlot.Event>: Set<Int>] = [[]: [0]]
    while !layer.isEmpty {
      var next: [Set<OneSlot.Event>: Set<Int>] = [:]
      for (happened, states) in layer {
        for state in states {
          let standing = automaton.standings[state]
          #expect(isExpected(standing, happened), "\(happened): \(standing)")
          for (index, event) in automaton.events.enumerated() where !happened.contains(event) {
            // A backup's application is asked about a block that was proposed.
            let isEarly = event == .verdict(block: 0) && !happened.contains(.proposal(block: 0))
            if isEarly, automaton.events.contains(.proposal(block: 0)) { continue }
            next[happened.union([event]), default: []].insert(automaton.next[state][index])
          }
        }
      }
      layer = next
    }
  }

  private static func votes(_ happened: Set<OneSlot.Event>) -> (prepares: Int, commits: Int) {
    (
      happened.count { if case .prepare = $0 { true } else { false } },
      happened.count { if case .commit = $0 { true } else { false } }
    )
  }

  @Test func `a backup's messages depend on the received ones and not on their order`() throws {
    let events: [OneSlot.Event] =
      [.proposal(block: 0), .verdict(block: 0)]
      + [2, 3].map { .prepare(by: $0, block: 0) } + [0, 2, 3].map { .commit(by: $0, block: 0) }
    let automaton = try LocalAutomaton(try OneSlot(blocks: 1), seat: 1, events: events)
    #expect(automaton.faults == [])
    expect(automaton) { backup, happened in
      let (prepares, commits) = Self.votes(happened)
      let isProposed = happened.contains(.proposal(block: 0))
      let isValid = isProposed && happened.contains(.verdict(block: 0))
      // The leader's proposal, the backup's own prepare and another one form a quorum.
      let isPrepared = isValid && prepares >= 1
      let isDecided = isProposed && commits + (isPrepared ? 1 : 0) >= 3
      var sent: Participant.Sent = []
      if isValid { sent.insert(.prepare(0)) }
      if isPrepared { sent.insert(.commit(0)) }
      return backup.sent == sent && backup.decided == (isDecided ? 0 : nil)
        && backup.executed == (isDecided ? 1 : 0)
    }
  }

  @Test func `a leader's messages depend on the received ones and not on their order`() throws {
    let events: [OneSlot.Event] =
      [.verdict(block: 0)] + [1, 2, 3].map { .prepare(by: $0, block: 0) }
      + [1, 2, 3].map { .commit(by: $0, block: 0) }
    let automaton = try LocalAutomaton(try OneSlot(blocks: 1), seat: 0, events: events)
    #expect(automaton.faults == [])
    expect(automaton) { leader, happened in
      let (prepares, commits) = Self.votes(happened)
      let isProposed = happened.contains(.verdict(block: 0))
      let isPrepared = isProposed && prepares >= 2
      // The others' commits decide the block even before the leader's own verdict.
      let isDecided = commits + (isPrepared ? 1 : 0) >= 3
      var sent: Participant.Sent = []
      if isProposed { sent.insert(.proposal(0)) }
      if isPrepared { sent.insert(.commit(0)) }
      return leader.sent == sent && leader.decided == (isDecided ? 0 : nil)
    }
  }
}
