/// Incoming frames (encoded messages): the engine queues them in the inbox, has their signatures
/// checked, and dispatches the results.
extension Engine {
  package mutating func isRedundant(_ vote: SignedStatement) -> Bool {
    withReplica { $0.isRedundant(vote) }
  }

  /// Whether the journal's disk is hanging or full. Frames from replicas are dropped meanwhile,
  /// because the journal records that they cause would pile up in memory. The replica catches up
  /// when the disk works again.
  package var isStalled: Bool { isDiskHanging || disk.isFull }

  var isDiskHanging: Bool { disk.isHanging(at: now.uptime) }

  mutating func enqueueFrame(_ frame: [UInt8], from source: FrameSource) {
    let sender: Sender
    switch source {
    case .client(let connection):
      connections.open(connection)
      sender = .address(connections.address(of: connection))
    case .replica(let id): sender = .replica(id)
    }
    statistics.recordFrame(of: frame.count, from: sender, at: now.uptime)
    guard admitFrame(frame, from: source) else { return statistics.droppedFrames += 1 }
    let limits = AdmissionLimits(members: replica.members.count, parameters: replica.parameters)
    for lost in inbox.add(frame, from: source, of: sender, among: replica.members, within: limits) {
      statistics.droppedFrames += 1
      if case .requests(.address) = lost.lane { statistics.requests.dropped += 1 }
      if case .queries = lost.lane { statistics.queries.dropped += 1 }
    }
  }

  private mutating func admitFrame(_ frame: [UInt8], from source: FrameSource) -> Bool {
    guard case .replica(let peer) = source else { return true }
    guard !isStalled else { return false }
    guard let direction = Feed.direction(of: frame) else { return true }
    let now = now.uptime
    return withReplica { $0.takeTokensForFeed(direction, bytes: frame.count, from: peer, at: now) }
  }

  mutating func onCheckedFrame(_ checked: Checked) {
    let label = checked.label
    inbox.recordCheckEnd(of: label)
    switch (checked.result, label.source) {
    case (.message(let message), _):
      if !message.isRelayed { recordStatistics(message.value, of: label.sender) }
      onMessage(message)
    case (.request(let request), .client(let connection)):
      onClientRequest(request.value, over: connection, from: label.sender)
    case (.query(let query), .client(let connection)): enqueueQuery(query.value, from: connection)
    case (.refused(let rejection, let kind, let signer), _):
      if rejection.blamesConnection {
        statistics[label.sender].invalidBytes &+= UInt64(max(1_024, label.bytes))
      }
      if hasReports { add(.act(.report(.rejected(rejection, kind: kind, from: signer)))) }
    // These cases can't occur: a frame from a replica is always decoded as a `.message`.
    case (.request, .replica), (.query, .replica): break
    }
  }

  private mutating func recordStatistics(_ message: Message, of member: Sender) {
    switch message {
    case .prePrepare, .compactPrePrepare, .prepare, .commit, .checkpoint:
      statistics[member].lastVote = now.timeOfDay
    case .status(let status):
      let probe = status.body.probe
      guard probe.isAnswer, probe.nonce == replica.rounds.nonce else { return }
      // Estimate the offset of the member's clock from its answer to this replica's probe. The
      // member read its clock at an unknown moment of the round trip, so count only the offset that
      // the delay can't explain. Otherwise a pause or a backlog would look like a wrong clock.
      let least = status.body.time - now.timeOfDay
      let most = least + Duration(now.uptime - probe.sentAt)
      statistics[member].clockOffset = max(least, min(most, .zero))
    default: break
    }
  }
}

extension MessageError {
  /// Whether the rejection shows that the sender misbehaves, because no correct sender would
  /// deliver such a frame.
  fileprivate var blamesConnection: Bool {
    switch self {
    case .malformed, .badSignature: true
    // A correct sender can exceed a limit if it knows other parameters than this replica.
    case .overLimit: false
    default: impliesFaultySender
    }
  }
}
