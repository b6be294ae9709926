@testable import WitanText
import Testing
import WitanCrypto

@testable import Witan
@testable import WitanSimulation

/// The checkers for signed statements, evidence and memory.
struct StatementTests {
  private let recording: RecordedRun

  init() throws { recording = try #require(RecordedRun.usual) }

  private func sent(_ signed: SignedStatement) -> Observation.Event {
    switch signed.statement.kind {
    case .prepare: .sent(.prepare(signed), to: nil)
    case .checkpoint: .sent(.checkpoint(signed), to: nil)
    default: .sent(.commit(signed), to: nil)
    }
  }

  @Test(arguments: [StatementKind.prepare, .commit])
  func `contradicting votes are detected`(kind: StatementKind) throws {
    let said = try #require(recording.lastStatement(kind, by: 2))
    let other = Statement(
      kind, epoch: 0, view: said.statement.view, sequence: said.statement.sequence, digest: .zero)
    let again = (node: 2, event: sent(said))
    #expect(recording.findings(after: [again]) == [])
    let lie = (node: 2, event: sent(recording.sign(other, by: 2)))
    let found = recording.findings(after: [lie])
    #expect(found.map(\.kind) == [.contradiction])
    #expect(found.first?.sequence == said.statement.sequence)
    #expect(recording.findings(faulty: [2], after: [lie]) == [])
  }

  @Test func `votes that contradict those before a restart are detected`() throws {
    // Machine 3 restarted long after this vote.
    var first: SignedStatement?
    for observation in recording.observations where observation.node == 3 {
      if first == nil, case .sent(.commit(let signed), _) = observation.event { first = signed }
    }
    let said = try #require(first)
    let other = Statement(
      .commit, epoch: 0, view: said.statement.view, sequence: said.statement.sequence, digest: .zero
    )
    let found = recording.findings(after: [(3, sent(recording.sign(other, by: 3)))])
    #expect(found.map(\.kind) == [.contradiction])
  }

  @Test func `a new vote in a view that was left is detected`() {
    let chain = recording.context.genesis.digest
    let viewChange = ViewChange(
      .viewChange, ViewChangeBody(stable: nil, locks: []), epoch: 0, view: 3, by: 1,
      with: recording.members[1], chain: chain)
    func vote(in view: View) -> SignedStatement {
      recording.sign(
        Statement(.prepare, epoch: 0, view: view, sequence: 90, digest: .zero), by: 1)
    }
    var checker = DurabilityChecker(recording.context)
    func tell(_ event: Observation.Event) {
      checker.observe(Observation(time: 1, node: 1, event: event))
    }
    tell(sent(vote(in: 2)))
    tell(.sent(.viewChange(viewChange), to: nil))
    tell(sent(vote(in: 2)))
    tell(sent(vote(in: 3)))
    #expect(checker.violations == [], "what was said before may be said again")
    tell(sent(vote(in: 1)))
    #expect(checker.violations.map(\.kind) == [.contradiction])
  }

  @Test func `a view-change that omits a lock is detected`() throws {
    let chain = recording.context.genesis.digest
    func viewChange(_ body: ViewChangeBody) -> ViewChange {
      ViewChange(
        .viewChange, body, epoch: 0, view: 9, sequence: body.stable?.sequence ?? 0, by: 1,
        with: recording.members[1], chain: chain)
    }
    let hiding = viewChange(ViewChangeBody(stable: nil, locks: []))
    let found = recording.findings(after: [(1, .sent(.viewChange(hiding), to: nil))])
    #expect(found.map(\.kind) == [.contradiction])
    // With a checkpoint that covers all its commits, nothing is omitted.
    let last = try #require(recording.lastStatement(.commit, by: 1)).statement.sequence
    var stable: CheckpointCertificate?
    for observation in recording.observations {
      if case .report(.stable(let certificate)) = observation.event { stable = certificate }
    }
    try #require(stable?.sequence == last, "the recording should end at a checkpoint")
    let open = viewChange(ViewChangeBody(stable: stable, locks: []))
    #expect(recording.findings(after: [(1, .sent(.viewChange(open), to: nil))]) == [])
  }

  @Test func `a statement signed by another replica is detected`() throws {
    let said = try #require(recording.lastStatement(.commit, by: 2))
    #expect(recording.findings(after: [(1, sent(said))]).map(\.kind) == [.contradiction])
  }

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
    #expect(counts.count > 6 && counts.allSatisfy { $0.bound > 0 })
    let tooMuch = ResourceUsage.Count("drafts", 17, atMost: 16)
    #expect(ResourceUsage(counts: counts + [tooMuch]).exceeded == [tooMuch])
    checker.record(tooMuch, of: 2, at: 7)
    #expect(checker.findings.violations.map(\.kind) == [.memory])
  }
}
