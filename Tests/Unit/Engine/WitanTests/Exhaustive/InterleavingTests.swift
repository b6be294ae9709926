import Testing

@testable import Witan

/// All interleavings of one slot's deliveries in a network of four. ``Interleavings`` describes the
/// reductions.
struct InterleavingTests {
  /// The events for r1 in view 0. The leader may propose and commit each of the blocks.
  private static func events(blocks: Int) -> [OneSlot.Event] {
    (0..<blocks).flatMap { block -> [OneSlot.Event] in
      [.proposal(block: block), .verdict(block: block), .commit(by: 0, block: block)]
        + [2, 3].map { .prepare(by: $0, block: block) }
        + [2, 3].map { .commit(by: $0, block: block) }
    }
  }

  /// The events for the leader: its own verdict and the others' votes.
  private static let leaderEvents: [OneSlot.Event] =
    [.verdict(block: 0)] + (1...3).map { .prepare(by: $0, block: 0) }
    + (1...3).map { .commit(by: $0, block: 0) }

  /// Exchanges r1 with another replica.
  private static func exchange(_ seat: Int) -> (Int) -> Int {
    { $0 == 1 ? seat : $0 == seat ? 1 : $0 }
  }

  @Test func `F9, OSDI §4.2: correct replicas decide the leader's block in every order`() throws {
    let slot = try OneSlot(blocks: 1)
    let leader = try LocalAutomaton(slot, seat: 0, events: Self.leaderEvents)
    let backup = try LocalAutomaton(slot, seat: 1, events: Self.events(blocks: 1))
    #expect(leader.faults == [] && backup.faults == [])
    // The search relies on backups being equivalent.
    for seat in [2, 3] {
      let renamed = backup.renamed(Self.exchange(seat))
      let other = try LocalAutomaton(slot, seat: seat, events: renamed.events)
      #expect(other.standings == renamed.standings && other.next == renamed.next)
    }
    // It also relies on repeated messages having no effect. A verdict isn't a message: it is
    // refused before it was requested, and accepted afterwards.
    #expect(backup.unrepeatable == [.verdict(block: 0)] && leader.unrepeatable == [])

    let positions = [0: 0, 1: 1, 2: 2, 3: 3]
    let all = Interleavings(
      [Interleavings.Position(leader, positions: positions)]
        + (1...3).map { .init(backup.renamed(Self.exchange($0)), positions: positions) })
    #expect(all.states.allSatisfy { all.faces($0).allSatisfy { $0.decided ?? 0 == 0 } })
    // When all messages have arrived, all replicas have decided and sent each message once.
    #expect(!all.ends.isEmpty)
    for end in all.ends {
      let faces = all.faces(end)
      #expect(faces.allSatisfy { $0.decided == 0 })
      #expect(
        faces.map(\.sent) == [[.proposal(0), .commit(0)]]
          + Array(repeating: [.prepare(0), .commit(0)], count: 3))
    }
    // Another number means that the search has changed.
    #expect(all.states.count == 16_074)
  }

  @Test func `OSDI §4.2, §4.5.1: a leader that equivocates splits no replicas`() throws {
    let slot = try OneSlot(blocks: 2)
    let backup = try LocalAutomaton(slot, seat: 1, events: Self.events(blocks: 2))
    #expect(backup.faults == [])
    let positions = [1: 0, 2: 1, 3: 2]
    let all = Interleavings(
      (1...3).map { .init(backup.renamed(Self.exchange($0)), positions: positions) })
    var decided: Set<Int> = []
    var splits = 0
    for state in all.states {
      // A quorum of prepares for one block excludes one for the other, so even the locks agree.
      var chosen: Int?
      for face in all.faces(state) {
        chosen = chosen ?? face.lock ?? face.decided
        if let lock = face.lock, lock != chosen { splits += 1 }
        if let block = face.decided {
          if block != chosen { splits += 1 }
          decided.insert(block)
        }
      }
    }
    #expect(splits == 0)
    // The search covers decisions for each of the two.
    #expect(decided == [0, 1])
    #expect(all.states.count == 102_384)
  }
}
