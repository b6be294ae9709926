import Witan

/// Records the messages and reports of replicas as events.
///
/// ```
///   HostAction, Message, Report ──▶ ReplicaRecorder ──▶ Event, Event, …
/// ```
///
/// A node has a recorder for itself, a simulation has one for all machines. Set ``now``, record in
/// order, and remove the events regularly.
public struct ReplicaRecorder: Sendable {
  /// Longer proofs of faults aren't recorded.
  public static let proofLimit = 1 << 16

  /// The time of the events to record.
  public var now: Micros = 0
  /// Recorded events in order.
  public package(set) var events: [Event] = []
  /// The first epoch whose members aren't recorded.
  private var nextEpoch: Epoch = 0
  /// The last recorded gauges of each replica.
  private var gauges: [NodeID: ReplicaGauges] = [:]
  /// Pairs of culprit and fault whose proof is recorded: one proof is enough.
  private var charges: Set<UInt64> = []

  public init() {}

  @inline(__always)
  public mutating func record(
    _ kind: EventKind, slot: SequenceNumber? = nil, actor: NodeID = .noNode,
    subject: NodeID = .noNode, value: UInt64 = 0, detail: UInt8 = 0, hops: Int = 0
  ) {
    events.append(
      Event(
        kind, at: now, slot: slot.map(Event.slot) ?? Event.noSlot, actor: actor, subject: subject,
        value: value, detail: detail, hops: UInt16(clamping: hops)))
  }

  public mutating func removeAll() { events.removeAll(keepingCapacity: true) }

  /// Records the parameters that all replicas share. With stakes, `powerOfOne` is the number of
  /// tokens that count as one vote.
  public mutating func began(_ genesis: Genesis, powerOfOne: UInt64 = 1) {
    record(
      .networkBegan, value: powerOfOne, hops: Int(clamping: genesis.parameters.window))
    entered(0, genesis.members, by: .noNode)
  }

  /// Records a machine and its replica's name, and whether the replica is known to be Byzantine.
  public mutating func present(_ machine: NodeID, as name: ReplicaID, isByzantine: Bool = false) {
    record(.machinePresent, actor: machine, subject: NodeID(name), detail: isByzantine ? 1 : 0)
  }

  // MARK: Messages

  /// Records a message to one replica, or to all.
  public mutating func sent(_ message: Message, by actor: NodeID, to receiver: ReplicaID?) {
    let receiver = receiver.map { NodeID($0) } ?? .noNode
    if let signed = message.signed {
      record(.messageSent, signed.statement, actor, receiver)
    } else if case .request(let request) = message {
      record(.messageSent, actor: actor, subject: receiver, value: request.digest.mark)
    }
  }

  /// Records an arrival. The subject is the signer of the message, not the peer that forwarded it.
  /// Requests of clients have no such signer, so their subject is the sender.
  public mutating func received(_ message: Message, by actor: NodeID, from sender: NodeID) {
    came(.messageReceived, message, actor, sender)
  }

  public mutating func lost(_ message: Message, by actor: NodeID, from sender: NodeID) {
    came(.messageLost, message, actor, sender)
  }

  @inline(__always)
  private mutating func came(
    _ kind: EventKind, _ message: Message, _ actor: NodeID, _ sender: NodeID
  ) {
    // Nearly all messages are votes. Read them in place.
    if case .prepare(let vote) = message {
      record(kind, vote.statement, actor, NodeID(vote.signer))
    } else if case .commit(let vote) = message {
      record(kind, vote.statement, actor, NodeID(vote.signer))
    } else if let signed = message.signed {
      record(kind, signed.statement, actor, NodeID(signed.signer))
    } else if case .request(let request) = message {
      record(kind, actor: actor, subject: sender, value: request.digest.mark)
    }
  }

  @inline(__always)
  private mutating func record(
    _ kind: EventKind, _ statement: Statement, _ actor: NodeID, _ subject: NodeID
  ) {
    record(
      kind, slot: statement.sequence == 0 ? nil : statement.sequence, actor: actor,
      subject: subject, value: statement.digest.mark, detail: statement.kind.rawValue,
      hops: Int(clamping: statement.view.rawValue))
  }

  // MARK: Actions

