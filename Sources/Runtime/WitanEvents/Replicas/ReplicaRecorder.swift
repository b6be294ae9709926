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
  /// Longer evidence isn't recorded.
  public static let evidenceLimit = 1 << 16

  /// The time of the events to record.
  public var now: Micros = 0
  /// Recorded events in order.
  public package(set) var events: [Event] = []
  /// The first epoch whose members aren't recorded.
  private var nextEpoch: Epoch = 0
  /// The last recorded gauges of each replica.
  private var gauges: [NodeID: ReplicaGauges] = [:]
  /// The faults of each culprit whose evidence is recorded: one piece is enough.
  private var charges: [ReplicaID: Set<EvidenceKind>] = [:]

  public init() {}

  @inline(__always)
  public mutating func record(event: ClusterEvent, by actor: NodeID = .noNode) {
    events.append(Event(event, at: now, by: actor))
  }

  public mutating func removeAll() { events.removeAll(keepingCapacity: true) }

  /// Records the parameters that all replicas share. With stakes, `powerOfOne` is the number of
  /// tokens that count as one vote.
  public mutating func began(_ genesis: Genesis, powerOfOne: UInt64 = 1) {
    record(event: .networkBegan(powerOfOne: powerOfOne, window: genesis.parameters.window))
    entered(0, genesis.members, by: .noNode)
  }

  /// Records a machine and its replica's name, and whether the replica is known to be Byzantine.
  public mutating func present(_ machine: NodeID, as name: ReplicaID, isByzantine: Bool = false) {
    record(event: .machinePresent(name: name, isByzantine: isByzantine), by: machine)
  }

  // MARK: Messages

  /// Records a message to one replica, or to all.
  public mutating func sent(_ message: Message, by actor: NodeID, to receiver: ReplicaID?) {
    guard let (summary, _) = message.summary else { return }
    record(
      event: .messageSent(summary, receiver: receiver.map { NodeID($0) } ?? .noNode), by: actor)
  }

  /// Records an arrival. The subject is the signer of the message, not the peer that forwarded it.
  /// Requests of clients have no such signer, so their subject is the sender.
  public mutating func received(_ message: Message, by actor: NodeID, from sender: NodeID) {
    guard let (summary, signer) = message.summary else { return }
    record(event: .messageReceived(summary, signer: signer ?? sender), by: actor)
  }

  public mutating func lost(_ message: Message, by actor: NodeID, from sender: NodeID) {
    guard let (summary, signer) = message.summary else { return }
    record(event: .messageLost(summary, signer: signer ?? sender), by: actor)
  }

  // MARK: Actions

  /// Records a host's action if there is an event for it.
  public mutating func record(_ action: HostAction, by actor: NodeID) {
    switch action {
    case .send(let message, let receiver): sent(message, by: actor, to: receiver)
    case .report(let report): record(report, by: actor)
    case .write, .rewrite, .archive, .work, .read, .reply, .answer, .check, .checkInBackground,
      .query, .solve, .ask:
      break
    }
  }

  /// Records changes of the mempool and of the awaited view.
  public mutating func record(_ gauges: ReplicaGauges, by actor: NodeID) {
    let before = self.gauges.updateValue(gauges, forKey: actor) ?? ReplicaGauges()
    if gauges.waiting != before.waiting {
      record(
        event: .mempoolChanged(
          requests: UInt64(clamping: gauges.waiting),
          permille: gauges.waiting * 1_000 / AdmissionLimits.requests), by: actor)
    }
    if let view = gauges.awaited, view != before.awaited {
      record(event: .viewAwaited(view: view), by: actor)
    }
  }

  // MARK: Reports

  public mutating func record(_ report: Report, by actor: NodeID) {
    switch report {
    case .enteredEpoch(let epoch, let members): entered(epoch, members, by: actor)
    case .evidence(let evidence): recordEvidence(evidence, by: actor)
    case .falseEndorsement(let evidence):
      recordEvidence(.falseEndorsement, evidence.statement, evidence: evidence.encoded, by: actor)
    default: if let event = report.event { record(event: event, by: actor) }
    }
  }

  /// Records that a replica entered an epoch. The members are the same for all replicas and are
  /// recorded once.
  public mutating func entered(_ epoch: Epoch, _ members: Membership, by actor: NodeID) {
    record(event: .epochEntered(epoch: epoch, members: members.count), by: actor)
    guard epoch >= nextEpoch else { return }
    nextEpoch = epoch.next
    // The leader of view 0 comes first.
    for step in 0..<members.count {
      let seat = Seat((members.leader(of: 0).index + step) % members.count)
      let member = members[seat]
      record(event: .memberSeated(member: member.id, power: member.power, seat: seat.index))
    }
  }

  // MARK: Faults

  private mutating func recordEvidence(_ evidence: Evidence, by actor: NodeID) {
    switch evidence {
    case .conflict(let signed, _):
      recordEvidence(
        .conflicting(signed.statement.kind), signed, evidence: evidence.encoded, by: actor)
    case .omission(let commit, _):
      recordEvidence(.omission, commit, evidence: evidence.encoded, by: actor)
    case .overstay(let vote, _, _):
      recordEvidence(.overstay, vote, evidence: evidence.encoded, by: actor)
    }
  }

  /// Records a fault with one of the statements that show it. The evidence in its encoded form is
  /// recorded once for each culprit and fault.
  public mutating func recordEvidence(
    _ fault: EvidenceKind, _ signed: SignedStatement, evidence: @autoclosure () -> [UInt8],
    by actor: NodeID
  ) {
    let place = MessageSummary(signed.statement)
    let culprit = signed.signer
    let conviction = Conviction(
      culprit: culprit, fault: fault, view: place.view, sequence: place.sequence,
      digest: place.digest)
    let isFirst = charges[culprit, default: []].insert(fault).inserted
    let evidence = isFirst ? evidence() : []
    let isKept = (1...Self.evidenceLimit).contains(evidence.count)
    record(event: .evidenceFound(conviction, evidence: isKept ? evidence : nil), by: actor)
  }
}

