import Testing
import WitanCrypto
import WitanDraw

@testable import Witan
@testable import WitanSimulation

/// Progress is demanded unless there is a reason, and stalls are explained.
struct StallTests {
  private func run(_ replicas: Int, seed: UInt64, load: Run.Load = Run.Load()) throws -> Run {
    var configuration = Cluster.Configuration(replicas: replicas, seed: seed)
    configuration.clients = 2
    return try Run(configuration, blocks: .max, load: load)
  }

  @Test func `the story names replicas that are behind, and what they lack`() throws {
    var run = try run(4, seed: 4)
    run.cluster.fabric.partition([[0, 1, 2], [3]])
    run.run(until: .seconds(2))
    let words = run.stall.description
    #expect(words.contains(/r3 +cut off from r0 r1 r2\n/), "\(words)")
    #expect(words.contains("at #0 of \(run.cluster.replicas[0].executed), lacking #1"), "\(words)")
    run.conclude()
    #expect(run.violations == [])
  }

  @Test func `the story says so as long as no replica has ever helped another`() throws {
    var run = try run(4, seed: 4)
    for hasHelped in [false, true] {
      run.cluster.fabric.partition([[0, 1, 2], [3]])
      run.run(until: run.cluster.now + .seconds(1))
      let words = run.stall.description
      #expect(words.contains("lacking #"), "\(words)")
      #expect(words.contains("nobody has sent a decision") != hasHelped, "\(words)")
      run.cluster.fabric.partition([[0, 1, 2, 3]])
      run.run(until: run.cluster.now + .seconds(3))
    }
  }

  @Test func `a link that loses all messages counts as cut`() throws {
    var run = try run(4, seed: 5)
    run.cluster.fabric.set(LinkQuality(loss: 1), from: [2, 3], to: [0, 1])
    #expect(run.noProgressReason == .noQuorum(connected: 2, needed: 3))
  }

  @Test func `progress is demanded if any quorum is connected`() throws {
    var run = try run(7, seed: 6)
    // The other replicas reach three of the quorum each, and look like a group of their own.
    run.cluster.fabric.cut(from: [0], to: [1, 4, 5])
    run.cluster.fabric.cut(from: [1], to: [2, 3])
    #expect(run.noProgressReason == nil)
    #expect(run.stall.description.contains(/r0 r1 +cut off from r2–r6\n/))
    run.cluster.fabric.cut(from: [2], to: [5])
    #expect(run.noProgressReason == .noQuorum(connected: 4, needed: 5))
  }

  @Test func `the search finds a connected quorum whenever there is one`() {
    for seed in UInt64(0)..<100 {
      var draw = Draw(seed: seed)
      let nodes = 0..<draw.integer(in: 1...6)
      let powers = nodes.map { _ in VotingPower(draw.integer(in: 1...3)) }
      var heard = nodes.map { NodeSet([$0]) }
      for one in nodes {
        for other in 0..<one where draw.chance(0.7) {
          heard[one].insert(other)
          heard[other].insert(one)
        }
      }
      func isGroup(_ some: [Int]) -> Bool {
        some.allSatisfy { one in some.allSatisfy(heard[one].contains) }
      }
      func power(of some: [Int]) -> VotingPower { some.reduce(0) { $0 + powers[$1] } }
      let groups = (0..<1 << nodes.count).map { bits in nodes.filter { bits >> $0 & 1 == 1 } }
      let most = groups.filter(isGroup).map(power).max() ?? 0
      let circles = nodes.map {
        QuorumSearch.Circle(nodes: [$0], power: powers[$0], heard: heard[$0])
      }
      var search = QuorumSearch(threshold: most)
      let found = search.quorum(of: circles)?.flatMap(\.nodes) ?? []
      #expect(isGroup(found) && power(of: found) == most)
      search = QuorumSearch(threshold: most + 1)
      #expect(search.quorum(of: circles) == nil)
    }
  }
}
