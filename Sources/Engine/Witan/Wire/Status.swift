/// Tells peers how far a replica has come, so that they can retransmit what it lacks (TOCS §5.2). A
/// replica sends it when it waits for something, and occasionally otherwise. The statement names
/// the sender's epoch, its view, and the last sequence that it has executed.
public typealias Status = Sealed<StatusBody>

/// What a replica says about itself in a ``Status``.
public struct StatusBody: StatementBody {
  /// Whether a replica takes part in agreement normally, or what keeps it from that.
  public enum Standing: UInt8, Sendable {
    case voting
    /// The replica's state is damaged or outdated, or the members' states have split so that none
    /// has a quorum.
    case lackingState
    /// The replica has lost its journal, and doesn't vote until enough blocks and views have
    /// passed: see `Rejoining`.
    case rejoining
  }

  public let standing: Standing
  /// Whether the sender is in a view change, and waits for the statement's view to open.
  public let isChangingView: Bool
  /// The sequence of the sender's last stable checkpoint.
  public let stable: SequenceNumber
  /// A bitmap of what the sender already has, so that peers needn't send it again. In an open view,
  /// it marks the accepted proposals for the 64 sequences after the last executed one. During a
  /// view change, it marks the view-changes received for the new view, by the signer's seat (its
  /// index among the members) modulo 64.
  public let held: UInt64
  /// In a large network, a status goes only to some members with consecutive seats (indices). This
  /// is the first of those seats.
  public let firstSeat: UInt32
  /// The number of members, counted from `firstSeat`, that should send the blocks that the sender
  /// lacks. It is zero while the sender makes progress, and peers then don't repeat their prepares
  /// and commits either.
  public let helpers: UInt8
  public let probe: Probe
  /// The sender's time of day. It is used only for health reports.
  public let time: Timestamp
  /// The members from which the sender hasn't heard for a while, up to `unheardLimit` of them. They
  /// are used for health reports, and to skip the views of silent leaders.
  public var unheard: [ReplicaID]

  public init(
    isChangingView: Bool, stable: SequenceNumber, held: UInt64, firstSeat: UInt32 = 0,
    helpers: UInt8 = 1, probe: Probe = Probe(), standing: Standing = .voting, time: Timestamp = 0,
    unheard: [ReplicaID] = []
  ) {
    self.unheard = unheard
    self.time = time
    self.standing = standing
    self.isChangingView = isChangingView
    self.stable = stable
    self.held = held
    self.firstSeat = firstSeat
    self.helpers = helpers
    self.probe = probe
  }

  /// The maximum number of members to which a replica sends one status.
  package static let seatsAsked = 16
  package static let unheardLimit = 64

  /// Whether this status asks the member at `seat` for blocks. That is so for the first `helpers`
  /// seats from `firstSeat` on, not counting the seat of the sender, `asker`.
  func asksForBlocks(of seat: Seat, for asker: Seat, among members: Int) -> Bool {
    func place(_ seat: Seat) -> Int { (seat.index + members - Int(firstSeat) % members) % members }
    return place(seat) - (place(asker) < place(seat) ? 1 : 0) < helpers
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(isChangingView)
    writer.write(stable)
    writer.write(held)
    writer.write(firstSeat)
    writer.write(helpers)
    writer.write(probe.nonce)
    writer.write(probe.sentAt)
    writer.write(probe.isAnswer)
    writer.write(standing.rawValue)
    writer.write(time)
    writer.write(unheard)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    isChangingView = try reader.readFlag("phase")
    stable = try SequenceNumber(from: &reader)
    held = try reader.readUInt64()
    firstSeat = try reader.readUInt32()
    helpers = try reader.readUInt8()
    probe = try Probe(
      nonce: reader.read(), sentAt: reader.read(), isAnswer: reader.readFlag("probe"))
    let tag = try reader.readUInt8()
    guard let standing = Standing(rawValue: tag) else { throw .unknownTag(tag, of: "standing") }
    self.standing = standing
    time = try reader.read()
    unheard = try reader.readArray("unheard members", limit: Self.unheardLimit, minimumSize: 4)
  }
}

/// The part of a status that its receiver echoes in a status of its own. The asking replica uses
/// the echo to measure the round trip, and to recognise a fresh answer.
@_documentation(visibility: internal)
public struct Probe: Equatable, Sendable {
  /// Identifies the present start of the asking replica, so that it can ignore answers to probes
  /// from before a restart.
  public let nonce: UInt64
  /// The time of the question, on the monotonic clock of the replica that asks.
  public let sentAt: Micros
  /// Whether the status only answers a probe, and asks for nothing.
  public var isAnswer: Bool

  public init() { self.init(nonce: 0, sentAt: 0) }

  public init(nonce: UInt64, sentAt: Micros, isAnswer: Bool = false) {
    self.nonce = nonce
    self.sentAt = sentAt
    self.isAnswer = isAnswer
  }
}

/// A decided block with its certificate.
public struct Decision: StatementBody {
  public let certificate: CommitCertificate
  public let block: Block

  /// Pairs a certificate with a block. Neither is verified.
  public init(certificate: CommitCertificate, block: Block) {
    self.certificate = certificate
    self.block = block
  }

  public var sequence: SequenceNumber { certificate.sequence }

  public func encode(to writer: inout ByteWriter) {
    writer.write(certificate)
    writer.write(block)
  }

  /// Throws if the certificate is for another block.
  public init(from reader: inout ByteReader) throws(FormatError) {
    try self.init(certificate: reader.read(), block: reader.read())
    guard certificate.digest == block.digest, certificate.sequence == block.header.height else {
      throw .invalid("decision")
    }
  }
}
