import Testing
import WitanCrypto

@testable import Witan

struct ClientRequestTests {
  @Test("A void request first asks a quorum for the network's sequence")
  func sounding() throws {
    var client = try ClientHarness()
    client.handle(.submit(tag: 1, operations: [[1]]))
    let void = try #require(client.request)
    #expect(void.expiry == 0 && void.number == 0)
    client.receive(.refused(.expired), to: void, at: 1_000, from: [0, 1])
    #expect(client.request == nil, "f + 1 replies may be from faulty and slow replicas")
    client.receive(.refused(.expired), to: void, at: 1_000, from: [2])
    let request = try #require(client.request)
    #expect(request.number == 1)
    #expect(request.operations == [[1]])
    #expect(request.expiry.rawValue == 1_000 + Parameters().sessionHorizon - 128)
  }

  @Test("An idle client asks for the sequence again")
  func soundsAgain() throws {
    var client = try ClientHarness.submitting(after: 10)
    #expect(client.request?.number == 2)
    client.receive(.result([9]), to: client.request, at: 12, from: client.network.ids)
    client.now = .seconds(61)
    client.handle(.submit(tag: 2, operations: [[1]]))
    #expect(client.request?.number == 0)
  }

  @Test("One faulty replica can't change a request's expiry", arguments: [0, UInt64.max])
  func expiryFollowsTheCredible(sequence: UInt64) throws {
    var client = try ClientHarness()
    client.handle(.submit(tag: 1, operations: [[1]]))
    let void = client.request
    client.receive(.refused(.expired), to: void, at: SequenceNumber(sequence), from: [3])
    client.receive(.refused(.expired), to: void, at: 500, from: [0])
    client.receive(.refused(.expired), to: void, at: 510, from: [1])
    let expiry = try #require(client.request?.expiry.rawValue)
    let believed = expiry - (Parameters().sessionHorizon - 128)
    #expect(believed == 500 || believed == 510)
  }

  @Test("A result needs a quorum by weight (deviation from f + 1 in OSDI §4.1)", arguments: 1...10)
  func quorum(count: Int) throws {
    let powers = (0..<count).map { UInt64(1 + $0 % 3) }
    let network = try Network(powers: powers)
    var client = ClientHarness(network)
    client.synchronize(at: 1)
    client.handle(.submit(tag: 1, operations: [[1]]))
    let request = client.request
    var power: VotingPower = 0
    for id in network.ids {
      client.receive(.result([7]), to: request, at: 3, from: [id])
      power += VotingPower(powers[Int(id.rawValue)])
      let isDone = client.finished[1] != nil
      #expect(isDone == network.members.quorum.isReached(by: power))
      if isDone {
        #expect(client.finished[1] == .result([7], at: 3))
        return
      }
    }
    Issue.record("all replied and nothing finished")
  }

  @Test("F13: differing replies don't add up, and only a replica's last one counts")
  func onceEach() throws {
    var client = try ClientHarness.submitting(after: 1)
    let request = client.request
    for _ in 0..<3 {
      client.receive(.result([6]), to: request, at: 3, from: [0, 1])
      client.receive(.result([7]), to: request, at: 3, from: [0, 1])
      #expect(client.finished.isEmpty)
    }
    client.receive(.result([6]), to: request, at: 3, from: [2])
    #expect(client.finished.isEmpty, "the first two have changed their replies")
    client.receive(.result([7]), to: request, at: 3, from: [3])
    #expect(client.finished[1] == .result([7], at: 3))
  }

  @Test("Results from different sequences don't add up")
  func sameSequence() throws {
    var client = try ClientHarness.submitting(after: 1)
    let request = client.request
    for id in client.network.ids {
      client.receive(
        .result([7]), to: request, at: SequenceNumber(UInt64(id.rawValue) + 3), from: [id])
      #expect(client.finished.isEmpty)
    }
  }