extension Message {
  @inline(__always)
  fileprivate var summary: (MessageSummary, signer: NodeID?)? {
    switch self {
    // Nearly all messages are votes. Read them in place.
    case .prepare(let vote), .commit(let vote):
      (MessageSummary(vote.statement), NodeID(vote.signer))
    case .request(let request): (MessageSummary(digest: request.digest.shortened), nil)
    default: signed.map { (MessageSummary($0.statement), NodeID($0.signer)) }
    }
  }
}

extension Report {
  /// Nil for a report that has no event, or several.
  fileprivate var event: ClusterEvent? {
    switch self {
    case .rejected(let rejection, let kind, let sender):
      return .messageRefused(
        message: kind, signer: sender.map { NodeID($0) } ?? .noNode,
        reason: RefusalReason(rejection))
    case .accepted(let sequence, let digest, let view):
      return .proposalAccepted(sequence: sequence, digest: digest.shortened, view: view)
    case .prepared(let sequence, let digest, let view):
      return .prepared(sequence: sequence, digest: digest.shortened, view: view)
    case .decided(let certificate, let header):
      return .decided(
        sequence: header.height, digest: header.digest.shortened, view: certificate.view,
        proposer: header.proposer, seats: certificate.commits.seats.map(\.index))
    case .executed(let execution):
      return .executed(
        sequence: execution.sequence, digest: execution.header.digest.shortened,
        proposer: execution.header.proposer, requests: execution.requests.count)
    case .stable(let certificate):
      return .checkpointStable(
        sequence: certificate.sequence, digest: certificate.summary.lastBlock.shortened)
    case .suspected(let leader, let view, let suspicion):
      let (reason, text) = suspicion.recorded
      return .leaderSuspected(leader: leader, nextView: view, reason: reason, text: text)
    case .enteredView(_, let view, let leader): return .viewEntered(view: view, leader: leader)
    case .impossibleMembers(let sequence, _): return .membersRefused(sequence: sequence)
    case .refusedBlock(let sequence, let digest, let reason):
      return .proposalRefused(
        sequence: sequence, digest: digest.shortened, code: UInt64(reason.code))
    case .transferBegan(let sequence): return .transferStarted(sequence: sequence)
    case .invalidChunk(let sender):
      return .messageRefused(message: .chunk, signer: NodeID(sender), reason: .falseChunk)
    case .damaged: return .stateDiverged(sequence: 0, root: Digest.zero.shortened, isDamaged: true)
    case .diverged(let sequence, let own, _):
      return .stateDiverged(sequence: sequence, root: own.shortened, isDamaged: false)
    case .enteredEpoch, .evidence, .falseEndorsement, .turnEnded, .votesAgain, .split,
      .brokenInvariant,
      .outdated, .migrating,
      .failedMigration, .failedAlarm, .transferEnded:
      return nil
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

extension NodeID {
  @inlinable
  public init(_ id: ReplicaID) { self.init(Int(id.rawValue)) }
}
