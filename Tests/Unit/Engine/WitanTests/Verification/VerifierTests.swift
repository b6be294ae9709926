import Testing
import WitanCrypto

@testable import Witan

/// The verification of messages. View changes and manifests have their own suites.
struct VerifierTests {
  let network: Network
  let block: Block

  init() throws {
    network = try Network()
    block = network.block()
  }

  private func rejection(of message: Message) -> MessageError? {
    network.verifier.rejection(of: message)
  }

  private func rejection(of request: Request) -> MessageError? {
    rejection(of: .request(request))
  }

  // MARK: Signers

  @Test("A verified message has its signer's seat, and a request has none")
  func seats() throws {
    for id in network.ids {
      let verified = try network.verifier.verify(
        .commit(network.vote(.commit, for: block.digest, by: id)))
      #expect(verified.seat == network.members.seat(of: id))
    }
    #expect(try network.verifier.verify(.request(network.request())).seat == nil)
  }

  @Test(
    "Statements from future epochs, of strangers, or signed for another are refused (F2, F3, TOCS §2)"
  )
  func signers() {
    for epoch in [1, Epoch(.max)] {
      let vote = network.vote(.prepare, for: block.digest, epoch: epoch, by: 1)
      #expect(rejection(of: .prepare(vote)) == .unknownEpoch(epoch))
    }

    for id in [4, 1_000, ReplicaID(.max)] {
      let vote = network.vote(.commit, for: block.digest, by: id)
      #expect(rejection(of: .commit(vote)) == .notMember(id))
    }

    for id in network.ids {
      for other in network.ids where other != id {
        let vote = network.vote(.commit, for: block.digest, by: other)
        let forged = SignedStatement(
          statement: vote.statement, signer: id, signature: vote.signature)
        #expect(rejection(of: .commit(forged)) == .badSignature)
      }
    }
  }

  @Test("The signature covers kind, view, sequence and digest")
  func badSignature() {
    let vote = network.vote(.commit, for: block.digest, at: 3, view: 2, by: 1)
    let statement = vote.statement
    let others = [
      Statement(.prepare, epoch: 0, view: 2, sequence: 3, digest: statement.digest),
      Statement(.commit, epoch: 0, view: 3, sequence: 3, digest: statement.digest),
      Statement(.commit, epoch: 0, view: 2, sequence: 4, digest: statement.digest),
      Statement(.commit, epoch: 0, view: 2, sequence: 3, digest: .zero),
    ]
    for other in others {
      let forged = SignedStatement(statement: other, signer: 1, signature: vote.signature)
      let message = other.kind == .commit ? Message.commit(forged) : .prepare(forged)
      #expect(rejection(of: message) == .badSignature)
    }
  }

  @Test("Signatures for another network are refused")
  func otherNetwork() throws {
    var parameters = Parameters()
    parameters.batchDelay = .microseconds(1)
    let others = try [Network(name: "other"), Network(parameters: parameters), Network(5)]
    for other in others {
      let vote = other.vote(.commit, for: block.digest, by: 1)
      #expect(rejection(of: .commit(vote)) == .badSignature)
      #expect(rejection(of: other.request()) == .badClientSignature)
    }
  }

  @Test("A statement can't be used in a message of another kind (F38)")
  func kinds() {
    for kind in StatementKind.allCases {
      let vote = network.vote(kind, for: block.digest, by: 1)
      let messages: [Message] = [
        .prepare(vote), .commit(vote), .checkpoint(vote), .fetchBlock(vote),
      ]
      for message in messages where message.kind != kind {
        #expect(rejection(of: message) == .contradictory("the kind of the statement"))
      }
    }
    let sealed = network.seal(.block, block, at: 1, by: 0)
    #expect(rejection(of: .prePrepare(sealed)) == .contradictory("the kind of the statement"))
  }

