import Testing
import WitanCrypto

@testable import Witan

/// F36: which peers a state transfer asks, and when it gives a state up. Each test names the
/// changes to the core that turn it red.
@Suite("Known faults: peers of a state transfer")
struct TransferFaults {
  let network: Network

  init() throws { network = try Network() }

  /// A transfer that r0 caused.
  private func transfer(of pieces: UInt32) -> StateTransfer {
    let summary = network.summary(at: 16, timestamp: 1, chunks: pieces, sessionChunks: 0)
    var transfer = StateTransfer()
    transfer.begin(network.certificate(summary), from: 0)
    return transfer
  }

  // Red if the peer that shows a state is asked first although it was silent before.
  @Test("F36: a silent peer isn't asked first for the next state")
  func f36FirstAndSilent() throws {
    var transfer = transfer(of: 64)
    let first = transfer.nextQuestions(peers: [0, 1, 2], now: 0, timeout: 10)
    #expect(first.allSatisfy { $0.1 == 0 })
    _ = transfer.nextQuestions(peers: [0, 1, 2], now: 10, timeout: 10)
    transfer.begin(try #require(transfer.certificate), from: 0)
    let next = transfer.nextQuestions(peers: [0, 1, 2], now: 11, timeout: 10)
    #expect(!next.isEmpty && next.allSatisfy { $0.1 != 0 })
  }

  // Red if failures with the previous state count against the next one.
  @Test("F36: a state is given up only after its peers had time to answer")
  func f36TimeToAnswer() throws {
    var transfer = transfer(of: 4)
    for now in [0, 10] as [Micros] {
      _ = transfer.nextQuestions(peers: [0, 1, 2], now: now, timeout: 10)
    }
    #expect(transfer.isAbandoned(by: network.members, but: 3))
    transfer.begin(try #require(transfer.certificate), from: 1)
    _ = transfer.nextQuestions(peers: [0, 1, 2], now: 11, timeout: 10)
    #expect(!transfer.isAbandoned(by: network.members, but: 3))
    _ = transfer.nextQuestions(peers: [0, 1, 2], now: 31, timeout: 10)
    #expect(transfer.isAbandoned(by: network.members, but: 3))
  }

  // Red if a peer's slow answers increase the time that it gets.
  @Test("F36: a slow peer isn't given more time for the next state")
  func f36FirstAndLate() throws {
    var transfer = transfer(of: 4)
    let certificate = try #require(transfer.certificate)
    var now: Micros = 0
    for span in [190, 300] as [UInt64] {
      transfer.begin(certificate, from: 0)
      let asked = transfer.nextQuestions(
        peers: [0, 1, 2], now: now, timeout: .milliseconds(200))
      now = now + .milliseconds(span)
      _ = transfer.nextQuestions(peers: [0, 1, 2], now: now, timeout: .milliseconds(200))
      for (address, peer) in asked where transfer.awaits(address, from: peer) {
        transfer.settle(address, at: now)
      }
      #expect(transfer.isComplete == (span < 200))
    }
  }

  // Red if `forgetPeers` forgets the senders of chunks under validation.
  @Test("F36: the sender of a chunk is remembered across epochs")
  func f36ChunksUnderJudgement() throws {
    var transfer = transfer(of: 2)
    _ = transfer.nextQuestions(peers: [0, 1], now: 0, timeout: 10)
    transfer.recordVerifying(.application(0))
    transfer.forgetPeers()
    let again = transfer.nextQuestions(peers: [2], now: 1, timeout: 10)
    #expect(again.map(\.0) == [.application(1)])
    #expect(transfer.sender(judged: .application(0)) == 0)
    #expect(transfer.sender(judged: .application(1)) == nil)
  }

  // Red if the arrival of one chunk cancels others that take as long.
  @Test("F36: over a slow link each chunk is requested about once")
  func f36SlowLinks() throws {
    var transfer = transfer(of: 64)
    let (timeout, span) = (Micros.milliseconds(200), Micros.milliseconds(300))
    var coming: [(address: ChunkAddress, peer: ReplicaID, at: Micros)] = []
    var now: Micros = 0
    var questions = 0
    while !transfer.isComplete, questions < 1_000 {
      let asked = transfer.nextQuestions(peers: [0, 1, 2], now: now, timeout: timeout)
      questions += asked.count
      coming += asked.map { ($0.0, $0.1, now + span) }
      now = now + .milliseconds(10)
      for piece in coming where piece.at <= now && transfer.awaits(piece.address, from: piece.peer)
      {
        transfer.settle(piece.address, at: now)
      }
      coming.removeAll { $0.at <= now }
    }
    #expect(questions <= 80)
  }

  // Red if one peer that sends chunks is enough to continue.
  @Test("F36: a state that only one member serves is given up")
  func f36OneServesForEver() throws {
    var transfer = transfer(of: 900)
    let members = network.members
    #expect(!transfer.isAbandoned(by: members, but: 3))
    // r0 answers as late as possible, and the others don't answer.
    var asked: [ChunkAddress] = []
    var now: Micros = 0
    while !transfer.isAbandoned(by: members, but: 3), now < .seconds(600) {
      let questions = transfer.nextQuestions(
        peers: [0, 1, 2], now: now, timeout: .milliseconds(200))
      asked += questions.filter { $0.1 == 0 }.map(\.0)
      now = now + .milliseconds(190)
      if !asked.isEmpty { transfer.settle(asked.removeFirst(), at: now) }
    }
    #expect(now < .seconds(60))
  }

  // Red if a transfer that takes longer than two checkpoints can't finish.
  @Test("F36: eight states are kept while a replica fetches one, and otherwise two")
  func f36StatesThatAreFetched() {
    var book = CheckpointBook(peers: 4)
    func certify(_ sequences: ClosedRange<UInt64>) {
      for sequence in sequences {
        let summary = CheckpointSummary(
          sequence: SequenceNumber(sequence), lastBlock: .zero, timestamp: 0,
          applicationRoot: .zero, applicationChunks: 1, sessionsRoot: .zero, sessionChunks: 1,
          epoch: 0, members: .zero)
        book.setFoundation(
          OwnState(summary: summary, nextMembers: nil), at: .seconds(sequence))
      }
    }
    certify(1...9)
    #expect(book.leastServed == 8 && book.servable(at: 8) != nil && book.servable(at: 7) == nil)
    book.recordAsked(at: .seconds(9))
    certify(10...17)
    #expect(book.leastServed == 10 && book.servable(at: 10) != nil && book.servedCount == 8)
    certify(18...19)
    #expect(book.leastServed == 18 && book.servedCount == 2, "no replica has asked for ten seconds")
  }

  /// r3 has missed six blocks, and has just asked for the state after the fourth.
  private func fetching() throws -> ManualCluster {
    var cluster = try ManualCluster()
    cluster.delivers = { $0.to != 3 }
    try cluster.execute(1...6, at: [0, 1, 2])
    cluster.delivers = { _ in true }
    cluster.send(cluster.manifest(cluster[0].stableCheckpoint), to: 3)
    try #require(cluster[3].transfer.certificate?.sequence == 4)
    return cluster
  }

  // Red if a transfer continues after the execution has passed its state.
  @Test("F11: a state that arrives after later blocks were executed isn't installed")
  func f11OvertakenTransfer() throws {
    var cluster = try fetching()
    for raw in UInt64(1)...6 {
      let decision = try #require(cluster[0].decision(at: SequenceNumber(raw)))
      cluster.send(.decision(cluster.seal(.decision, decision, by: 0)), to: 3)
    }
    try #require(cluster[3].executed == 6)
    cluster.elapse(.seconds(5))
    #expect(cluster.executed(by: 3) == [1, 2, 3, 4, 5, 6])
    #expect(cluster.isConsistent)
  }

  // Red if the sequence of a verified chunk isn't compared.
  @Test("F36: the verdict on a chunk of another state is ignored")
  func f36VerdictOnAnotherState() throws {
    var replica = try fetching()[3]
    var effects = Effects()
    replica.transfer.recordVerifying(.application(0))
    let other = replica.chunkVerified(.application(0), of: 8, isValid: true, into: &effects)
    let own = replica.chunkVerified(.application(0), of: 4, isValid: true, into: &effects)
    #expect(other == .unexpectedAnswer && own == nil)
  }

  // Red if an application declines requests after its state was restored.
  @Test("F27: replicas that all restart at a checkpoint accept requests")
  func f27RestartAtCheckpoint() throws {
    var cluster = try ManualCluster()
    try cluster.execute(1...4)
    for index in 0..<4 { try cluster.restart(index) }
    try cluster.execute(5)
    cluster.elapse(.seconds(10))
    #expect(cluster.haveExecuted(5))
  }
}

extension StateTransfer.Peer: ExpressibleByIntegerLiteral {
  /// A peer with the same power as all others.
  public init(integerLiteral id: UInt32) { self.init(id: ReplicaID(rawValue: id), share: 1) }
}
