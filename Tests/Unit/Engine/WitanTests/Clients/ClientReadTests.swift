import Testing
import Witan
import WitanCrypto

struct ClientReadTests {
  @Test("F48: a fast read needs equal answers from a quorum, not from f + 1")
  func fast() throws {
    var client = try ClientHarness()
    client.handle(.read(tag: 1, question: [5], .fast()))
    let query = try #require(client.query).query
    #expect(query.mode == .fast && query.content == [5])
    client.receive(.result([7]), to: query, at: 9, from: [0, 1])
    client.receive(.result([7]), to: query, at: 9, from: [0, 1])
    #expect(client.finished.isEmpty)
    client.receive(.result([7]), to: query, at: 9, from: [2])
    #expect(client.finished[1] == .result([7], at: 9))
    #expect(client.quorumClient.unfinished == 0)
  }

  @Test(
    "An attested read needs a quorum of equal answers from one state", arguments: [true, false])
  func attested(doAgree: Bool) throws {
    var client = try ClientHarness()
    client.handle(.read(tag: 1, question: [5], .attested(since: 8)))
    let query = client.query?.query
    client.receive(.result([7]), to: query, at: 8, from: [0])
    client.receive(.result([7]), to: query, at: 9, from: [1, 2, 2])
    #expect(client.finished.isEmpty && query?.mode == .attested(since: 8))
    client.receive(.result([7]), to: query, at: doAgree ? 9 : 10, from: [3])
    #expect(client.finished[1] == (doAgree ? .result([7], at: 9) : nil))
  }

  /// There is a checkpoint every 100 ms. r2 gets each query late, and r3 is silent or lies.
  @Test(arguments: [150, 400, 3_000] as [UInt64], [false, true])
  func `an attested read ends although a needed member is always some checkpoints ahead`(
    delay: UInt64, hasLiar: Bool
  ) throws {
    var client = try ClientHarness()
    client.handle(.read(tag: 1, question: [5], .attested(since: 1)))
    let query = client.query?.query
    var arrivals: [(time: Micros, member: ReplicaID)] = []
    func send(to member: ReplicaID) {
      guard member != 3 || hasLiar else { return }
      arrivals.append((client.now + .milliseconds(member == 2 ? delay : 1), member))
    }
    while client.finished.isEmpty, client.now < .milliseconds(3 * delay) {
      for case .askAll in client.effects { client.network.ids.forEach(send) }
      for case .ask(let asked, let member) in client.effects where asked == query {
        send(to: member)
      }
      if let index = arrivals.firstIndex(where: { $0.time <= client.now }) {
        let member = arrivals.remove(at: index).member
        let block = SequenceNumber(1 + client.now.rawValue / 100_000)
        client.receive(
          .result(member == 3 ? [] : block.encoded), to: query, at: block, from: [member])
      } else {
        client.now = client.now + .milliseconds(1)
        client.handle(.timer)
      }
    }
    let result = try #require(client.finished[1]).get()
    #expect(result.bytes == result.block.encoded)
  }

  @Test("A read ends when a quorum forbids its key", arguments: [false, true])
  func forbiddenKey(isAttested: Bool) throws {
    var client = try ClientHarness()
    client.handle(.read(tag: 1, question: [5], isAttested ? .attested(since: 8) : .fast()))
    let query = client.query?.query
    client.receive(.refused(.forbidden), to: query, at: 9, from: [0, 1])
    #expect(client.finished.isEmpty)
    client.receive(.refused(.forbidden), to: query, at: 9, from: [2])
    #expect(client.finished[1] == .failure(.forbidden))
  }

