/// Frames: their way from a connection through their check, and what they cost their senders.
extension Engine {
  package mutating func isRedundant(_ vote: SignedStatement) -> Bool { replica.isRedundant(vote) }

  /// Whether the frames of replicas are dropped: the records that they cause would fill the memory. The
  /// replica catches up later.
  package var isStalled: Bool { isDiskHanging || isDiskFull && diskBusySince != nil }

  var isDiskHanging: Bool { diskBusySince.map { now.uptime - $0 > .seconds(5) } ?? false }

  mutating func receive(_ frame: [UInt8], from source: Inbox<[UInt8]>.Source) {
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
    if !checks.add(frame, from: source, on: machine, to: &replica) {
      accounts.recordWaste(of: frame.count, from: owner)
    }
  }

  mutating func receive(_ checked: Checked) {
    checks.finish(checked)
    let owner = checked.owner
    switch (checked.result, checked.source) {
    case (.message(let message), _):
      if !message.isRelayed { record(message.value, of: owner) }
      receive(message, from: owner)
    case (.request(let request), .client(let connection)):
      receive(request.value, from: connection, paidBy: owner)
    case (.query(let query), .client(let connection)): receive(query.value, from: connection)
    case (.refused(let rejection, let kind, let signer), _):
      accounts.recordWaste(of: checked.bytes, from: owner)
      if hasReports { add(.act(.report(.rejected(rejection, kind: kind, from: signer)))) }
    // A replica's frames are checked as messages.
    case (.request, .replica), (.query, .replica): break
    }
  }

  private mutating func record(_ message: Message, of member: WorkAccount.Owner) {
    switch message {
    case .prePrepare, .prepare, .commit, .checkpoint: accounts[member].lastVote = now.timeOfDay
    case .status(let status): accounts[member].clockOffset = status.body.time - now.timeOfDay
    default: break
    }
  }
}
