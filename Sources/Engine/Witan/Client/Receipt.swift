/// Proof that a request was executed, and of its outcome: the signed replies of a quorum. A
/// ``ClientEngine`` creates one for each request that is executed.
///
/// ```swift
/// var client = LightClient(genesis: genesis, timeOfDay: 0)
/// try client.verify(receipt)
/// ```
///
/// With that time of day, no members are too old to be trusted. So the receipt is as reliable as the
/// keys of former members are secret.
public struct Receipt: Equatable, Sendable, Canonical {
  public var request: Request
  /// The block that executed the request.
  public var sequence: SequenceNumber
  /// The application's result, which may itself report a failure, or ``Refusal/resultTooLong``.
  public var outcome: Outcome
  /// Replies of one epoch. It may be later than the block's, if the client repeated the request.
  public var replies: [Reply]
  /// The changes of members up to that epoch, from the genesis or the client's trusted checkpoint.
  public var lineage: [EpochChange]

  public init(
    for request: Request, _ outcome: Outcome, at sequence: SequenceNumber, replies: [Reply],
    lineage: [EpochChange] = []
  ) {
    self.request = request
    self.outcome = outcome
    self.sequence = sequence
    self.replies = replies
    self.lineage = lineage
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(ByteWriter.formatVersion)
    writer.write(request)
    writer.write(sequence)
    writer.write(outcome)
    writer.write(replies)
    writer.write(lineage)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    try reader.readVersion()
    request = try reader.read()
    sequence = try reader.read()
    outcome = try reader.read()
    replies = try reader.readArray("replies", limit: Membership.memberLimit, minimumSize: 200)
    // The bytes that follow limit the number.
    lineage = try reader.readArray("epoch changes", limit: .max, minimumSize: 200)
  }
}

extension LightClient {
  /// Checks that the request was executed at the receipt's sequence, with its outcome. Follows the
  /// changes of members in the receipt.
  public mutating func verify(_ receipt: Receipt) throws(Fault) {
    guard receipt.outcome.isExecuted else { throw .receipt("the request was refused") }
    guard let epoch = receipt.replies.first?.statement.epoch else {
      throw .receipt("it has no replies")
    }
    let body = ReplyBody(to: receipt.request, outcome: receipt.outcome)
    for reply in receipt.replies {
      guard reply.body == body, reply.statement.sequence == receipt.sequence else {
        throw .receipt("a reply is for another request, block or outcome")
      }
      guard reply.statement.epoch == epoch else { throw .receipt("it mixes epochs") }
    }
    try follow(receipt.lineage)
    let term = try trustedTerm(of: epoch)
    // Members also reply to a repeated request that ran before their term, but to none after it.
    guard receipt.sequence <= term.end?.sequence ?? receipt.sequence else {
      throw .certificate(.outsideTerm(epoch, receipt.sequence))
    }
    var seats = SeatSet()
    for reply in receipt.replies {
      guard let seat = try? verifier.verify(reply).seat else {
        throw .receipt("the reply of \(reply.signer) isn't valid")
      }
      guard !seats.contains(seat) else { throw .receipt("\(reply.signer) replies twice") }
      seats.insert(seat)
    }
    guard term.members.quorum.isReached(by: term.members.power(of: seats)) else {
      throw .receipt("its signers aren't a quorum")
    }
  }
}
