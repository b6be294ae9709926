import Testing
import WitanCrypto

@testable import Witan

/// F39, F43, F46 and F48: cheap requests that cost a replica much. Each test names the changes to
/// the core that turn it red.
struct FloodFaults {
  private func ask(
    _ query: Query, from connection: UInt64 = 0, of index: Int, in cluster: inout ManualCluster
  ) throws -> Outcome? {
    cluster.nodes[index].answers = []
    return try cluster.ask(query, at: index, from: connection)?.body.outcome
  }

  // Red if queries are counted by client instead of by connection.
  @Test("F46: a connection that floods queries is refused, and others are served")
  func f46OneConnectionFloods() throws {
    var cluster = try ManualCluster()
    cluster.withhold(.query)
    var refused = 0
    for number in UInt64(1)...5_000 {
      let query = cluster.query(storeQuestion(1), number: number)
      if try ask(query, of: 0, in: &cluster) == .refused(.busy) { refused += 1 }
    }
    #expect(refused == 5_000 - AdmissionLimits.queries.count - cluster.withheld.count)
    for connection in UInt64(1)...50 {
      try cluster.ask(cluster.query(storeQuestion(1), number: 9_999), at: 0, from: connection)
    }
    cluster.answerWithheld()
    let light = cluster.query(storeQuestion(1), number: 9_999).digest
    let found = cluster.nodes[0].answers.filter { $0.body.outcome == .found(nil) }
    #expect(found.count { $0.body.query == light } == 50)
  }

