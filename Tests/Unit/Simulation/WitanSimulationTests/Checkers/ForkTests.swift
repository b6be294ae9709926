import Testing
import WitanCrypto
import WitanTestSupport

@testable import Witan
@testable import WitanSimulation

/// Two of four members that make the other two decide different blocks.
private struct Forger: Adversary {
  private var forged: Set<SequenceNumber> = []

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    guard case .prePrepare(let proposal) = message, audience == .all, context.id == 0,
      forged.insert(proposal.statement.sequence).inserted
    else { return }
    let block = proposal.body
    let other = Block(
      height: block.header.height, previous: block.header.previous, proposer: 0,
      timestamp: block.header.timestamp + .microseconds(1), epoch: 0, requests: block.requests)
    push(block, to: 2, &context)
    push(other, to: 3, &context)
  }

  private func push(_ block: Block, to victim: ReplicaID, _ context: inout AdversaryContext) {
    func statement(_ kind: StatementKind) -> Statement {
      Statement(
        kind, epoch: 0, view: context.view, sequence: block.header.height, digest: block.digest)
    }
    if let signed = context.sign(statement(.prePrepare), as: 0) {
      context.pass(.prePrepare(Sealed(signed: signed, body: block)), to: .one(victim))
    }
    if let signed = context.sign(statement(.prepare), as: 1) {
      context.pass(.prepare(signed), to: .one(victim))
    }
    for name: ReplicaID in [0, 1] {
      if let signed = context.sign(statement(.commit), as: name) {
        context.pass(.commit(signed), to: .one(victim))
      }
    }
  }
}

/// Forks beyond the fault bound are detected, and their culprits convicted.
struct ForkTests {
  @Test func `two Byzantine replicas of four fork the chain and are convicted`() throws {
    var run = try Run(.init(replicas: 4, seed: 5), blocks: 4)
    run.cluster.corrupt(0, with: Forger())
    run.cluster.corrupt(1, with: Forger())
    run.run(until: .seconds(5))
    #expect(!run.isSafe)
    let fork = try #require(run.violations.first { $0.kind == .fork })
    #expect(fork.sequence == 1)
    #expect(Set(run.violations.map(\.kind)).isSubset(of: [.fork, .state, .linearisability]))
    let verdict = try #require(run.oracle.accountability.verdict)
    #expect(verdict.culprits == [0, 1])
    #expect(verdict.violations.count == 1)
    #expect(run.noProgressReason == .tooManyFaulty(2, bound: 1))
  }

  @Test func `a fork without enough convictions is a violation`() throws {
    // The disks contain no fork, so that the audit can't prove anything.
    let cluster = try Cluster(.init(replicas: 4, seed: 1))
    var checker = AccountabilityChecker(CheckerContext(of: cluster))
    checker.audit(fork: 1, in: 0, of: cluster)
    #expect(checker.violations.map(\.kind) == [.unaccountable])
  }

  @Test(arguments: (UInt64(0)..<4).sweep(every: 2))
  func `one Byzantine replica of four causes no violation`(
    seed: UInt64
  ) throws {
    var configuration = Cluster.Configuration(replicas: 4, seed: seed)
    configuration.conditions.quality.loss = 0.1
    var run = try Run(configuration, blocks: 6)
    run.cluster.corrupt(0, with: Forger())
    run.run(until: .seconds(120))
    #expect(run.violations == [])
    #expect(run.isDone, "\(run.stall)")
    #expect(run.culprits.map(\.name) == [0])
    #expect(run.culprits.first?.suspicions ?? 0 > 0)
  }
}
