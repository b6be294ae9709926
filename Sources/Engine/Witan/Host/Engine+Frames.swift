/// Frames: their way from a connection through their check, and what they cost their senders.
extension Engine {
  package mutating func isRedundant(_ vote: SignedStatement) -> Bool { replica.isRedundant(vote) }

  /// Whether the frames of replicas are dropped: the records that they cause would fill the memory.
  /// The replica catches up later.
  package var isStalled: Bool { isDiskHanging || isDiskFull && diskBusySince != nil }

  var isDiskHanging: Bool { diskBusySince.map { now.uptime - $0 > .seconds(5) } ?? false }

  mutating func receive(_ frame: [UInt8], from source: FrameSource) {
    var machine: UInt64?
    let owner: WorkAccount.Owner
    switch source {
    case .client(let connection):
      connections.open(connection)
      let own = connections.machine(of: connection)
      machine = own
      owner = .machine(own)
    case .replica(let id):
      if isStalled { return }
      owner = .replica(id)
    }
    accounts.recordFrame(of: frame.count, from: owner, at: now.uptime)
    if !admits(frame, from: source) || !checks.add(frame, from: source, on: machine, to: &replica) {
      accounts.recordWaste(of: frame.count, from: owner)
      droppedFrames &+= 1
    }
  }

  private mutating func admits(_ frame: [UInt8], from source: FrameSource) -> Bool {
    guard case .replica(let peer) = source, let direction = Feed.direction(of: frame) else {
      return true
    }
    return replica.admits(direction, bytes: frame.count, from: peer, at: now.uptime)
  }

  mutating func receive(_ checked: Checked) {
    checks.finish(checked)
    let owner = checked.owner
    if case .machine = owner {
      accounts.charge(check: checked.time, on: checks.threads, to: owner, at: now.uptime)
    } else if checked.isRequest {
      accounts.charge(request: checked.time * WorkAccounts.frameFactor, to: owner, at: now.uptime)
    }
    switch (checked.result, checked.source) {
    case (.message(let message), _):
      if !message.isRelayed { record(message.value, of: owner) }
      effects.hasRefused = false
      receive(message, from: owner)
      charge(checked.time, for: message, to: owner)
    case (.request(let request), .client(let connection)):
      receive(request.value, from: connection, paidBy: owner)
    case (.query(let query), .client(let connection)): receive(query.value, from: connection)
    case (.refused(let rejection, let kind, let signer), _):
      accounts.recordWaste(of: checked.bytes, from: owner)
      if case .replica = owner, !checked.isRequest {
        accounts.charge(checked.time, to: owner, at: now.uptime)
      }
      if hasReports { add(.act(.report(.rejected(rejection, kind: kind, from: signer)))) }
    // A replica's frames are checked as messages.
    case (.request, .replica), (.query, .replica): break
    }
  }

  /// Charges a member for the check of a message that the replica has just handled.
  private mutating func charge(
    _ work: Micros, for message: Verified<Message>, to member: WorkAccount.Owner
  ) {
    switch message.value {
    // A correct member asks few questions in vain, so it can pay for all the work that they cause.
    case let value where effects.hasRefused && value.isQuestion:
      accounts.charge(work * WorkAccounts.frameFactor, to: member, at: now.uptime)
    // Charged as a forwarded request.
    case .request: break
    // A follower has an allowance instead of rests, which would hold up the lane that it shares
    // with others.
    case .feed: accounts.record(work, of: member, at: now.uptime)
    // The replica accepts only a bounded number of these for each block, or for each of its own
    // questions.
    case .prePrepare, .compactPrePrepare, .fetchRequests, .prepare, .commit, .block, .decision,
      .chunk:
      guard effects.hasRefused else { return accounts.record(work, of: member, at: now.uptime) }
      accounts.charge(work, to: member, at: now.uptime)
    // A new-view may name the view-changes of a whole quorum, which the replica then fetches.
    case .viewChange where message.isRelayed && !effects.hasRefused:
      accounts.record(work, of: member, at: now.uptime)
    // Each turn ends with one of these from every member. If they rested for it, the new view would
    // time out.
    case .viewChange where isForPresentChange(message.value),
      .newView where isForPresentChange(message.value):
      accounts.record(work, of: member, at: now.uptime)
    default: accounts.charge(work, to: member, at: now.uptime)
    }
  }

  /// Whether the replica has accepted this message for its present view or the next one.
  private func isForPresentChange(_ message: Message) -> Bool {
    guard !effects.hasRefused, let statement = message.signed?.statement else { return false }
    return statement.epoch == replica.epoch && statement.view <= replica.view.next
  }

  /// Charges a member for the blocks or pages that answer its question.
  mutating func charge(for message: Message, requestedBy member: ReplicaID) {
    let bytes: Int
    switch message {
    case .prePrepare(let sealed), .block(let sealed): bytes = sealed.body.footprint
    case .decision(let sealed): bytes = sealed.body.block.footprint
    case .chunk(let sealed): bytes = sealed.body.byteCount
    // A member must not avoid its rests by asking as a follower would.
    case .feed(let sealed) where replica.members.seat(of: member) != nil:
      switch sealed.body.content {
      case .decision(let decision): bytes = decision.block.footprint
      case .chunk(let chunk): bytes = chunk.byteCount
      default: return
      }
    // Not the member, but the clients have caused this one.
    case .compactPrePrepare(let sealed):
      for request in sealed.body.included {
        if let sender = mempool.sender(of: request.digest) {
          accounts.recordMiss(of: sender.owner, at: now.uptime)
        }
      }
      return
    default: return
    }
    accounts.charge(WorkAccounts.work(forBytes: bytes), to: .replica(member), at: now.uptime)
  }

  private mutating func record(_ message: Message, of member: WorkAccount.Owner) {
    switch message {
    case .prePrepare, .compactPrePrepare, .prepare, .commit, .checkpoint:
      accounts[member].lastVote = now.timeOfDay
    case .status(let status): accounts[member].clockOffset = status.body.time - now.timeOfDay
    default: break
    }
  }
}

extension Message {
  fileprivate var isQuestion: Bool {
    switch self {
    case .fetchBlock, .fetchRequests, .fetchState, .fetchViewChanges: true
    default: false
    }
  }
}
