import Testing

@testable import Witan

/// All interleavings of one slot's deliveries in a network of four. ``Interleavings`` describes the
/// reductions.
@Suite struct InterleavingTests {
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

  @Test func `backups are equivalent`() throws {
    let slot = try OneSlot(blocks: 1)
    let first = try LocalAutomaton(slot, seat: 1, events: Self.events(blocks: 1))
    for seat in [2, 3] {
      let renamed = first.renamed(Self.exchange(seat))
      let other = try LocalAutomaton(slot, seat: seat, events: renamed.events)
      #expect(other.standings == renamed.standings)
      #expect(other.next == renamed.next)
    }
  }

  @Test func `repeated messages have no effect`() throws {
    let slot = try OneSlot(blocks: 1)
    let backup = try LocalAutomaton(slot, seat: 1, events: Self.events(blocks: 1))
    // A verdict isn't a message. It is refused before it was requested, and accepted afterwards.
    #expect(backup.unrepeatable == [.verdict(block: 0)])
    let leader = try LocalAutomaton(slot, seat: 0, events: Self.leaderEvents)
    #expect(leader.unrepeatable == [])
  }

  @Test func `F9, OSDI §4.2: correct replicas decide the leader's block in every order`() throws {
    let slot = try OneSlot(blocks: 1)
    let leader = try LocalAutomaton(slot, seat: 0, events: Self.leaderEvents)
    let backup = try LocalAutomaton(slot, seat: 1, events: Self.events(blocks: 1))
    #expect(leader.faults == [])
    #expect(backup.faults == [])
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
    for state in all.states {
      let faces = all.faces(state)
      // A quorum of prepares for one block excludes one for the other, so even the locks agree.
      let locks = Set(faces.compactMap(\.lock))
      let here = Set(faces.compactMap(\.decided))
      #expect(locks.union(here).count <= 1)
      decided.formUnion(here)
    }
    // The search covers decisions for each of the two.
    #expect(decided == [0, 1])
    #expect(all.states.count == 102_384)
  }
}
