import Testing
import WitanCrypto
import WitanDraw
import WitanLedgerSimulation

@testable import Witan
@testable import WitanSimulation

/// The messages of single adversaries.
struct AdversaryMessageTests {
  /// The context of an adversary on the second of four machines, after a few blocks.
  private static func context(horizon: UInt64 = 65_536) throws -> AdversaryContext {
    var configuration = Cluster.Configuration(replicas: 4, seed: 1)
    (configuration.parameters.checkpointInterval, configuration.parameters.window) = (2, 4)
    configuration.parameters.sessionHorizon = horizon
    var cluster = try Cluster(configuration)
    for key in 1...3 as ClosedRange<UInt8> {
      cluster.submit(.put(key: [key], value: [1]))
      cluster.run(for: .milliseconds(300))
    }
    var coalition = Coalition()
    coalition.signers[1] = [cluster.machines[1].signer]
    let (homes, now, genesis) = (cluster.fabric.homes, cluster.now, cluster.genesis)
    return AdversaryContext(
      of: &cluster.machines[1], draw: Draw(seed: 1), homes: homes, now: now, genesis: genesis,
      coalition: coalition)
  }

  private static func messages(_ context: AdversaryContext) -> [Message] {
    context.acts.compactMap { if case .send(let message, _, _) = $0 { message } else { nil } }
  }

  @Test func `a silent replica doesn't answer reads`() throws {
    var context = try Self.context()
    let body = AnswerBody(
      client: try #require(context.signer(of: 1)).publicKey, query: .zero, outcome: .result([1]))
    let answer = try #require(context.seal(.answer, body))
    var silent = TacticalAdversary(.omit(.all))
    let sent = silent.replaceAnswer(answer, &context)
    #expect(sent == nil)
  }

  @Test func `a flood contains every kind of message between replicas`() throws {
    var context = try Self.context()
    var flooder = Flooder()
    for _ in 0..<40 { flooder.wake(&context) }
    let messages = Self.messages(context)
    let kinds = Set(messages.compactMap(\.kind))
    #expect(kinds == Set(StatementKind.allCases).subtracting([.reply, .answer]))
    // It proposes in views that it leads, with some blocks of maximum size.
    let proposals = messages.compactMap { message -> Sealed<Block>? in
      if case .prePrepare(let proposal) = message { proposal } else { nil }
    }
    for proposal in proposals {
      let leader = context.members.leader(of: proposal.statement.view)
      #expect(context.members[leader].id == 1 && proposal.statement.view > context.view)
    }
    #expect(proposals.contains { $0.body.footprint >= 65_536 })
  }

  @Test func `a replayed request is proposed again just before it expires`() throws {
    var context = try Self.context(horizon: 8)
    var replayer = Replayer()
    func asked() -> [Request] {
      context.acts.compactMap { if case .ask(let request, .all, _) = $0 { request } else { nil } }
    }
    func block(_ height: SequenceNumber, _ requests: [Request]) -> Block {
      Block(
        height: height, previous: .zero, proposer: 1, timestamp: 1, epoch: 0, requests: requests)
    }
    func execute(_ height: SequenceNumber, _ requests: [Request]) {
      let execution = Execution(
        block: block(height, requests), requests: requests, isCheckpoint: false, mayEndEpoch: false)
      _ = replayer.answer(.execute(execution), honestly: nil, &context)
    }
    func proposed(at height: SequenceNumber) throws -> [Request] {
      let proposal = try #require(context.seal(.prePrepare, block(height, []), sequence: height))
      replayer.send(.prePrepare(proposal), to: .all, &context)
      guard case .prePrepare(let sent)? = Self.messages(context).last else { return [] }
      return sent.body.requests
    }
    execute(3, [])
    // The request has the maximum expiry for the next block.
    #expect(asked().map(\.expiry) == [12])
    // A request that ran later can't be replayed, so it sends another.
    execute(5, asked())
    #expect(asked().map(\.expiry) == [12, 14])
    #expect(try proposed(at: 14).isEmpty)
    execute(6, [asked()[1]])
    #expect(asked().count == 2)
    #expect(try proposed(at: 12).isEmpty)
    #expect(try proposed(at: 14) == [asked()[1]])
    // With a long horizon it doesn't act as a client.
    context = try Self.context()
    replayer = Replayer()
    execute(4, [])
    #expect(asked().isEmpty)
  }

  @Test func `a replayed request appears in two blocks and runs once`() throws {
    let scenario = try Scenario(
      parsing: "checkpoint 2\nwindow 4\nhorizon 8\nblocks 12\nadversary stale-replays on 0")
    var run = try Run(scenario)
    var ranAt: [Digest: SequenceNumber] = [:]
    var isRepeated = false
    run.run(
      until: .seconds(10),
      onObservations: { observations in
        for case .executed(let execution) in observations.map(\.event) {
          for request in execution.requests { ranAt[request.digest] = execution.sequence }
          for request in execution.block.requests
          where ranAt[request.digest]?.advanced(by: 8) == execution.sequence {
            isRepeated = true
          }
        }
      })
    #expect(isRepeated)
    #expect(run.violations == [])
  }

  @Test func `the coalition commits to an invalid block before it is proposed`() throws {
    var context = try Self.context()
    context.coalition.signers[3] = [try #require(context.signer(of: 1))]
    var proposer = InvalidProposer()
    let block = Block(
      height: 4, previous: .zero, proposer: 1, timestamp: 1, epoch: 0, requests: [])
    let proposal = try #require(context.seal(.prePrepare, block, sequence: 4))
    // It lets some valid blocks pass.
    for _ in 0..<100 where !Self.messages(context).contains(where: { $0.kind == .commit }) {
      proposer.send(.prePrepare(proposal), to: .all, &context)
    }
    let messages = Self.messages(context)
    let lie = try #require(messages.last?.signed?.statement)
    #expect(lie.kind == .prePrepare)
    let votes = messages.compactMap { message -> SignedStatement? in
      if case .commit(let vote) = message { vote } else { nil }
    }
    #expect(votes.map(\.signer) == [1, 3])
    let vote = Statement(.commit, epoch: 0, sequence: 4, digest: lie.digest)
    #expect(votes.allSatisfy { $0.statement == vote })
  }

  @Test func `a flood fills the byte limit for one peer's early messages`() throws {
    var cluster = try Cluster(Scenario(parsing: "adversary flooding-peer on 3").configuration)
    cluster.run(for: .milliseconds(1_300))
    let early = try #require(
      cluster.machines[0].host.resourceUsage.counts.first {
        $0.name == "bytes of one peer's early messages"
      })
    #expect(early.held <= early.bound)
    // Another large proposal wouldn't fit.
    #expect(early.held + 70_000 > early.bound)
  }
}