  @Test("Malformed frames are refused")
  func malformed() throws {
    let verifier = network.verifier
    #expect(throws: MessageError.malformed(.truncated)) { try verifier.verify(frame: []) }
    #expect(throws: MessageError.malformed(.unknownVersion(2))) {
      try verifier.verify(frame: [2, 3])
    }
    for tag in [0, 14, 15, 21, 31, 33, 255] as [UInt8] {
      #expect(throws: MessageError.malformed(.unknownTag(tag, of: "message"))) {
        try verifier.verify(frame: [1, tag])
      }
    }
    let frame = Message.commit(network.vote(.commit, for: block.digest, by: 1)).encoded
    #expect(try verifier.verify(frame: frame).seat == Seat(1))
    #expect(throws: MessageError.malformed(.trailingBytes(1))) {
      try verifier.verify(frame: frame + [0])
    }
  }

  // MARK: Proposals

  @Test("Only a view's leader proposes in it (OSDI §4.2)")
  func notLeader() {
    #expect(rejection(of: .prePrepare(network.proposal(block))) == nil)
    for id in [1, 2, 3] as [ReplicaID] {
      let own = network.block(proposer: id)
      #expect(rejection(of: .prePrepare(network.proposal(own, by: id))) == .notLeader(id))
    }
    let last = network.block(proposer: network.leader(of: View(.max)))
    #expect(rejection(of: .prePrepare(network.proposal(last, view: View(.max)))) == nil)
  }

  @Test("A proposal must match its block's height, proposer and epoch")
  func places() {
    func rejection(_ block: Block, at sequence: SequenceNumber = 1) -> MessageError? {
      self.rejection(
        of: .prePrepare(network.seal(.prePrepare, block, at: sequence, by: 0)))
    }
    #expect(rejection(block) == nil)
    #expect(rejection(block, at: 2) == .contradictory("the block's height"))
    #expect(
      rejection(block, at: SequenceNumber(.max)) == .contradictory("the block's height"))
    #expect(rejection(network.block(proposer: 1)) == .contradictory("the block's proposer"))
    #expect(
      rejection(network.block(proposer: 0, epoch: 1)) == .contradictory("the block's epoch"))
  }

  @Test("A proposed or fetched block has each request once, signed by its client (F8, F12)")
  func requests() {
    func rejection(_ requests: [Request]) -> MessageError? {
      self.rejection(of: .prePrepare(network.proposal(network.block(requests: requests))))
    }
    #expect(rejection([]) == nil)
    let right = network.request()
    let forged = Request(
      client: right.client, number: 2, expiry: right.expiry, operations: Array(right.operations),
      signature: right.signature)
    #expect(rejection([right, forged]) == .badClientSignature)
    #expect(rejection([right, right]) == .improper("a block with one request twice"))

    #expect(self.rejection(of: .block(network.seal(.block, block, by: 3))) == nil)
    let other = network.block(requests: [forged])
    #expect(self.rejection(of: .block(network.seal(.block, other, by: 3))) == .badClientSignature)
  }

  @Test("A block has no endorsements of a request, or those of a quorum of its epoch")
  func endorsements() {
    let (request, other) = (network.request(1), network.request(2))
    func signed(
      _ kind: StatementKind = .endorsement, of request: Request, epoch: Epoch = 0, by ids: [Int]
    ) -> [SignedStatement] {
      ids.map { network.vote(kind, for: request.digest, epoch: epoch, by: $0) }
    }
    let two = signed(of: request, by: [0, 1])
    let forged = SignedStatement(
      statement: two[0].statement, signer: 2, signature: two[0].signature)
    let invalid = MessageError.improper("a block with an invalid or repeated endorsement")
    let cases: [([SignedStatement], MessageError?)] = [
      ([], nil), (two + signed(of: request, by: [3]), nil),
      (two, .improper("a block with too few endorsements of a request")),
      (two + [two[0]], invalid), (two + [forged], invalid),
      (two + signed(of: request, by: [9]), invalid),
      (two + signed(.commit, of: request, by: [2]), invalid),
      (two + signed(of: request, epoch: 1, by: [2]), invalid),
      (
        signed(of: other, by: [0, 1, 2]), .improper("a block with endorsements of another request")
      ),
      (Array(repeating: forged, count: 1_025), .overLimit("endorsements of a block")),
    ]
    for (endorsements, expected) in cases {
      let block = network.block(requests: [request], endorsements: endorsements)
      let compact = network.seal(.prePrepare, CompactBlock(block, including: []), at: 1, by: 0)
      #expect(rejection(of: .prePrepare(network.proposal(block))) == expected)
      #expect(rejection(of: .compactPrePrepare(compact)) == expected)
      #expect(rejection(of: .block(network.seal(.block, block, by: 3))) == expected)
    }
  }

  @Test("Whoever relays a proposal can't remove its endorsements, or disguise them as a request")
  func coveredEndorsements() {
    let request = network.request()
    let endorsements = (0...2).map { network.vote(.endorsement, for: request.digest, by: $0) }
    let header = network.block(requests: [request], endorsements: endorsements).header
    var writer = ByteWriter()
    writer.write(endorsements)
    let digest = SHA256.hash(writer.bytes)
    #expect(Block(header, requests: [request], endorsements: []) == nil)
    #expect(Block.payload(of: [request.digest, digest], endorsements: []) != header.payload)
  }

  @Test("The network's limits are enforced")
  func limits() throws {
    var parameters = Parameters()
    parameters.blockRequestLimit = 2
    parameters.blockByteLimit = 2 * 256 + 3 * 64 + 8
    parameters.requestByteLimit = 256 + 2 * 64 + 5
    let network = try Network(parameters: parameters)
    func rejection(_ operations: [[[UInt8]]]) -> MessageError? {
      let requests = operations.enumerated().map {
        network.request(UInt64($0), operations: $1)
      }
      return network.verifier.rejection(
        of: .prePrepare(network.proposal(network.block(requests: requests))))
    }
    #expect(rejection([[[1, 2, 3], [4, 5]], [[1, 2, 3]]]) == nil)
    #expect(rejection([[[1, 2, 3], [4, 5, 6]]]) == .overLimit("bytes of a request"))
    #expect(rejection([[[1]], [[1]], [[1]]]) == .overLimit("requests of a block"))
    #expect(rejection([[[1, 2, 3], [4, 5]], [[1, 2, 3, 4]]]) == .overLimit("bytes of a block"))
  }

  // MARK: Requests and queries

  @Test("A request's signature covers all its fields (F8, TOCS §4.2)")
  func clientSignatures() {
    let right = network.request()
    #expect(rejection(of: right) == nil)
    func changed(
      client: PublicKey? = nil, number: UInt64? = nil, expiry: SequenceNumber? = nil,
      operations: [[UInt8]]? = nil, signature: Signature? = nil
    ) -> MessageError? {
      rejection(
        of: Request(
          client: client ?? right.client, number: number ?? right.number,
          expiry: expiry ?? right.expiry, operations: operations ?? Array(right.operations),
          signature: signature ?? right.signature))
    }
    #expect(changed() == nil)
    #expect(changed(client: network.client(1).publicKey) == .badClientSignature)
    #expect(changed(number: .max) == .badClientSignature)
    #expect(changed(expiry: SequenceNumber(.max)) == .badClientSignature)
    #expect(changed(operations: [[1, 2, 3, 4]]) == .badClientSignature)
    #expect(changed(signature: Signature()) == .badClientSignature)
  }

  @Test("A request that can't be decoded is refused in memory too")
  func unreadableRequests() {
    let nothing = MessageError.malformed(.invalid("request without operations"))
    #expect(rejection(of: network.request(operations: [])) == nothing)
    #expect(rejection(of: network.request(operations: [[1], []])) == nothing)
    let many = Array(repeating: [UInt8(1)], count: Bounds.operations + 1)
    #expect(
      rejection(of: network.request(operations: many)) == .overLimit("operations of a request"))
  }

  @Test("A query's signature is verified")
  func queries() throws {
    let query = Query(
      number: 1, mode: .fast, content: [1], signer: network.client(0), chain: network.chain)
    #expect(try network.verifier.verify(query).value == query)
    let other = try Network(name: "other").verifier
    #expect(throws: MessageError.badClientSignature) { try other.verify(query) }
  }

  // MARK: Decisions

  @Test("A decision needs a quorum's commits for its block")
  func decisions() {
    func rejection(_ decision: Decision) -> MessageError? {
      self.rejection(of: .decision(network.seal(.decision, decision, by: 2)))
    }
    let certificate = network.committed(block.header)
    #expect(rejection(Decision(certificate: certificate, block: block)) == nil)
    let weak = network.committed(block.header, by: [0, 1])
    #expect(
      rejection(Decision(certificate: weak, block: block))
        == .badCertificate(.noQuorum(2, needed: 3)))
    let other = network.block(requests: [network.request(2)])
    #expect(
      rejection(Decision(certificate: certificate, block: other))
        == .contradictory("the decided block"))
  }

  // MARK: Blame

  @Test("Only signed messages that no correct replica sends prove a fault")
  func blame() {
    let proofs: [MessageError] = [
      .badCertificate(.leaderCountedTwice), .contradictory("x"), .overLimit("x"), .improper("x"),
      .badNewView("x"), .notLeader(1), .badClientSignature,
    ]
    let others: [MessageError] = [
      .malformed(.truncated), .unknownEpoch(1), .notMember(1), .badSignature, .staleView,
      .badCertificate(.unknownEpoch(1)), .duplicate, .overQuota, .aboveWindow,
    ]
    for proof in proofs { #expect(proof.impliesFaultySender, "\(proof)") }
    for other in others { #expect(!other.impliesFaultySender, "\(other)") }
  }

  @Test("The largest numbers are accepted in every message (F42)")
  func largestNumbers() {
    let max = SequenceNumber(.max)
    let last = network.block(max, proposer: network.leader(of: View(.max)))
    let votes = [StatementKind.prepare, .commit, .checkpoint, .fetchBlock].map {
      network.vote($0, for: last.digest, at: max, view: $0 == .checkpoint ? 0 : View(.max), by: 1)
    }
    let status = StatusBody(isChangingView: true, stable: max, held: .max)
    let query = StateQuery(
      pages: Array(repeating: last.digest, count: Bounds.chunkPages), knownEpoch: Epoch(.max))
    let messages: [Message] = [
      .prepare(votes[0]), .commit(votes[1]), .checkpoint(votes[2]), .fetchBlock(votes[3]),
      .prePrepare(network.proposal(last, view: View(.max))),
      .status(network.seal(.status, status, view: View(.max), at: max, by: 1)),
      .fetchState(
        network.seal(.fetchState, query, view: View(.max), at: max, by: 1)),
      .decision(
        network.seal(
          .decision, network.decision(last, view: View(.max)), view: View(.max), at: max, by: 1)),
      .request(network.request(.max, expiry: max)),
    ]
    #expect(messages.allSatisfy { rejection(of: $0) == nil })
    for message in messages {
      #expect((try? Message(decoding: message.encoded)) == message)
    }
  }
}
