/// Proof that a call was executed, and of its result: the signed replies of a quorum.
///
/// ```swift
/// let call = try receipt.call(of: Bank.self, in: genesis)
/// print(call.sender, call.commands, call.replies)
/// ```
///
/// A receipt doesn't expire. Anyone who obtains enough keys of former members could forge one,
/// unless you verify it from a later checkpoint that you trust.
public struct Receipt: Equatable, Sendable, Canonical {
  public var request: Request
  /// The block that executed the request.
  public var sequence: SequenceNumber
  /// The application's result, which may itself report a failure, or `Refusal.resultTooLong`.
  public var outcome: Outcome
  /// The replies of a quorum, all signed in one epoch. That epoch may be later than the block's, if
  /// the client repeated the request.
  public var replies: [Reply]
  /// The changes of members from the genesis, or from the client's trusted checkpoint, up to the
  /// epoch of the replies.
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

  public init(from reader: inout ByteReader) throws(FormatError) {
    try reader.readVersion()
    request = try reader.read()
    sequence = try reader.read()
    outcome = try reader.read()
    replies = try reader.readArray("replies", limit: Membership.memberLimit, minimumSize: 200)
    // The number of epoch changes needs no limit of its own: the remaining input bounds it.
    lineage = try reader.readArray("epoch changes", limit: .max, minimumSize: 200)
  }
}

extension Receipt {
  /// A call that has succeeded: one command, or several as one transaction.
  public struct Call<App: ReplicatedApplication>: Sendable {
    public let sender: PublicKey
    public let commands: [App.Command]
    public let replies: [App.Reply]
    public let block: SequenceNumber
  }

  /// Checks the receipt offline, and returns its call.
  ///
  /// If the call was refused, this throws the application's error or ``AbortError``, as the client
  /// did. If the receipt is invalid, or `App` lacks its command, it throws
  /// ``LightClient/VerificationError``.
  public func call<App>(
    of _: App.Type, in genesis: Genesis, from checkpoint: TrustedCheckpoint? = nil
  ) throws -> Call<App> {
    try genesis.expect(application: App.settings.name)
    var client = LightClient(genesis: genesis, from: checkpoint, timeOfDay: 0)
    try client.verify(self)
    let replies: [App.Reply] = try CallOutcome(results, in: sequence).values(or: App.Failure.self)
    // Don't pass a decoding error on. It can be an `AbortError`, which would wrongly tell the
    // caller that the call was refused.
    let commands = try? request.operations.map {
      try CBOR.decodeStrictly(App.Command.self, from: $0)
    }
    guard let commands else {
      throw LightClient.VerificationError.receipt(
        "its call ran, but has a command of another revision")
    }
    return Call(sender: request.client, commands: commands, replies: replies, block: sequence)
  }

  /// Whether the request carries several independent calls, or reads of rows, instead of one
  /// transaction of commands.
  var isShared: Bool { request.operations.contains { $0.first == Request.separateCalls[0] } }

  /// The results of the receipt's call: either a success for each command, or a list that ends with
  /// the error that rolled the transaction back.
  package var results: [CallResult] {
    get throws(LightClient.VerificationError) {
      guard !isShared else { throw .receipt("it isn't that of a single call") }
      guard case .result(let bytes) = outcome, let all = try? CallResult.all(in: bytes),
        !all.isEmpty
      else {
        throw .receipt("it doesn't show a result")
      }
      return all
    }
  }
}

extension LightClient {
  /// Checks that the request was executed at the receipt's sequence, with its outcome, which may be
  /// a refusal by the application: ``Receipt/call(of:in:from:)`` tells them apart. Follows the
  /// changes of members in the receipt.
  public mutating func verify(_ receipt: Receipt) throws(VerificationError) {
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
    // A trusted checkpoint at the end of an epoch also names that epoch's members, but with an
    // empty term (range of blocks). Those former members aren't trusted to vouch for any request.
    guard term.end?.sequence != term.before else { throw .forgotten(epoch) }
    // The request's block may lie before the signers' epoch, because members also reply to a
    // repeated request that ran earlier. It must not lie after the end of their epoch.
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
