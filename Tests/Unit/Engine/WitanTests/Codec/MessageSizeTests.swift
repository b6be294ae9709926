import Testing
import WitanCrypto

@testable import Witan

/// Message sizes with a thousand members and a full window of locks.
struct MessageSizeTests {
  private static let members = 1_000
  private let parameters = Parameters.withoutDelays

  private var quorum: Int {
    Int(Quorum(total: VotingPower(UInt64(Self.members))).threshold.rawValue)
  }

  private var window: Int { Int(parameters.window) }

  /// Signatures of the last seats, whose set has the longest encoding.
  private func signatures(_ count: Int) -> SignatureSet {
    var seats = SeatSet()
    for index in Self.members - count..<Self.members { seats.insert(Seat(index)) }
    return SignatureSet(seats: seats, signatures: Array(repeating: Signature(), count: count))
  }

  private func statement(_ kind: StatementKind, _ digest: Digest, by id: Int) -> SignedStatement {
    SignedStatement(
      statement: Statement(kind, epoch: 0, view: 1, sequence: 0, digest: digest),
      signer: ReplicaID(UInt32(id)), signature: Signature())
  }

  @Test("A new-view takes less than a hundred kilobytes")
  func newView() {
    let body = NewViewBody(
      viewChanges: (0..<quorum).map { statement(.viewChange, SHA256.hash([]), by: $0) },
      proposals: Array(repeating: Signature(), count: window))
    let message = Message.newView(
      Sealed(signed: statement(.newView, body.statementDigest, by: 1), body: body))
    let size = message.encoded.count
    #expect(quorum == 667 && window == 128)
    #expect((91_000...92_000).contains(size), "\(size)")
  }

  @Test("A view-change fits into a frame", arguments: [true, false])
  func viewChange(areDecided: Bool) throws {
    let network = try Network()
    let header = network.block().header
    let lock =
      areDecided
      ? Lock.committed(
        CommitCertificate(
          epoch: 0, view: 0, sequence: 1, digest: header.digest, commits: signatures(quorum)),
        header)
      : Lock.prepared(
        PreparedCertificate(
          header: header, epoch: 0, view: 0, proposal: Signature(),
          prepares: signatures(quorum - 1)))
    let stable = CheckpointCertificate(
      summary: network.summary(after: header), epoch: 0, signatures: signatures(quorum))
    let body = ViewChangeBody(stable: stable, locks: Array(repeating: lock, count: window))
    let message = Message.viewChange(
      Sealed(signed: statement(.viewChange, body.statementDigest, by: 1), body: body))
    let bytes = message.encoded
    #expect((5_400_000...5_600_000).contains(bytes.count), "\(bytes.count)")
    #expect(
      bytes.count < AdmissionLimits(members: Self.members, parameters: parameters).replicaFrameBytes
    )
    #expect(try Message(decoding: bytes) == message)
  }

  @Test(
    "The largest block fits a frame and its memory", arguments: [1, 4, 100, Membership.memberLimit])
  func block(members: Int) throws {
    var parameters = parameters
    (parameters.window, parameters.blockByteLimit) = (2, UInt32(Bounds.blockBytes))
    let limit = parameters.endorsementLimit(among: members)
    let request = Request(
      client: PublicKey(), number: 1, expiry: 1,
      operations: [Array(repeating: 1, count: Bounds.blockBytes - 320)], signature: Signature())
    let block = Block(
      height: 1, previous: .zero, proposer: 0, timestamp: 0, epoch: 0, requests: [request],
      endorsements: Array(repeating: statement(.endorsement, request.digest, by: 0), count: limit))
    let bytes = Message.prePrepare(
      Sealed(signed: statement(.prePrepare, block.digest, by: 0), body: block)
    ).encoded
    #expect(limit >= members && block.footprint == parameters.largestBlockBytes(among: members))
    #expect(MemoryLayout<SignedStatement>.stride <= SignedStatement.footprint)
    #expect(
      bytes.count <= AdmissionLimits(members: members, parameters: parameters).replicaFrameBytes)
    _ = try Message(decoding: bytes)
  }

  @Test("The largest manifest and chunk reach a replica that knows only a small network")
  func catchingUp() throws {
    let network = try Network(Self.members)
    let certificate = CheckpointCertificate(
      summary: network.summary(after: network.block().header), epoch: 0,
      signatures: signatures(Self.members))
    let change = EpochChange(certificate: certificate, members: network.members)
    let manifest = Manifest(
      lineage: Array(repeating: change, count: Bounds.lineage), certificate: certificate)
    let limit = AdmissionLimits(members: 1, parameters: parameters).replicaFrameBytes
    #expect(manifest.encoded.count + 4_096 < limit)
    #expect(Bounds.chunkBytes + Page.byteLimit + 4_096 < limit)
  }

  @Test("The largest query for view-changes takes a few kilobytes")
  func query() {
    let body = ViewChangeQuery(
      wanted: (0..<Bounds.wantedViewChanges).map {
        ViewChangeQuery.Name(signer: ReplicaID(UInt32($0)), digest: SHA256.hash([]))
      })
    let message = Message.fetchViewChanges(
      Sealed(signed: statement(.fetchViewChanges, body.statementDigest, by: 1), body: body))
    #expect((2_000...3_000).contains(message.encoded.count), "\(message.encoded.count)")
  }
}
