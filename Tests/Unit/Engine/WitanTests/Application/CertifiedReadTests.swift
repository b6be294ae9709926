import Testing
import WitanCrypto
import WitanSimulation

@testable import Witan

/// Certified reads from correct replicas and from a faulty one.
struct CertifiedReadTests {
  private let fault: @Sendable (MerkleProofError) -> LightClient.VerificationError = {
    .unproved($0)
  }

  /// Replicas with certified states at 4 and 8. Key 1 has the sequence of its last change, and key
  /// 2 has 2.
  private func cluster() throws -> ManualCluster {
    var cluster = try ManualCluster()
    for number in UInt64(1)...8 {
      let key: UInt8 = number == 2 ? 2 : 1
      try cluster.submit(cluster.request(number, .put(key: [key], value: [UInt8(number)])))
      cluster.run()
    }
    return cluster
  }

  private func ask(_ cluster: inout ManualCluster, _ query: Query) throws -> Answer {
    try #require(try cluster.ask(query, at: 3))
  }

  private func ask(
    _ cluster: inout ManualCluster, _ key: UInt8, since: SequenceNumber = 0
  ) throws -> (Query, Answer) {
    let number = UInt64(cluster.nodes[3].answers.count + 1)
    let query = cluster.query(storeQuestion(key), number: number, mode: .certified(since: since))
    return (query, try ask(&cluster, query))
  }

  @Test("One replica proves a key's value, or that the key is absent")
  func presenceAndAbsence() throws {
    var cluster = try cluster()
    var client = LightClient(genesis: cluster.genesis, timeOfDay: 0, scheme: cluster.scheme)
    for (key, finding) in [
      (1, [8]), (2, [2]), (0, nil), (3, nil),
    ] as [(UInt8, [UInt8]?)] {
      let (query, answer) = try ask(&cluster, key)
      let bytes = try client.verify(answer, to: query)
      #expect(bytes == storeAnswer(key, finding))
    }
    #expect(client.latest?.sequence == 8)
  }

  @Test("A private row has no proof")
  func withoutProofs() throws {
    var cluster = try cluster()
    let query = cluster.query(Row<Int>("private").question, number: 1, mode: .certified(since: 0))
    #expect(try ask(&cluster, query).body.outcome == .refused(.unprovable))
  }

  // Red if the application's check isn't called, or gets another question or state.
  @Test("A proof of another key or state, or none, is refused")
  func falseProofs() throws {
    var cluster = try cluster()
    let (first, right) = try ask(&cluster, 1)
    let (_, other) = try ask(&cluster, 2)
    let proof = try #require(other.body.certification)
    let own = try #require(right.body.certification)
    let client = LightClient(genesis: cluster.genesis, timeOfDay: 0, scheme: cluster.scheme)
    func refusal(_ answer: Answer) -> LightClient.VerificationError? {
      var client = client
      do throws(LightClient.VerificationError) {
        _ = try client.verify(answer, to: first)
        return nil
      } catch {
        #expect(client.latest == nil, "an unproved state isn't remembered")
        return error
      }
    }
    func refusal(_ outcome: Outcome, _ proof: AnswerBody.Certification?) -> LightClient
      .VerificationError?
    {
      refusal(cluster.answer(to: first, outcome, at: 8, by: 3, certification: proof))
    }
    let absent = Outcome.result(storeAnswer(1, nil))
    let empty = AnswerBody.Certification(certificate: own.certificate, proof: [])
    let malformed = AnswerBody.Certification(certificate: own.certificate, proof: [1])
    #expect(refusal(right) == nil)
    #expect(refusal(other.body.outcome, proof) == fault(.otherAnswer))
    #expect(refusal(other.body.outcome, own) == fault(.otherAnswer))
    #expect(refusal(absent, own) == fault(.otherAnswer))
    #expect(refusal(.result([]), empty) == fault(.noProof))
    #expect(refusal(.result([]), nil) == fault(.noProof))
    #expect(refusal(.result([]), malformed) == fault(.malformed(.truncated)))
    #expect(refusal(other) == .otherQuestion)
    // A refusal with a proof, or a result with an empty one, can't even be decoded.
    for (outcome, certification, reason) in [
      (.refused(.unprovable), own, .invalid("proof of a refusal")),
      (.result([]), empty, .invalid("proof of an answer")),
    ] as [(Outcome, AnswerBody.Certification, FormatError)] {
      let answer = cluster.answer(to: first, outcome, at: 8, by: 3, certification: certification)
      #expect(throws: reason) { try Answer(decoding: answer.encoded) }
    }
    #expect(throws: Never.self) { try Answer(decoding: right.encoded) }
  }