  @Test("A fast read refuses a state before one that the client has seen", arguments: [0, 10, 11])
  func olderState(sequence: UInt64) throws {
    var client = try ClientHarness()
    client.synchronize(at: 10)
    client.handle(.read(tag: 1, question: [5], .fast()))
    client.receive(
      .result([7]), to: client.query?.query, at: SequenceNumber(sequence), from: [0, 1, 2])
    #expect(
      client.finished[1] == (sequence < 11 ? .failure(.unanswered(nil)) : .result([7], at: 11)))

  }

  @Test("A fast read fails as soon as no quorum of equal answers is possible")
  func blocked() throws {
    var client = try ClientHarness()
    client.handle(.read(tag: 1, question: [5], .fast()))
    let query = client.query?.query
    client.receive(.result([6]), to: query, at: 9, from: [0])
    client.receive(.result([7]), to: query, at: 9, from: [1])
    #expect(client.finished.isEmpty)
    client.receive(.result([0]), to: query, at: 9, from: [3])
    #expect(client.finished[1] == .failure(.unanswered(nil)))
  }

  @Test func `a member that is behind is asked again, a few times`() throws {
    var client = try ClientHarness()
    client.handle(.read(tag: 1, question: [5], .fast()))
    let query = client.query?.query
    client.receive(.result([7]), to: query, at: 9, from: [1, 2])
    let repetitions = (0..<100).count { _ in
      client.receive(.result([6]), to: query, at: 8, from: [0])
      return client.query?.1 == 0
    }
    client.receive(.result([7]), to: query, at: 9, from: [0])
    #expect(repetitions == 12 && client.finished[1] == .result([7], at: 9))
  }

  @Test("A fast read fails when it times out")
  func timeOut() throws {
    var client = try ClientHarness()
    client.handle(.read(tag: 1, question: [5], .fast()))
    let query = client.query?.query
    client.receive(.result([6]), to: query, at: 8, from: [0])
    client.receive(.result([7]), to: query, at: 9, from: [1, 2])
    client.fire()
    #expect(client.finished[1] == .failure(.unanswered(nil)))
    client.receive(.result([7]), to: query, at: 9, from: [3])
    #expect(client.finished.isEmpty, "the fast read is over")
  }

  @Test("Equal answers from different states count only if the read allows it")
  func comingBack() throws {
    for agreement in [QuorumClient.Agreement.sameState, .sameAnswer] {
      var client = try ClientHarness()
      client.handle(.read(tag: 1, question: [5], .fast(agreement)))
      let query = client.query?.query
      client.receive(.result([1]), to: query, at: 5, from: [0])
      client.receive(.result([1]), to: query, at: 9, from: [1, 2])
      #expect((client.finished[1] != nil) == (agreement == .sameAnswer))
    }
  }

  @Test("F103: one member can't choose the block of equal answers")
  func f103BlockOfEqualAnswers() throws {
    var client = try ClientHarness()
    client.handle(.read(tag: 1, question: [5], .fast(.sameAnswer)))
    let query = client.query?.query
    client.receive(.result([1]), to: query, at: 5, from: [0, 1])
    client.receive(.result([1]), to: query, at: 9_000, from: [3])
    #expect(client.finished[1] == .result([1], at: 5))
  }

  @Test("A certified read accepts one replica's proved answer")
  func certified() throws {
    let row = try CertifiedRow()
    let network = try Network(4)
    var client = ClientHarness(network)
    client.handle(.read(tag: 1, question: row.question, .certified(since: 60)))
    let (query, to) = try #require(client.query)
    let replica = try #require(to)
    #expect(query.mode == .certified(since: 60))
    let certificate = network.certificate(network.summary(at: 64, root: row.root))
    client.receive(
      .result(row.answer), to: query, at: 64, from: [replica],
      certification: .init(certificate: certificate, proof: row.proof))
    #expect(client.finished[1] == .result(row.answer, at: 64))
    client.handle(.read(tag: 2, question: row.question, .certified(since: 0)))
    #expect(
      client.query?.query.mode == .certified(since: 64),
      "certified reads don't return to earlier states")
  }

  @Test("A replica whose proof is false is reported, and another is asked")
  func unproved() throws {
    let row = try CertifiedRow()
    let network = try Network(4)
    let good = network.certificate(network.summary(at: 64, root: row.root))
    let few = network.certificate(network.summary(at: 64, root: row.root), by: [0, 1])
    let old = network.certificate(network.summary(at: 32, root: row.root))
    let elsewhere = network.certificate(network.summary(at: 96, root: row.root))
    for (certificate, proof, isFalse) in [
      (good, [9] as [UInt8], true), (good, [], true), (few, row.proof, true),
      (old, row.proof, false),
      (elsewhere, row.proof, true),
    ] {
      var client = ClientHarness(network)
      client.handle(.read(tag: 1, question: row.question, .certified(since: 60)))
      let (query, to) = try #require(client.query)
      let replica = try #require(to)
      let at: SequenceNumber = certificate == old ? 32 : 64
      client.receive(
        .result(row.answer), to: query, at: at, from: [replica],
        certification: .init(certificate: certificate, proof: proof))
      #expect(client.finished.isEmpty)
      #expect(client.reports == (isFalse ? [replica] : []))
      #expect(client.query?.to != replica && client.query?.to != nil)
    }
  }

  @Test func `F45: a member that was silent isn't asked first again`() throws {
    var client = try ClientHarness()
    client.handle(.read(tag: 0, question: [5], .certified(since: 0)))
    let silent = try #require(client.query?.to)
    client.fire()
    for tag in UInt64(1)...4 {
      client.handle(.read(tag: tag, question: [5], .certified(since: 0)))
      #expect(try #require(client.query?.to) != silent)
    }
  }

  @Test("A read that all replicas refuse ends after three rounds")
  func refused() throws {
    let network = try Network(4)
    var client = ClientHarness(network)
    client.handle(.read(tag: 1, question: [5], .certified(since: 60)))
    var asked: [ReplicaID] = []
    while let (query, to) = client.query, let to, asked.count < 100 {
      asked.append(to)
      client.receive(.refused(.notYetCertified), to: query, at: 9, from: [to])
    }
    #expect(client.finished[1] == .failure(.unanswered(.notYetCertified)))
    #expect(asked.count == 12)
    #expect(Set(asked).count == 4)
  }

  @Test("A certified answer from a later epoch is accepted with its lineage")
  func laterEpoch() throws {
    let row = try CertifiedRow()
    let network = try Network(4)
    var client = ClientHarness(network)
    client.handle(.read(tag: 1, question: row.question, .certified(since: 0)))
    let (query, to) = try #require(client.query)
    let replica = try #require(to)
    let lineage = [try network.renewal(in: 1, at: 128), try network.renewal(in: 2, at: 256)]
    let certificate = network.withKeys(of: 2).certificate(
      network.summary(at: 300, root: row.root, epoch: 2, members: try network.members(of: 2)),
      epoch: 2)
    // The first answer has room for one epoch change. The same replica is asked again from there.
    client.receive(
      .result(row.answer), to: query, at: 300, from: [replica], lineage: [lineage[0]],
      certification: .init(certificate: certificate, proof: row.proof), epoch: 2)
    #expect(client.quorumClient.light.epoch == 1)
    let again = try #require(client.query)
    #expect(again.to == replica && again.query.knownEpoch == 1)
    client.receive(
      .result(row.answer), to: again.query, at: 300, from: [replica], lineage: [lineage[1]],
      certification: .init(certificate: certificate, proof: row.proof), epoch: 2)
    #expect(client.finished[1] == .result(row.answer, at: 300))
    #expect(client.quorumClient.light.epoch == 2)
  }

  @Test("The number of unfinished reads is limited")
  func limit() throws {
    var options = ClientSettings()
    options.readLimit = 2
    var client = try ClientHarness(options: options)
    client.handle([
      .read(tag: 1, question: [], .fast()),
      .read(tag: 2, question: [], .certified(since: 0)),
      .read(tag: 3, question: [], .fast()),
    ])
    #expect(client.finished == [3: .failure(.notSent(.queueFull))])
    client.handle(.abandon(tag: 1))
    #expect(client.finished == [1: .failure(.unanswered(nil))])
    client.handle(.read(tag: 4, question: [], .fast()))
    #expect(client.finished.isEmpty)
  }

  /// A client has restarted, and a member has repeated a query of its earlier run.
  @Test("Answers to another question with the same number don't count", arguments: [false, true])
  func repeatedQuery(isSameQuestion: Bool) throws {
    var earlier = try ClientHarness()
    earlier.handle(.read(tag: 1, question: [isSameQuestion ? 2 : 1], .fast()))
    var client = ClientHarness(earlier.network)
    client.handle(.read(tag: 1, question: [2], .fast()))
    #expect(earlier.query?.query.number == client.query?.query.number)
    client.receive(.result([100]), to: earlier.query?.query, at: 3, from: [0, 1, 2])
    #expect(client.finished[1] == (isSameQuestion ? .result([100], at: 3) : nil))
  }
}
