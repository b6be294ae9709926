import Testing
import WitanCrypto
import WitanPropertyKit

@testable import Witan

/// Lies that are true in all but one part, told directly to a client.
///
/// Of four members, r0 and r1 have told the truth, so one more word would end the call. It comes
/// from r2, which signs a lie, or from r1, which has overheard r2.
struct ClientLieTests {
  @Test func `a reply completes a quorum only if another member has said the same`() {
    property { draw in
      var client = try ClientHarness()
      let network = client.network
      let needsReceipt = try draw("receipt", .booleans())
      client.synchronize(at: 100)
      client.handle(.submit(tag: 1, operations: [[1]], withReceipt: needsReceipt))
      let request = try #require(client.request)
      let replies = network.ids.map { network.reply(to: request, .result([7]), at: 102, by: $0) }
      client.handle(.reply(replies[0]), .reply(replies[1]))

      let liar: ReplicaID = try draw("liar", .elements(of: [1, 2]))
      let connection = try draw(
        "connection", .optionals(of: .constant(network.signer(liar).publicKey)))
      let lies = Lies(
        by: liar, in: network, hearing: replies + [request, network.request(9, client: 9)])
      for lie in lies.about(replies[2], seed: draw.next()) + replies.prefix(2) {
        var deceived = client
        deceived.handle(.reply(lie, authenticatedKey: connection))
        guard deceived.finished[1] != nil else { continue }
        let isProved = !needsReceipt && connection != nil && lie.signer == liar
        #expect(lie.signer >= 2 && (isProved || network.hasSigned(lie.signed)), "\(lie)")
        #expect(lie.statement.epoch == 0 && lie.statement.sequence == 102, "\(lie)")
        #expect(lie.body.request == request.digest && lie.body.outcome == .result([7]), "\(lie)")
        #expect(lie.body.client == request.client && lie.body.number == request.number, "\(lie)")
      }
      client.handle(.reply(replies[2]))
      #expect(client.finished[1] == .result([7], at: 102))
    }
  }

  @Test func `an answer completes a quorum only if another member has said the same`() {
    property { draw in
      var client = try ClientHarness()
      let network = client.network
      let read = try draw("read", .elements(of: [QuorumClient.Read.fast(), .attested(since: 5)]))
      client.handle(.read(tag: 1, question: [1], read))
      let query = try #require(client.query?.query)
      let answers = network.ids.map { network.answer(to: query, .result([7]), at: 64, by: $0) }
      client.handle(.answer(answers[0]), .answer(answers[1]))

      let liar: ReplicaID = try draw("liar", .elements(of: [1, 2]))
      let lies = Lies(by: liar, in: network, hearing: answers + [network.query([2])])
      for lie in lies.about(answers[2], seed: draw.next()) + answers.prefix(2) {
        var deceived = client
        deceived.handle(.answer(lie))
        guard deceived.finished[1] != nil else { continue }
        #expect(lie.signer >= 2 && network.hasSigned(lie.signed), "\(lie)")
        #expect(lie.statement.epoch == 0 && lie.statement.sequence == 64, "\(lie)")
        #expect(lie.body == answers[2].body, "\(lie)")
      }
      client.handle(.answer(answers[2]))
      #expect(client.finished[1] == .result([7], at: 64))
    }
  }

  @Test func `one member can't change a certified answer`() throws {
    var cluster = try ManualCluster()
    try cluster.store(1...8)
    let network = Network(authority: cluster.authority, genesis: cluster.genesis)
    var reader = ClientHarness(network)
    reader.handle(.read(tag: 1, question: storeQuestion(3), .certified(since: 1)))
    let client = reader
    let (query, asked) = try #require(client.query)
    let liar = try #require(asked)
    let truth = try #require(try cluster.ask(query, at: Int(liar.rawValue)))
    let other = try #require(
      try cluster.ask(cluster.query(storeQuestion(4), mode: .certified(since: 1)), at: 0))
    reader.handle(.answer(truth))
    let expected = try #require(try reader.finished[1]?.get())

    property { draw in
      for lie in Lies(by: liar, in: network, hearing: [other]).about(truth, seed: draw.next()) {
        var deceived = client
        deceived.handle(.answer(lie))
        guard let result = try? deceived.finished[1]?.get() else { continue }
        #expect(result == expected && lie.body.query == query.digest, "\(lie)")
        #expect(lie.body.certification?.certificate == truth.body.certification?.certificate)
      }
    }
  }

  @Test func `one member can't change what a receipt shows`() {
    property { draw in
      let network = try Network()
      let request = network.request()
      let replies = network.ids.map { network.reply(to: request, .result([7]), at: 9, by: $0) }
      let truth = Receipt(
        for: request, .result([7]), at: 9, replies: Array(replies.prefix(3)), lineage: [])
      var client = LightClient(genesis: network.genesis, timeOfDay: 0, scheme: network.scheme)
      try client.verify(truth)

      let liar = try draw("liar", .elements(of: network.ids))
      let lies = Lies(by: liar, in: network, hearing: [truth, network.request(9, client: 9)])
      for lie in lies.about(truth, seed: draw.next()) where (try? client.verify(lie)) != nil {
        #expect(
          lie.request.digest == request.digest && lie.outcome == .result([7]) && lie.sequence == 9)
        #expect(Set(lie.replies.filter { network.hasSigned($0.signed) }.map(\.signer)).count >= 3)
      }
    }
  }
}

extension Network {
  fileprivate func hasSigned(_ signed: SignedStatement) -> Bool {
    ids.contains(signed.signer) && sign(signed.statement, by: signed.signer) == signed
  }
}
