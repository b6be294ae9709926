import Testing
import Witan
import WitanCrypto

struct ReceiptTests {
  private let network: Network
  private let request: Request
  /// Another request with the same number.
  private let twin: Request

  init() throws {
    let network = try Network(4)
    let requests = [1, 2].map { (byte: UInt8) in
      Request(
        number: 2, expiry: 999, operations: [[byte]], signer: network.client(), chain: network.chain
      )
    }
    (self.network, request, twin) = (network, requests[0], requests[1])
  }

  private func receipt(
    _ outcome: Outcome = .result([7]), at sequence: SequenceNumber = 3,
    by ids: [ReplicaID] = [0, 1, 2], epoch: Epoch = 0
  ) -> Receipt {
    let replies = ids.map {
      network.withKeys(of: epoch).reply(to: request, outcome, at: sequence, by: $0, epoch: epoch)
    }
    return Receipt(for: request, outcome, at: sequence, replies: replies)
  }

  private func fault(_ receipt: Receipt, _ change: (inout Receipt) -> Void = { _ in }) throws
    -> LightClient.VerificationError?
  {
    var changed = receipt
    change(&changed)
    let decoded = try Receipt(decoding: changed.encoded)
    var light = LightClient(genesis: network.genesis, timeOfDay: 0, scheme: network.scheme)
    do { try light.verify(decoded) } catch { return error }
    return nil
  }

  private func issued(by client: ClientHarness) -> Receipt? {
    for case .finished(1, .success(let result)) in client.effects { return result.receipt }
    return nil
  }

  @Test("A client's receipt has the equal replies, and no others")
  func assembled() throws {
    var client = try ClientHarness.submitting(after: 1)
    let request = client.request
    client.receive(.result([6]), to: request, at: 3, from: [1])
    client.receive(.result([7]), to: request, at: 3, from: [3, 0, 2])
    let receipt = try #require(issued(by: client))
    #expect(receipt.replies.map(\.signer) == [0, 2, 3])
    #expect(receipt.request == request && receipt.outcome == .result([7]))
    #expect(try fault(receipt) == nil)
  }

  @Test("A client ignores replies to another request with its number")
  func otherDigest() throws {
    var client = try ClientHarness.submitting(after: 1)
    let own = try #require(client.request)
    #expect(own.number == twin.number)
    client.receive(.result([7]), to: twin, at: 3, from: network.ids)
    #expect(client.finished.isEmpty)
    client.receive(.result([7]), to: own, at: 3, from: network.ids)
    #expect(client.finished[1] == .result([7], at: 3))
  }

  @Test("A receipt from a later epoch has its lineage, also if the request ran before")
  func laterEpoch() throws {
    var client = try ClientHarness.submitting(after: 100)
    let request = client.request
    client.receive(.result([7]), to: request, at: 102, from: [3])
    client.receive(.result([7]), to: request, at: 102, from: [0], epoch: 1)
    client.receive(
      .refused(.unprovable), to: client.query?.query, at: 128, from: [0],
      lineage: [try network.renewal(in: 1, at: 128)], epoch: 1)
    client.receive(.result([7]), to: request, at: 102, from: [0, 1, 2], epoch: 1)
    let receipt = try #require(issued(by: client))
    #expect(try fault(receipt) == nil)
    #expect(try fault(receipt) { $0.lineage = [] } == .ahead(of: 0, 1))
  }

  @Test("Replies prove nothing about another request, block or outcome")
  func otherClaim() throws {
    let other = LightClient.VerificationError.receipt(
      "a reply is for another request, block or outcome")
    #expect(try fault(receipt()) == nil)
    #expect(try fault(receipt()) { $0.request = twin } == other)
    #expect(try fault(receipt()) { $0.sequence = 4 } == other)
    #expect(try fault(receipt()) { $0.outcome = .result([8]) } == other)
  }

  @Test("Only a request that ran has a receipt", arguments: Refusal.allCases)
  func refusals(refusal: Refusal) throws {
    #expect(try (fault(receipt(.refused(refusal))) == nil) == (refusal == .resultTooLong))
  }

  @Test("The signers must be a quorum of distinct members of one epoch, which hadn't ended")
  func signers() throws {
    #expect(try fault(receipt(by: [])) == .receipt("it has no replies"))
    #expect(try fault(receipt(by: [0, 1])) == .receipt("its signers aren't a quorum"))
    #expect(try fault(receipt(by: [0, 1, 1])) == .receipt("r1 replies twice"))
    #expect(try fault(receipt(by: [0, 1, 9])) == .receipt("the reply of r9 isn't valid"))
    let forged = network.withKeys(of: 1).reply(to: request, .result([7]), at: 3, by: ReplicaID(2))
    #expect(try fault(receipt()) { $0.replies[2] = forged } != nil)
    let lineage = [try network.renewal(in: 1, at: 128)]
    #expect(try fault(receipt(at: 128)) { $0.lineage = lineage } == nil)
    let late = try fault(receipt(at: 129)) { $0.lineage = lineage }
    #expect(late == .certificate(.outsideTerm(0, 129)))
    var mixed = receipt(by: [0, 1])
    mixed.replies += receipt(by: [2], epoch: 1).replies
    #expect(try fault(mixed) { $0.lineage = lineage } == .receipt("it mixes epochs"))
  }

  @Test("Oversized and truncated receipts are refused")
  func sizes() throws {
    var long = receipt()
    long.replies = Array(repeating: long.replies[0], count: Membership.memberLimit + 1)
    #expect(throws: FormatError.self) { try Receipt(decoding: long.encoded) }
    let bytes = receipt().encoded
    #expect(throws: FormatError.self) {
      try Receipt(decoding: bytes.dropLast(4) + [255, 255, 255, 255])
    }
    for count in 0..<bytes.count {
      #expect(throws: FormatError.self) { try Receipt(decoding: Array(bytes.prefix(count))) }
    }
  }
}
