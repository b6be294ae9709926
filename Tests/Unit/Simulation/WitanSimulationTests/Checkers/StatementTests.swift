import Testing
import WitanCrypto

@testable import Witan
@testable import WitanSimulation
@testable import WitanText

/// The checkers for journals, evidence and memory.
struct StatementTests {
  private let recording: RecordedRun

  init() throws { recording = try #require(RecordedRun.usual) }

  @Test func `an unreadable journal is a violation, a damaged one isn't`() {
    func found(_ unfitness: Observation.Unfitness) -> [Violation.Kind] {
      recording.findings(after: [(1, .unfit(unfitness))]).map(\.kind)
    }
    #expect(found(.journalUnreadable) == [.invariant])
    #expect(found(.journalDamaged) == [], "flipped bits are no fault of the replica")
  }

  // MARK: Evidence

  private func conflict(of node: Int, forged: Bool = false) -> Evidence {
    func vote(_ digest: Digest) -> SignedStatement {
      recording.sign(
        Statement(.commit, epoch: 0, view: 9, sequence: 9, digest: digest), by: node)
    }
    let first = vote(.zero)
    let second = vote(SHA256.hash([1]))
    guard forged else { return .conflict(first, second) }
    return .conflict(
      first,
      SignedStatement(
        statement: second.statement, signer: second.signer, signature: Signature()))
  }

  @Test func `evidence that is invalid or against a correct replica is detected`() {
    let event = Observation.Event.report(.evidence(conflict(of: 2)))
    #expect(recording.findings(after: [(0, event)]).map(\.kind) == [.falseEvidence])
    #expect(recording.findings(faulty: [2], after: [(0, event)]) == [])
    #expect(
      recording.findings(faulty: [2, 0], after: [(0, event)]) == [],
      "what attackers report counts not")
    let forged = Observation.Event.report(.evidence(conflict(of: 2, forged: true)))
    #expect(recording.findings(faulty: [2], after: [(0, forged)]).map(\.kind) == [.falseEvidence])
  }

  @Test func `a correct replica blamed for a message is detected`() {
    let event = Observation.Event.report(.rejected(.equivocation, kind: .prepare, from: 2))
    #expect(recording.findings(after: [(0, event)]).map(\.kind) == [.falseEvidence])
    #expect(recording.findings(faulty: [2], after: [(0, event)]) == [])
    let harmless = Observation.Event.report(.rejected(.duplicate, kind: .prepare, from: 2))
    #expect(recording.findings(after: [(0, harmless)]) == [])
  }

  // MARK: Memory

  @Test func `a replica above its memory limits is detected`() throws {
    let cluster = try Cluster(.init(replicas: 4, seed: 1))
    var checker = MemoryChecker()
    checker.inspect(at: cluster.machines[0].host, of: 0, at: 1)
    #expect(checker.findings.violations == [])
    let counts = cluster.machines[0].host.resourceUsage.counts
    #expect(counts.count { $0.bound > 0 } > 6)
    let tooMuch = ResourceUsage.Count("drafts", 17, atMost: 16)
    #expect(ResourceUsage(counts: counts + [tooMuch]).exceeded == [tooMuch])
    checker.record(tooMuch, of: 2, at: 7)
    #expect(checker.findings.violations.map(\.kind) == [.memory])
  }
}