  @Test("Forged replies, and replies to other requests, don't count")
  func foreign() throws {
    var client = try ClientHarness.submitting(after: 1)
    let request = try #require(client.request)
    client.receive(.result([7]), to: request, at: 3, from: [0, 1])
    let network = client.network
    let other = Request(
      number: request.number, expiry: 9, operations: [[1]], signer: network.client(1),
      chain: network.chain)
    let next = Request(
      number: request.number + 1, expiry: 9, operations: [[1]], signer: network.client(),
      chain: network.chain)
    let body = ReplyBody(to: request, outcome: .result([7]))
    func reply(by id: ReplicaID, with key: ReplicaID, chain: Digest) -> Reply {
      Reply.signed(
        [body], epoch: 0, view: 0, sequence: 3, by: id, with: network.signer(key), chain: chain)[0]
    }
    let stranger = reply(by: 9, with: 9, chain: network.chain)
    let forged = reply(by: 2, with: 3, chain: network.chain)
    let chain = reply(by: 2, with: 2, chain: .zero)
    for reply in [
      network.reply(to: other, .result([7]), at: 3, by: 2),
      network.reply(to: next, .result([7]), at: 3, by: 2), stranger, forged, chain,
    ] {
      client.handle(.reply(reply))
      #expect(client.finished.isEmpty)
    }
    client.receive(.result([7]), to: request, at: 3, from: [2])
    #expect(client.finished[1] == .result([7], at: 3))
  }

  /// The key that r2's connection has proved, and whether a receipt is wanted.
  private static let connections: [(key: ReplicaID?, withReceipt: Bool)] = [
    (2, false), (2, true), (3, false), (nil, false),
  ]

