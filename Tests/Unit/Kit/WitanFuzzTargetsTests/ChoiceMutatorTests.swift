import Testing
import WitanDraw

@testable import WitanFuzzTargets

/// Mutated inputs are valid cases and similar to the original.
struct ChoiceMutatorTests {
  private struct Groups: DrawnCase, Equatable {
    let groups: [[UInt16]]

    init?(drawing draw: inout Draw) {
      var groups: [[UInt16]] = []
      while groups.count < 8, draw.chance(0.7) {
        groups.append(
          draw.span("group") { draw in
            (0..<draw.integer(in: 1...3)).map { _ in draw.integer(in: 0...999) }
          })
      }
      self.groups = groups
    }

    var description: String { "\(groups)" }

    func check(_ trace: inout StateTrace) throws(FindingError) {
      trace.record(UInt64(groups.count))
      let sum = groups.joined().reduce(0) { $0 + Int($1) }
      try expect(sum < 1_500, "sum", "\(sum)")
    }
  }

  private static let target = FuzzTarget("Groups", "Sums of numbers.", drawing: Groups.self)

  private func groups(_ bytes: [UInt8]) -> Groups? {
    var draw = Draw(bytes: bytes)
    return Groups(drawing: &draw)
  }

  private func randomBytes(_ seed: UInt64) -> [UInt8] {
    var random = Draw(seed: seed)
    return (0..<60).map { _ in random.integer(in: 0...255) }
  }

  @Test("Encoded choices are decoded to the same choices")
  func writing() throws {
    let mutator = try #require(Self.target.mutator)
    for seed in UInt64(0)..<50 {
      let recording = mutator.recording(of: randomBytes(seed))
      let bytes = ChoiceMutator.bytes(of: recording)
      #expect(mutator.recording(of: bytes).entries == recording.entries)
    }
  }

  @Test("A mutation changes a part of the case")
  func changing() throws {
    let mutator = try #require(Self.target.mutator)
    var (changed, kept) = (0, 0)
    for seed in UInt64(0)..<200 {
      let before = try #require(groups(randomBytes(seed % 10)))
      let after = try #require(
        groups(mutator.mutated(randomBytes(seed % 10), seed: seed, limit: 4_096)))
      changed += after == before ? 0 : 1
      kept += before.groups.contains { after.groups.contains($0) } ? 1 : 0
    }
    #expect(changed > 150)
    #expect(kept > 60)
  }

  @Test("A mutation depends on its seed only")
  func repeating() throws {
    let mutator = try #require(Self.target.mutator)
    for seed in UInt64(0)..<20 {
      let bytes = randomBytes(seed)
      #expect(
        mutator.mutated(bytes, seed: seed, limit: 99)
          == mutator.mutated(bytes, seed: seed, limit: 99))
      #expect(mutator.mutated(bytes, seed: seed, limit: 9).count <= 9)
    }
  }

  @Test("Combined inputs contain groups of both")
  func crossing() throws {
    let mutator = try #require(Self.target.mutator)
    var both = 0
    for seed in UInt64(0)..<200 {
      let (one, other) = (randomBytes(seed), randomBytes(seed + 1_000))
      let child = try #require(groups(mutator.crossed(one, other, seed: seed, limit: 4_096)))
      let (mine, theirs) = (try #require(groups(one)), try #require(groups(other)))
      if child.groups.contains(where: mine.groups.contains),
        child.groups.contains(where: theirs.groups.contains)
      {
        both += 1
      }
    }
    #expect(both > 30)
  }

  @Test("A finding is shrunk to the smallest case")
  func shrinking() throws {
    let bytes = try #require(
      (UInt64(0)..<200).map(randomBytes).first { bytes in
        if case .found = Self.target.run(bytes) { true } else { false }
      })
    let small = try #require(Self.target.shrunk(bytes, budget: 2_000))
    let smallest = try #require(groups(small))
    #expect(smallest.groups.joined().reduce(0) { $0 + Int($1) } == 1_500)
    #expect(smallest.groups.count <= 2)
  }
}
