import Testing
import WitanCrypto

@testable import Witan

/// F36: which peers a state transfer asks, and when it gives a state up. Each test names the
/// changes to the core that turn it red.
struct TransferFaults {
  let network: Network

  init() throws { network = try Network() }

  /// A transfer that r0 caused.
  private func transfer(of chunks: Int) -> StateTransfer {
    var transfer = StateTransfer()
    transfer.begin(network.position(at: 16), chunks: chunks, from: 0)
    return transfer
  }

  // Red if the peer that shows a state is asked first although it was silent before.
  @Test("F36: a silent peer isn't asked first for the next state")
  func f36FirstAndSilent() throws {
    var transfer = transfer(of: 64)
    let first = transfer.ask([0, 1, 2], at: 0, timeout: 10)
    #expect(first.allSatisfy { $0.1 == 0 })
    _ = transfer.ask([0, 1, 2], at: 10, timeout: 10)
    transfer.begin(transfer.target, chunks: 4, from: 0)
    let next = transfer.ask([0, 1, 2], at: 11, timeout: 10)
    #expect(!next.isEmpty && next.allSatisfy { $0.1 != 0 })
  }

  // Red if failures with the previous state count against the next one.
  @Test("F36: a state is given up only after its peers had time to answer")
  func f36TimeToAnswer() throws {
    var transfer = transfer(of: 4)
    for now in [0, 10] as [Micros] {
      _ = transfer.ask([0, 1, 2], at: now, timeout: 10)
    }
    #expect(transfer.isAbandoned(by: network.members, but: 3))
    transfer.begin(transfer.target, chunks: 4, from: 1)
    _ = transfer.ask([0, 1, 2], at: 11, timeout: 10)
    #expect(!transfer.isAbandoned(by: network.members, but: 3))
    _ = transfer.ask([0, 1, 2], at: 31, timeout: 10)
    #expect(transfer.isAbandoned(by: network.members, but: 3))
  }

  // Red if a peer's slow answers increase the time that it gets.
  @Test("F36: a slow peer isn't given more time for the next state")
  func f36FirstAndLate() throws {
    var transfer = transfer(of: 4)
    var now: Micros = 0
    for span in [190, 300] as [UInt64] {
      transfer.begin(transfer.target, chunks: 4, from: 0)
      let asked = transfer.ask([0, 1, 2], at: now, timeout: .milliseconds(200))
      now = now + .milliseconds(span)
      _ = transfer.ask([0, 1, 2], at: now, timeout: .milliseconds(200))
      let arrived = asked.count { transfer.answer($0.0, from: $0.1, at: now) }
      #expect((arrived == 4) == (span < 200))
    }
  }

  // Red if `forgetPeers` forgets the pages that were requested.
  @Test("F36: open queries go to the members of the next epoch")
  func f36QueriesAcrossEpochs() throws {
    var transfer = transfer(of: 2)
    let first = transfer.ask([0, 1], at: 0, timeout: 10)
    transfer.answer(first[0].0, from: first[0].1, at: 0)
    transfer.forgetPeers()
    let again = transfer.ask([2], at: 1, timeout: 10)
    #expect(again.map(\.0) == [first[1].0] && again.map(\.1) == [2])
  }

  // Red if the arrival of one chunk cancels others that take as long.
  @Test("F36: over a slow link each chunk is requested about once")
  func f36SlowLinks() throws {
    var transfer = transfer(of: 64)
    let (timeout, span) = (Micros.milliseconds(200), Micros.milliseconds(300))
    var coming: [(query: StateQuery, peer: ReplicaID, at: Micros)] = []
    var now: Micros = 0
    var (questions, arrived) = (0, 0)
    while arrived < 64, questions < 1_000 {
      let asked = transfer.ask([0, 1, 2], at: now, timeout: timeout)
      questions += asked.count
      coming += asked.map { ($0.0, $0.1, now + span) }
      now = now + .milliseconds(10)
      arrived += coming.count { $0.at <= now && transfer.answer($0.query, from: $0.peer, at: now) }
      coming.removeAll { $0.at <= now }
    }
    #expect(questions <= 80)
  }

  // Red if one peer that sends chunks is enough to continue.
  @Test("F36: a state that only one member serves is given up")
  func f36OneServesForEver() throws {
    var transfer = transfer(of: 400)
    let members = network.members
    #expect(!transfer.isAbandoned(by: members, but: 3))
    // r0 answers as late as possible, and the others don't answer.
    var asked: [StateQuery] = []
    var now: Micros = 0
    while !transfer.isAbandoned(by: members, but: 3), now < .seconds(600) {
      let questions = transfer.ask([0, 1, 2], at: now, timeout: .milliseconds(200))
      asked += questions.filter { $0.1 == 0 }.map(\.0)
      now = now + .milliseconds(190)
      if !asked.isEmpty { transfer.answer(asked.removeFirst(), from: 0, at: now) }
    }
    #expect(now < .seconds(60))
  }

  // Red if a transfer that takes longer than two checkpoints can't finish.
  @Test("F36: a state is kept while a replica fetches it, and otherwise only the latest")
  func f36StatesThatAreFetched() {
    var book = CheckpointBook(peers: 4)
    func certify(_ sequences: ClosedRange<UInt64>, fetching fetched: SequenceNumber? = nil) {
      for sequence in sequences {
        if let fetched {
          // A faulty peer asks for every state, to have them all kept.
          for held in 1..<sequence {
            book.recordFetch(of: SequenceNumber(held), by: Seat(1), at: .seconds(sequence))
          }
          book.recordFetch(of: fetched, by: Seat(2), at: .seconds(sequence))
        }
        let summary = network.summary(at: SequenceNumber(sequence))
        book.makeStable(
          CheckpointRecord(summary: summary, nextMembers: nil), at: .seconds(sequence))
      }
    }
    func served() -> [UInt64] {
      (1...40).filter { book.servableState(at: SequenceNumber($0)) != nil }
    }
    certify(1...9)
    #expect(served() == [9])
    certify(10...30, fetching: 9)
    #expect(served() == [9, 27, 28, 29, 30])
    certify(31...40)
    #expect(served() == [40], "no replica has asked for ten seconds")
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