  @Test(arguments: connections)
  func `a signature is needless only if its key is proved, and no receipt is wanted`(
    connection: (key: ReplicaID?, withReceipt: Bool)
  ) throws {
    var client = try ClientHarness()
    let network = client.network
    client.synchronize(at: 1)
    client.handle(.submit(tag: 1, operations: [[1]], withReceipt: connection.withReceipt))
    let request = try #require(client.request)
    client.receive(.result([7]), to: request, at: 3, from: [0, 1])
    let unsigned = Reply.signed(
      [ReplyBody(to: request, outcome: .result([7]))], epoch: 0, view: 0, sequence: 3, by: 2,
      with: network.signer(3), chain: network.chain)[0]
    client.handle(
      .reply(unsigned, authenticatedKey: connection.key.map { network.signer($0).publicKey }))
    #expect(client.finished.isEmpty != (connection.key == 2 && !connection.withReceipt))
    for case .finished(_, .success(let result)) in client.effects { #expect(result.receipt == nil) }
  }

  @Test("TOCS §4.2: an unanswered request is sent to all again, with growing pauses")
  func repetition() throws {
    var client = try ClientHarness()
    client.handle(.submit(tag: 1, operations: [[1]]))
    var spans: [Micros] = []
    let first = client.request
    for _ in 0..<8 {
      spans.append(try #require(client.wait))
      client.fire()
      #expect(client.request == first)
    }
    #expect(spans.first == .seconds(2))
    #expect(spans == spans.sorted())
    #expect(spans.last == .seconds(30))
    client.handle(.timer)
    #expect(client.effects.isEmpty, "an early timer has no effect")
  }

  @Test func `an overdue request causes a query for later epochs only after seconds`() throws {
    var client = try ClientHarness()
    client.synchronize(at: 1)
    client.handle(.submit(tag: 1, operations: [Array(repeating: 1, count: 5_000)]))
    for _ in 0..<20 where client.query == nil { client.fire() }
    #expect(client.now > .seconds(5) && client.now < .seconds(10))
  }

  @Test("Pauses don't grow while more members answer")
  func repetitionUnderLoss() throws {
    var client = try ClientHarness(10)
    client.handle(.submit(tag: 1, operations: [[1]]))
    let first = client.request
    // The first three may be faulty, so their answers are no sign that the others' were lost.
    client.receive(.refused(.expired), to: first, at: 5, from: Array(client.network.ids.prefix(3)))
    #expect(client.wait == .seconds(2))
    for id in client.network.ids.prefix(6).dropFirst(3) {
      client.receive(.refused(.expired), to: first, at: 5, from: [id])
      #expect(client.wait == .seconds(1))
      client.fire()
      #expect(client.request == first)
    }
    // Repeated refusals by the same members don't count as news.
    for wait in [1, 2, 4] as [UInt64] {
      #expect(client.wait == .seconds(wait))
      client.receive(
        .refused(.expired), to: first, at: 6, from: Array(client.network.ids.prefix(6)))
      client.fire()
    }
  }

  @Test(
    "A client stops repeating its requests when the network stays slow", arguments: [false, true])
  func slowNetwork(pauses: Bool) throws {
    var client = try ClientHarness.submitting(after: 10)
    var repetitions: [Int] = []
    for tag: UInt64 in 2...8 {
      let (request, answeredAt) = (client.request, client.now + .milliseconds(4_500))
      var count = 0
      while client.now + (try #require(client.wait)) < answeredAt {
        client.fire()
        count += 1
      }
      repetitions.append(count)
      client.now = answeredAt
      client.receive(.result([7]), to: request, at: SequenceNumber(10 + tag), from: [0, 1, 2])
      if pauses { client.now = client.now + .seconds(61) }
      client.handle(.submit(tag: tag, operations: [[1]]))
      // Probes are answered at once.
      if pauses {
        client.receive(
          .refused(.expired), to: client.request, at: SequenceNumber(10 + tag), from: [0, 1, 2])
      }
    }
    #expect(repetitions == [1, 0, 0, 0, 0, 0, 0])
  }

  @Test("Replies from a later epoch count after its lineage is verified")
  func epochs() throws {
    let network = try Network(4)
    var client = ClientHarness(network)
    client.synchronize(at: 100)
    client.handle(.submit(tag: 1, operations: [[1]]))
    let request = client.request
    client.receive(.result([7]), to: request, at: 102, from: [0, 1])
    client.receive(.result([7]), to: request, at: 102, from: [0, 1, 2], epoch: 1)
    #expect(client.finished.isEmpty)
    let (query, to) = try #require(client.query)
    #expect(to == 0, "the replica that named the epoch is asked")
    client.receive(.result([7]), to: request, at: 102, from: [3], epoch: 1)
    #expect(client.query == nil, "only one replica is asked")
    let change = try network.renewal(in: 1, at: 128)
    client.receive(
      .refused(.unprovable), to: query, at: 128, from: [0], lineage: [change], epoch: 1)
    #expect(client.quorumClient.light.epoch == 1)
    #expect(client.quorumClient.members.digest == change.members.digest)
    #expect(client.request == request, "the new members are asked at once")
    client.receive(.result([7]), to: request, at: 102, from: [2])
    #expect(client.finished.isEmpty, "former members don't count")
    client.receive(.result([7]), to: request, at: 102, from: [0, 1, 2], epoch: 1)
    #expect(client.finished[1] == .result([7], at: 102))
  }

  @Test func `a lineage counts even if its query has timed out`() throws {
    var client = try ClientHarness.submitting(after: 100)
    let request = client.request
    client.receive(.result([7]), to: request, at: 102, from: [0], epoch: 1)
    let query = try #require(client.query).query
    // The query times out at each member, before the request is repeated.
    for _ in 0..<5 {
      client.now = client.now + .milliseconds(400)
      client.handle(.timer)
    }
    try #require(client.quorumClient.unfinished == 1)
    let change = try client.network.renewal(in: 1, at: 128)
    client.receive(
      .refused(.unprovable), to: query, at: 128, from: [0], lineage: [change], epoch: 1)
    #expect(client.quorumClient.light.epoch == 1 && client.request == request)
  }

  @Test("A forged lineage is reported and has no effect")
  func forgedLineage() throws {
    let network = try Network(4)
    var client = ClientHarness(network)
    client.synchronize(at: 100)
    client.handle(.submit(tag: 1, operations: [[1]]))
    client.receive(.result([7]), to: client.request, at: 102, from: [3], epoch: 7)
    let query = try #require(client.query).query
    let forged = EpochChange(
      certificate: network.certificate(
        network.summary(at: 128, epoch: 1, members: try network.members(of: 1)), by: [3]),
      members: try network.members(of: 1))
    client.receive(.refused(.unprovable), to: query, at: 128, from: [3], lineage: [forged])
    #expect(client.quorumClient.light.epoch == 0)
    #expect(client.reports == [3])
    #expect(client.query?.to != 3, "another is asked")
  }

  @Test("A later client with the same key doesn't repeat the numbers of queries")
  func queryNumbers() throws {
    let network = try Network(4)
    var client = ClientHarness(network)
    client.quorumClient = QuorumClient(
      genesis: network.genesis, signer: network.client(), timeOfDay: 0, firstNumber: 1_000,
      scheme: network.scheme)
    client.handle(.read(tag: 1, question: [1], .fast()))
    #expect(client.query?.query.number == 1_000)
  }

  @Test("The last request number is never used")
  func exhausted() throws {
    let network = try Network(4)
    var client = ClientHarness(network)
    client.quorumClient = QuorumClient(
      genesis: network.genesis, signer: network.client(), timeOfDay: 0,
      firstNumber: Request.largestSerial - 1,
      scheme: network.scheme)
    client.handle(.submit(tag: 1, operations: [[1]]))
    client.receive(.refused(.expired), to: client.request, at: 10, from: network.ids)
    client.receive(.result([7]), to: client.request, at: 11, from: network.ids)
    #expect(
      client.finished == [
        1: .result([7], at: 11)
      ])
    client.handle(.submit(tag: 4, operations: [[1]]))
    #expect(client.finished == [4: .failure(.notSent(.exhausted))])
  }

  /// r3 is faulty. Nil stands for a member that hasn't replied, and for a client that still waits.
  @Test(
    "A client continues well after the last number that a correct member has executed",
    arguments: [
      ([0, 0, 0, nil], 1), ([70, 70, 70, nil], 4_166), ([70, 70, nil, 0], 4_166),
      ([70, 70, 70, .max], 4_166),
      // Either r0 or r3 may be the faulty one, so only a fourth reply can decide.
      ([70, 0, nil, 0], nil), ([70, 0, 70, 0], 4_166), ([70, 70, nil, .max], nil),
    ] as [([UInt64?], UInt64?)])
  func lastNumber(reported: [UInt64?], next: UInt64?) throws {
    var client = try ClientHarness()
    let network = client.network
    client.handle(.submit(tag: 1, operations: [[1]]))
    let probe = try #require(client.request)
    let replies = zip(network.ids, reported).flatMap { id, last in
      Reply.signed(
        last.map { [ReplyBody(stale: probe, after: $0)] } ?? [], epoch: 0, view: 0, sequence: 5,
        by: id, with: network.signer(id), chain: network.chain)
    }
    client.handle(replies.reversed().map { .reply($0) })
    #expect(client.request?.number == next)
  }

  @Test("Replies to an earlier probe don't count", arguments: [false, true])
  func earlierProbe(isEarlier: Bool) throws {
    var client = try ClientHarness.submitting(after: 10)
    let earlier = client.quorumClient.probe
    client.receive(.result([9]), to: client.request, at: 12, from: client.network.ids)
    client.now = .seconds(61)
    client.handle(.submit(tag: 2, operations: [[1]]))
    client.receive(
      .refused(.expired), to: isEarlier ? earlier : client.request, at: 12, from: [0, 1, 2])
    #expect((client.request == nil) == isEarlier)
  }

  @Test("A request that has run, and has become stale before a quorum replied, ends")
  func staleAfterRunning() throws {
    var client = try ClientHarness.submitting(after: 10)
    let request = client.request
    client.receive(.result([9]), to: request, at: 12, from: [0, 1])
    client.receive(.refused(.stale), to: request, at: 13, from: [0, 2])
    #expect(client.finished == [1: .failure(.superseded)])
  }
}