  /// Records a host's action if there is an event for it.
  public mutating func record(_ action: HostAction, by actor: NodeID) {
    switch action {
    case .send(let message, let receiver): sent(message, by: actor, to: receiver)
    case .report(let report): record(report, by: actor)
    case .write, .rewrite, .archive, .work, .read, .reply, .answer, .check, .ask: break
    }
  }

  /// Records changes of the mempool and of the awaited view.
  public mutating func record(_ gauges: ReplicaGauges, by actor: NodeID) {
    let before = self.gauges.updateValue(gauges, forKey: actor) ?? ReplicaGauges()
    if gauges.waiting != before.waiting {
      record(
        .mempoolChanged, actor: actor, value: UInt64(clamping: gauges.waiting),
        hops: gauges.waiting * 1_000 / Replica.waitingLimit)
    }
    if let view = gauges.awaited, view != before.awaited {
      record(.viewAwaited, actor: actor, value: view.rawValue)
    }
  }

  // MARK: Reports

  public mutating func record(_ report: Report, by actor: NodeID) {
    switch report {
    case .rejected(let rejection, let kind, let sender):
      record(
        .messageRefused, actor: actor, subject: sender.map { NodeID($0) } ?? .noNode,
        detail: RefusalReason(rejection).rawValue, hops: Int(kind?.rawValue ?? 0))
    case .accepted(let sequence, let digest, let view):
      record(.proposalAccepted, sequence, digest, view, actor)
    case .prepared(let sequence, let digest, let view):
      record(.prepared, sequence, digest, view, actor)
    case .decided(let certificate, let header): decided(certificate, header, actor)
    case .executed(let execution):
      record(
        .executed, slot: execution.sequence, actor: actor,
        subject: NodeID(execution.header.proposer), value: execution.header.digest.mark,
        hops: execution.requests.count)
    // The events of both views are recorded, and so are the votes.
    case .turnEnded, .votesAgain: break
    case .stable(let certificate):
      record(
        .checkpointStable, slot: certificate.sequence, actor: actor,
        value: certificate.summary.lastBlock.mark)
    case .suspected(let leader, let view, let reason):
      let (code, measure) = SuspicionReason.code(of: reason)
      record(
        .leaderSuspected, actor: actor, subject: NodeID(leader), value: measure,
        detail: code.rawValue, hops: Int(clamping: view.rawValue))
    case .enteredView(_, let view, let leader):
      record(.viewEntered, actor: actor, subject: NodeID(leader), value: view.rawValue)
    case .enteredEpoch(let epoch, let members): entered(epoch, members, by: actor)
    case .split, .outdated, .failedMigration: break
    case .impossibleMembers(let sequence, _):
      record(.membersRefused, slot: sequence, actor: actor)
    case .evidence(let proof): proved(proof, by: actor)
    case .refusedBlock(let sequence, let digest, let reason):
      record(
        .proposalRefused, slot: sequence, actor: actor, value: digest.mark,
        hops: Int(clamping: reason.code))
    case .transferBegan(let sequence): record(.transferStarted, slot: sequence, actor: actor)
    // Recorded with the state.
    case .transferEnded: break
    case .invalidChunk(let sender):
      record(
        .messageRefused, actor: actor, subject: NodeID(sender),
        detail: RefusalReason.falseChunk.rawValue, hops: Int(StatementKind.chunk.rawValue))
    case .damaged: record(.stateDiverged, slot: SequenceNumber(0), actor: actor, detail: 1)
    case .diverged(let sequence, let own, _):
      record(.stateDiverged, slot: sequence, actor: actor, value: own.mark)
    }
  }

  private mutating func record(
    _ kind: EventKind, _ sequence: SequenceNumber, _ digest: Digest, _ view: View, _ actor: NodeID
  ) {
    record(
      kind, slot: sequence, actor: actor, value: digest.mark, hops: Int(clamping: view.rawValue))
  }

  /// Records 64 seats per event.
  private mutating func decided(
    _ certificate: CommitCertificate, _ header: BlockHeader, _ actor: NodeID
  ) {
    record(
      .decided, slot: header.height, actor: actor, subject: NodeID(header.proposer),
      value: header.digest.mark, hops: Int(clamping: certificate.view.rawValue))
    for (index, word) in certificate.commits.seats.words.enumerated() where word != 0 {
      record(
        .decisionSigned, slot: header.height, actor: actor, value: word, hops: index * 64)
    }
  }