  // Red if waiting certified reads are counted only in total.
  @Test("F46: waiting certified reads of one client don't block other clients")
  func f46CertifiedReadsWait() throws {
    var cluster = try ManualCluster()
    try cluster.execute(1...4)
    cluster.withhold(.query)
    for number in UInt64(1)...1_100 {
      let query = cluster.query(storeQuestion(1), number: number, mode: .certified(since: 0))
      _ = try ask(query, of: 0, in: &cluster)
      cluster.now = cluster.now + .milliseconds(1)
    }
    #expect(cluster.rejections(at: 0).contains(.refused(.busy)))
    let other = Query(
      number: 1, mode: .certified(since: 0), content: storeQuestion(1), signer: cluster.client(7),
      chain: cluster.chain)
    #expect(try ask(other, from: 7, of: 0, in: &cluster) == nil, "accepted and not answered yet")
    cluster.answerWithheld()
    #expect(
      cluster.nodes[0].answers.contains { $0.body.client == cluster.client(7).publicKey }
    )
  }

  // Red if an answer names the sequence at which it is sent.
  @Test("F48: a late answer names the state that it came from")
  func f48LateAnswers() throws {
    var cluster = try ManualCluster()
    try cluster.execute(1)
    let query = cluster.query(storeQuestion(1))
    cluster.withhold(.query)
    _ = try ask(query, of: 0, in: &cluster)
    let question = try #require(cluster.withheld.last).question
    cluster.withheld = []
    let response = cluster.nodes[0].host.respond(to: question)
    let early = try #require(response)
    try cluster.submit(cluster.request(2, .put(key: [1], value: [2])))
    cluster.run()
    #expect(cluster[0].executed == 2)
    cluster.handle(.response(early), at: 0)
    let answer = try #require(cluster.nodes[0].answers.last)
    #expect(answer.body.outcome == .found([1]) && answer.statement.sequence == 1)
    cluster.handle(.response(early), at: 0)
    #expect(cluster.nodes[0].answers.count == 1)
    #expect(cluster.rejections(at: 0).last == .unexpectedAnswer)
  }

  // Red if results of any length are sent.
  @Test("F39: an answer above the size limit becomes a refusal")
  func f39LongAnswers() throws {
    var cluster = try ManualCluster()
    cluster.withhold(.query)
    for length in [Bounds.replyBytes, Bounds.replyBytes + 1] {
      _ = try ask(cluster.query(storeQuestion(1)), of: 0, in: &cluster)
      guard case (_, .query(let ticket, _, _))? = cluster.withheld.last else {
        Issue.record("nothing was asked")
        return
      }
      let bytes = [UInt8](repeating: 1, count: length)
      cluster.handle(
        .response(.answered(ticket, QueryResult(outcome: .result(bytes), at: 0))), at: 0)
      let answer = try #require(cluster.nodes[0].answers.last)
      #expect(try Answer(decoding: answer.encoded) == answer)
      let expected: Outcome =
        length > Bounds.replyBytes ? .refused(.resultTooLong) : .result(bytes)
      #expect(answer.body.outcome == expected)
    }
  }

  @Test("A replica that isn't a member doesn't answer clients")
  func strangersSayNothing() throws {
    var cluster = try ManualCluster(observers: 1)
    try cluster.ask(cluster.query(storeQuestion(1)), at: 4)
    try cluster.submit(cluster.request(1), to: [4])
    #expect(cluster.nodes[4].answers.isEmpty && cluster.nodes[4].replies.isEmpty)
    #expect(cluster.rejections(at: 4) == [.refused(.notServing), .refused(.notServing)])
  }

  // Red if votes are sent for slots whose decisions are sent too.
  @Test("A status is answered with decisions or votes for a slot, not with both")
  func decisionsInPlaceOfVotes() throws {
    var cluster = try ManualCluster(faulty: [3])
    cluster.delivers = { $0.to != 3 }
    try cluster.execute(1...3)
    cluster.send(cluster.status(by: 3), to: 0)
    var decided: [SequenceNumber] = []
    var voted: [SequenceNumber] = []
    for case .send(let message, _) in cluster.nodes[0].latest {
      if case .decision(let sealed) = message {
        decided.append(sealed.body.sequence)
      } else if message.kind != .status, let sequence = message.signed?.statement.sequence {
        voted.append(sequence)
      }
    }
    #expect(decided == [1, 2, 3] && voted.isEmpty)
  }

  // Red if checkpoint votes or the replica's own view-change are repeated for free.
  @Test("F46: answers to a status are charged, with checkpoints and view-changes")
  func f46EverythingIsPaidFor() throws {
    var cluster = try ManualCluster(faulty: [2, 3]) {
      $0.checkpointInterval = 1
      $0.window = 64
    }
    for block in cluster.blocks(1...48) {
      cluster.send(cluster.decide(block, by: [1, 2, 3]), to: 0)
    }
    #expect(cluster[0].executed == 48)
    var sent = 0
    for _ in 0..<200 {
      cluster.send(cluster.status(at: 48, by: 3), to: 0)
      sent += cluster.answers(by: 0)
    }
    #expect(sent <= Int(PeerAllowances.capacity) && sent > 0)
    for index in [1, 2] { cluster.send(.viewChange(cluster.viewChange(to: 1, by: index)), to: 0) }
    #expect(cluster[0].phase == .changingView)
    cluster.now = cluster.now + .seconds(2)
    sent = 0
    for _ in 0..<200 {
      cluster.send(cluster.status(isChangingView: true, stable: 48, view: 1, at: 48, by: 3), to: 0)
      sent += cluster.answers(by: 0)
    }
    #expect((1...30).contains(sent))
  }

  // Red if `resendNewViewOrViewChange` ignores the view-changes that the status lists.
  @Test("F46: a replica isn't sent view-changes that it already has")
  func f46ViewChangesAreSentOnce() throws {
    var cluster = try ManualCluster(faulty: [1, 2, 3])
    for index in [1, 2] { cluster.send(.viewChange(cluster.viewChange(to: 1, by: index)), to: 0) }
    #expect(cluster[0].view == 1 && cluster[0].phase == .changingView)
    for (view, held, isSent) in [
      (1, 0b0000, true), (1, 0b1110, true), (1, 0b0001, false), (1, 0b1111, false),
      (0, 0b0000, true), (2, 0b0000, false),
    ] as [(View, UInt64, Bool)] {
      cluster.send(cluster.status(isChangingView: true, held: held, view: view, by: 3), to: 0)
      let sent = cluster.nodes[0].latest.count {
        if case .send(.viewChange, to: 3) = $0 { true } else { false }
      }
      #expect(sent == (isSent ? 1 : 0), "status of view \(view) with \(held)")
    }
    cluster.fire(.status, at: 0)
    let own = cluster.nodes[0].sent.compactMap {
      if case .status(let status) = $0 { status.body } else { nil }
    }.last
    #expect(own?.isChangingView == true && own?.held == 0b0111)
  }

  // Red if an empty manifest is answered with questions.
  @Test("F46: an empty manifest causes no questions")
  func f46EmptyManifests() throws {
    var cluster = try ManualCluster(faulty: [3])
    let empty = Manifest(lineage: [], certificate: nil)
    #expect(cluster.send(.manifest(cluster.seal(.manifest, empty, by: 3)), to: 0) == .duplicate)
    #expect(cluster.answers(by: 0) == 0)
  }

  // Red if an early message is refused without a report.
  @Test("F43: an early message that proves invalid later is reported")
  func f43RefusedLater() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let blocks = cluster.blocks(1...2)
    let wrong = cluster.block(2, after: .zero, [cluster.request(2)])
    cluster.send(cluster.propose(wrong, by: 0), to: 3)
    #expect(cluster.rejections(at: 3).isEmpty, "its predecessor is missing")
    cluster.send(cluster.propose(blocks[0], by: 0), to: 3)
    #expect(cluster.rejections(at: 3).first == .unlinkedBlock)
    // The same for a vote in a view that hasn't opened.
    var next = try ManualCluster(faulty: [0, 1, 2])
    let block = next.blocks(1...1, by: 1)[0]
    next.send(next.prepare(block, by: 1, view: 1), to: 3)
    #expect(next.rejections(at: 3).isEmpty)
    let changes = [0, 1, 2].map { next.viewChange(to: 1, by: $0) }
    _ = next.open(next.newView(1, from: changes, by: 1), of: changes, at: 3)
    #expect(next[3].view == 1)
    #expect(next.rejections(at: 3) == [.improper("a prepare for its own proposal")])
  }

  // Red if checkpoints beyond the window are compared by sequence only.
  @Test("F43: contradicting checkpoints beyond the window are evidence")
  func f43ClaimsBeyondTheWindow() throws {
    var cluster = try ManualCluster(faulty: [3])
    let first = cluster.vote(.checkpoint, for: SHA256.hash([1]), at: 100, by: 3)
    let second = cluster.vote(.checkpoint, for: SHA256.hash([2]), at: 100, by: 3)
    let lower = cluster.vote(.checkpoint, for: SHA256.hash([2]), at: 96, by: 3)
    #expect(cluster.send(.checkpoint(first), to: 0) == nil)
    #expect(cluster.send(.checkpoint(first), to: 0) == .duplicate)
    #expect(cluster.send(.checkpoint(lower), to: 0) == .duplicate)
    #expect(cluster.send(.checkpoint(second), to: 0) == .equivocation)
    let proof = try #require(cluster[0].gatheredEvidence.first)
    #expect(proof.culprit == 3)
    #expect(throws: Never.self) { try proof.verify(cluster.genesis, scheme: cluster.scheme) }
  }

  // Red if messages that another replica delivers are charged to their signer.
  @Test("F46: a replaced key can't use up its member's allowance")
  func f46OldKeys() throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    let fresh = cluster.authority.signer(500)
    var members = cluster.genesis.members.members
    members[3] = Member(id: 3, key: fresh.publicKey, power: 1)
    cluster.nodes[3].replica.keyring.add(fresh)
    try cluster.reconfigure(to: members, until: 6)
    #expect(cluster[0].epoch == 1 && cluster[0].executed == 6)
    let body = StatusBody(isChangingView: false, stable: 0, held: 0)
    for _ in 0..<1_000 {
      #expect(cluster.send(.status(cluster.seal(.status, body, by: 3)), to: 0, from: 2) == .relayed)
    }
    // The member itself is answered, in this epoch and the one before.
    for epoch: Epoch in [0, 1] {
      let mine = Sealed(
        .status, body, epoch: epoch, sequence: 4, by: 3, with: fresh, chain: cluster.chain)
      #expect(cluster.send(.status(mine), to: 0) == nil)
      #expect(cluster.answers(by: 0) > 0)
    }
  }
}