  // Red if `since` isn't compared with the certified state's sequence.
  @Test("F48: a client accepts a certified state only from its requested sequence on")
  func olderStates() throws {
    var cluster = try ManualCluster()
    var answers: [(Query, Answer)] = []
    for number in UInt64(1)...8 {
      try cluster.submit(cluster.request(number, .put(key: [1], value: [UInt8(number)])))
      cluster.run()
      if number.isMultiple(of: 4) { answers.append(try ask(&cluster, 1, since: 4)) }
    }
    let old = try #require(answers[0].1.body.certification)
    let new = try #require(answers[1].1.body.certification)
    #expect(old.certificate.sequence == 4 && new.certificate.sequence == 8)
    func read(_ answer: Answer, _ query: Query) throws -> [UInt8] {
      var client = LightClient(genesis: cluster.genesis, timeOfDay: 0, scheme: cluster.scheme)
      return try client.verify(answer, to: query)
    }
    let query = cluster.query(storeQuestion(1), number: 70, mode: .certified(since: 4))
    let late = cluster.query(storeQuestion(1), number: 71, mode: .certified(since: 5))
    let four = Outcome.result(storeAnswer(1, [4]))
    #expect(
      try read(cluster.answer(to: query, four, at: 4, by: 3, certification: old), query)
        == storeAnswer(1, [4]),
      "the state is recent enough")
    #expect(throws: LightClient.VerificationError.tooOld(certified: 4, asked: 5)) {
      try read(cluster.answer(to: late, four, at: 4, by: 3, certification: old), late)
    }
    // A new certificate doesn't make an old proof valid.
    let mixed = AnswerBody.Certification(certificate: new.certificate, proof: old.proof)
    #expect(throws: fault(.incomplete)) {
      try read(cluster.answer(to: late, four, at: 8, by: 3, certification: mixed), late)
    }
    #expect(throws: LightClient.VerificationError.self) {
      try read(cluster.answer(to: late, four, at: 8, by: 3, certification: old), late)
    }
  }

  // Red if an answer without proof gets a certificate.
  @Test("An answer that the application can't prove is a refusal without certificate")
  func unprovable() throws {
    var cluster = try cluster()
    cluster.withhold(.query)
    let results: [(QueryResult, Outcome)] = [
      (QueryResult(outcome: .result([]), at: 4), .refused(.unprovable)),
      (QueryResult(outcome: .result([1]), at: 4), .refused(.unprovable)),
      (QueryResult(outcome: .refused(.unprovable), at: 4), .refused(.unprovable)),
      (QueryResult(outcome: .refused(.unprovable), at: 4, proof: [1]), .refused(.unprovable)),
      (
        QueryResult(outcome: .result([1]), at: 4, proof: Array(repeating: 0, count: (1 << 20) + 1)),
        .refused(.resultTooLong)
      ),
      (
        QueryResult(outcome: .result(Array(repeating: 0, count: 65_537)), at: 4, proof: [1]),
        .refused(.resultTooLong)
      ),
    ]
    for (number, (result, outcome)) in results.enumerated() {
      let query = cluster.query(
        storeQuestion(1), number: UInt64(number + 1), mode: .certified(since: 0))
      try cluster.ask(query, at: 3)
      guard case .query(let ticket, _, _)? = cluster.withheld.last?.question else {
        Issue.record("the application wasn't asked")
        return
      }
      cluster.handle(.response(.answered(ticket, result)), at: 3)
      let answer = try #require(cluster.nodes[3].answers.last)
      #expect(answer.body.outcome == outcome && answer.body.certification == nil)
      #expect(answer.body.query == query.digest)
    }
  }

  @Test("A client reports a replica with a false proof and asks another one")
  func nextReplica() throws {
    var cluster = try cluster()
    var quorumClient = QuorumClient(
      genesis: cluster.genesis, signer: cluster.client(), timeOfDay: 0, scheme: cluster.scheme)
    var effects: [QuorumClient.Effect] = []
    quorumClient.handle(
      .read(tag: 1, question: storeQuestion(1), .certified(since: 8)), at: 1, into: &effects)
    guard case .ask(let query, let replica)? = effects.first else {
      Issue.record("no replica was asked")
      return
    }
    let other = cluster.query(storeQuestion(2), number: 99, mode: .certified(since: 8))
    let proof = try #require(try ask(&cluster, other).body.certification)
    let wrong = cluster.answer(
      to: query, .result(storeAnswer(1, [2])), at: 8, by: replica,
      certification: proof)
    effects = []
    quorumClient.handle(.answer(wrong), at: 2, into: &effects)
    let reported = effects.contains { if case .report(replica, _) = $0 { true } else { false } }
    #expect(reported)
    let right = try ask(&cluster, query)
    effects = []
    quorumClient.handle(.answer(right), at: 3, into: &effects)
    guard case .finished(1, .success(let result))? = effects.last else {
      Issue.record("\(effects)")
      return
    }
    #expect(result.bytes == storeAnswer(1, [8]) && result.block == 8)
  }

  // Red if only certificates of the first epoch count.
  @Test("F48: certified reads continue in later epochs")
  func laterEpochs() throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    try cluster.reconfigure(to: cluster.reweighted([2, 2, 2, 2]))
    for number in UInt64(5)...8 {
      try cluster.submit(cluster.request(number, .put(key: [1], value: [UInt8(number)])))
      cluster.elapse(.seconds(5))
    }
    let (query, answer) = try ask(&cluster, 1, since: 8)
    var client = LightClient(genesis: cluster.genesis, timeOfDay: 0, scheme: cluster.scheme)
    let bytes = try client.verify(answer, to: query)
    #expect(bytes == storeAnswer(1, [8]))
  }

  // Red if only members answer.
  @Test("F36: a former member tells clients who serves now")
  func formerMember() throws {
    var cluster = try ManualCluster(observers: 1) { $0.epochLength = 4 }
    try cluster.reconfigure(to: cluster.reweighted([1, 1, 1, 1, 1]).filter { $0.id != 0 })
    cluster.elapse(.seconds(5))
    #expect(cluster[0].epoch == 1)
    let query = cluster.query(storeQuestion(1), number: 1, mode: .certified(since: 0))
    let answer = try #require(try cluster.ask(query, at: 0))
    #expect(answer.body.lineage.count == 1)
  }

  @Test("A refusal carries the epoch changes up to the replica's epoch")
  func refusalsBringSteps() throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    try cluster.reconfigure(to: cluster.reweighted([2, 2, 2, 2]))
    #expect(cluster[3].epoch == 1)
    let (query, answer) = try ask(&cluster, 1, since: 5)
    #expect(answer.body.outcome == .refused(.notYetCertified))
    var client = LightClient(genesis: cluster.genesis, timeOfDay: 0, scheme: cluster.scheme)
    #expect(throws: LightClient.VerificationError.refused(.notYetCertified)) {
      try client.verify(answer, to: query)
    }
    #expect(client.epoch == 1)
  }
}