  /// Records that a replica entered an epoch. The members are the same for all replicas and are
  /// recorded once.
  public mutating func entered(_ epoch: Epoch, _ members: Membership, by actor: NodeID) {
    record(.epochEntered, actor: actor, value: epoch.rawValue, hops: members.count)
    guard epoch >= nextEpoch else { return }
    nextEpoch = epoch.next
    // The leader of view 0 comes first.
    for step in 0..<members.count {
      let seat = Seat((members.leader(of: 0).index + step) % members.count)
      let member = members[seat]
      record(
        .memberSeated, subject: NodeID(member.id), value: member.power.rawValue, hops: seat.index)
    }
  }

  // MARK: Faults

  private mutating func proved(_ proof: Evidence, by actor: NodeID) {
    switch proof {
    case .conflict(let signed, _):
      proved(
        ProvedFault(conflictOf: signed.statement.kind), signed, proof: proof.encoded, by: actor)
    case .omission(let commit, _): proved(.omission, commit, proof: proof.encoded, by: actor)
    case .overstay(let vote, _, _): proved(.overstay, vote, proof: proof.encoded, by: actor)
    }
  }

  /// Records a fault with one of the statements that prove it. The proof in its encoded form is
  /// recorded once for each culprit and fault.
  public mutating func proved(
    _ fault: ProvedFault, _ signed: SignedStatement, proof: @autoclosure () -> [UInt8],
    by actor: NodeID
  ) {
    let statement = signed.statement
    let culprit = NodeID(signed.signer)
    record(
      .faultProved, slot: statement.sequence == 0 ? nil : statement.sequence, actor: actor,
      subject: culprit, value: statement.digest.mark, detail: fault.rawValue,
      hops: Int(clamping: statement.view.rawValue))
    guard charges.insert(UInt64(culprit.rawValue) << 8 | UInt64(fault.rawValue)).inserted else {
      return
    }
    let proof = proof()
    guard proof.count <= Self.proofLimit else { return }
    record(.evidencePiece, proof, actor, culprit)
  }

  /// Records a text that belongs to the last event.
  package mutating func record(text: String) {
    record(.textPiece, Array(text.utf8), .noNode, .noNode)
  }

  private mutating func record(
    _ kind: EventKind, _ bytes: [UInt8], _ actor: NodeID, _ subject: NodeID
  ) {
    for start in stride(from: 0, to: bytes.count, by: 8) {
      let piece = bytes[start...].prefix(8)
      record(
        kind, actor: actor, subject: subject,
        value: piece.reversed().reduce(0) { $0 << 8 | UInt64($1) }, detail: UInt8(piece.count))
    }
  }
}

/// Values that a replica doesn't report by itself. Its host reads them after each input.
public struct ReplicaGauges: Hashable, Sendable {
  /// The number of requests in the mempool.
  public let waiting: Int
  /// The view that the replica waits for; nil while it is in one.
  public let awaited: View?

  public init(waiting: Int = 0, awaited: View? = nil) {
    self.waiting = waiting
    self.awaited = awaited
  }
}

extension Digest {
  /// The digest's first eight bytes, which identify it in events.
  public var mark: UInt64 { withBytes { UInt64(bigEndian: $0.loadUnaligned(as: UInt64.self)) } }
}

extension NodeID {
  @inlinable
  public init(_ id: ReplicaID) { self.init(Int(id.rawValue)) }
}

extension Event {
  /// The bytes in a piece of evidence or text.
  var piece: [UInt8] { (0..<min(detail, 8)).map { UInt8(truncatingIfNeeded: value >> (8 * $0)) } }

  /// A sequence number as the slot of an event. Its low 32 bits last for fifty days at a thousand
  /// blocks per second.
  @inlinable
  public static func slot(_ sequence: SequenceNumber) -> UInt32 {
    UInt32(truncatingIfNeeded: sequence.rawValue)
  }

  @inlinable
  public var sequence: SequenceNumber? { slot == Self.noSlot ? nil : SequenceNumber(UInt64(slot)) }
}
