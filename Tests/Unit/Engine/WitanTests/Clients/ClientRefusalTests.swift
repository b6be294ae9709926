import Testing
import WitanCrypto

@testable import Witan

/// How a client treats requests that expire, are refused, or are abandoned.
struct ClientRefusalTests {
  @Test(
    "The refusal of a single replica, which may be faulty, ends no call",
    arguments: Refusal.allCases)
  func single(refusal: Refusal) throws {
    var client = try ClientHarness.submitting(after: 100)
    let request = try #require(client.request)
    client.receive(.refused(refusal), to: request, at: request.expiry, from: [3])
    #expect(client.finished[1] == nil)
    client.receive(.result([7]), to: request, at: 105, from: [0, 1, 2])
    #expect(client.finished[1] == .result([7], at: 105))
  }

  @Test("An expired request is signed again once f + 1 replicas confirm the expiry")
  func expired() throws {
    var client = try ClientHarness.submitting(after: 100)
    let request = try #require(client.request)
    client.receive(.refused(.expired), to: request, at: request.expiry, from: [3])
    #expect(client.request == nil, "one replica may be faulty")
    let before = SequenceNumber(request.expiry.rawValue - 1)
    client.receive(.refused(.expired), to: request, at: before, from: [0, 1])
    #expect(client.request == nil, "replicas that are behind may accept it later")
    client.receive(.refused(.expired), to: request, at: request.expiry, from: [0])
    let again = try #require(client.request)
    #expect(again.number == request.number)
    #expect(again.expiry > request.expiry)
    #expect(again.operations == request.operations)
    client.receive(.result([7]), to: again, at: 20_000, from: [0, 1, 2])
    #expect(client.finished[1] == .result([7], at: 20_000))
  }

  @Test("A request isn't signed again if its session was evicted")
  func forgotten() throws {
    var client = try ClientHarness.submitting(after: 100)
    client.receive(.refused(.forgotten), to: client.request, at: 400, from: [0, 1])
    #expect(client.finished[1] == .failure(.unknown))
    client.handle(.submit(tag: 2, operations: [[1]]))
    #expect(client.request?.number == 3, "the number isn't used again")
  }

  @Test(
    "A client reports congestion when f + 1 replicas are busy, and relief later",
    arguments: [Refusal.busy, .solverBusy])
  func busy(refusal: Refusal) throws {
    var client = try ClientHarness.submitting(after: 100)
    let request = client.request
    func congestions() -> Int {
      client.effects.filter { if case .congested(refusal) = $0 { true } else { false } }.count
    }
    client.receive(.refused(refusal), to: request, at: 101, from: [3])
    #expect(congestions() == 0, "one replica may be faulty")
    client.receive(.refused(refusal), to: request, at: 101, from: [0, 1, 2])
    #expect(congestions() == 1)
    client.receive(.result([7]), to: request, at: 105, from: [0, 1, 2])
    #expect(client.finished[1] == .result([7], at: 105))
    #expect(client.quorumClient.requests.isEmpty)
  }

  @Test("Equal results count together, whichever other replies were signed with them")
  func batchedAndRepeated() throws {
    var client = try ClientHarness.submitting(after: 100)
    let (request, network) = (try #require(client.request), client.network)
    client.receive(.result([7]), to: request, at: 105, from: [0, 1])
    let bodies = [request, try #require(client.quorumClient.probe)].map {
      ReplyBody(to: $0, outcome: .result([7]))
    }
    let batch = Reply.signed(
      bodies, epoch: 0, view: 0, sequence: 105, by: 2, with: network.signer(2), chain: network.chain
    )
    client.handle(.reply(batch[0]))
    #expect(client.finished[1] == .result([7], at: 105))
  }

  @Test("A late refusal doesn't replace a result")
  func lateRefusal() throws {
    var client = try ClientHarness.submitting(after: 100)
    let request = client.request
    client.receive(.result([7]), to: request, at: 105, from: [0, 1])
    client.receive(.refused(.busy), to: request, at: 101, from: [0, 1])
    client.receive(.result([7]), to: request, at: 105, from: [2])
    #expect(client.finished[1] == .result([7], at: 105))
  }

  @Test(
    "A request ends when enough replicas refuse it",
    arguments: [
      (Refusal.stale, 2, ClientError.superseded),
      (.declined, 3, .declined(reason: "")),
      (.forbidden, 3, .forbidden),
      (.resultTooLong, 3, .resultTooLong(at: 102)),
    ])
  func refusals(refusal: Refusal, needed: Int, failure: ClientError) throws {
    var client = try ClientHarness.submitting(after: 100)
    let request = client.request
    for id in client.network.ids.prefix(needed) {
      #expect(client.finished.isEmpty)
      client.receive(.refused(refusal), to: request, at: 102, from: [id])
    }
    #expect(client.finished[1] == .failure(failure))
  }

  @Test("A refusal is final only if a correct member says so", arguments: 0...3)
  func finalRefusals(finals: Int) throws {
    var client = try ClientHarness.submitting(after: 100)
    let (request, network) = (try #require(client.request), client.network)
    for (index, id) in network.ids.prefix(3).enumerated() {
      let body = ReplyBody(declining: request, reason: "no", isFinal: index < finals)
      let replies = Reply.signed(
        [body], epoch: 0, view: 0, sequence: 102, by: id, with: network.signer(id),
        chain: network.chain)
      client.handle(.reply(replies[0]))
    }
    #expect(
      client.finished[1]
        == (finals > 1 ? .failure(.refuted(reason: "no")) : .failure(.declined(reason: "no"))))
  }

  @Test("There is one request at a time in each session")
  func queue() throws {
    var client = try ClientHarness.submitting(after: 1)
    client.handle(.submit(tag: 2, operations: [[2]]))
    #expect(client.finished == [2: .failure(.notSent(.queueFull))] && client.request == nil)
    client.handle(.submit(tag: 3, operations: [[2]], session: 5))
    #expect(client.request?.number == 5 << 58 + 3)
  }

  @Test("Empty and oversized submissions are refused")
  func objections() throws {
    var client = try ClientHarness()
    let large = [UInt8](repeating: 1, count: Bounds.blockBytes + 1)
    for (operations, objection) in [
      ([], ClientError.Objection.empty), ([[]], .empty), ([[1], []], .empty),
      ([large], .tooLarge), (Array(repeating: [1], count: 4_097), .tooLarge),
    ] {
      client.handle(.submit(tag: 1, operations: operations))
      #expect(client.finished[1] == .failure(.notSent(objection)))
      #expect(client.request == nil)
    }
    client.handle(.submit(tag: 2, operations: Array(repeating: [1], count: 4_096)))
    #expect(client.finished[2] == nil && client.request != nil)
  }

  @Test("An abandoned submission ends, and the next one is sent")
  func abandon() throws {
    var client = try ClientHarness()
    client.synchronize(at: 100)
    client.handle(
      .submit(tag: 1, operations: [[1]]), .abandon(tag: 1), .submit(tag: 3, operations: [[3]]))
    #expect(client.finished == [1: .failure(.unknown)])
    #expect(client.request?.operations == [[3]])
    #expect(client.request?.number == 3)
  }
}
