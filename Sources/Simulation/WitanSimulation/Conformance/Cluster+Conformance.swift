import Witan

/// The statements that one replica has signed among everything that leaves its machine.
private struct OwnStatements {
  let id: ReplicaID
  private(set) var all: [Statement] = []
  /// The statements of certificates, which it may have signed.
  private(set) var certified: [(statement: Statement, votes: SignatureSet)] = []

  private mutating func add(_ statement: Statement, signedBy votes: SignatureSet) {
    certified.append((statement, votes))
  }

  mutating func findVotes(among members: (Epoch) -> Membership?) {
    for (statement, votes) in certified {
      guard let seat = members(statement.epoch)?.seat(of: id) else { continue }
      if votes.seats.contains(seat) { all.append(statement) }
    }
  }

  mutating func add(_ signed: SignedStatement) {
    if signed.signer == id { all.append(signed.statement) }
  }

  mutating func add(_ certificate: CommitCertificate?) {
    if let certificate { add(certificate.statement, signedBy: certificate.commits) }
  }

  mutating func add(_ certificate: CheckpointCertificate?, after lineage: [EpochChange] = []) {
    for case let certificate? in lineage.map(\.certificate) + [certificate] {
      add(certificate.statement, signedBy: certificate.signatures)
    }
  }

  mutating func add(_ action: borrowing HostAction) {
    switch copy action {
    case .send(let message, _): add(message)
    case .answer(let answer, _):
      add(answer.body.certification?.certificate, after: answer.body.lineage)
    case .report(.decided(let certificate, _)): add(certificate)
    case .report(.stable(let certificate)): add(certificate)
    default: break
    }
  }

  private mutating func add(_ message: Message) {
    if let signed = message.signed { add(signed) }
    switch message {
    case .decision(let decision): add(decision.body.certificate)
    case .manifest(let manifest): add(manifest.body.certificate, after: manifest.body.lineage)
    case .feed(let feed):
      if case .decision(let decision) = feed.body.content { add(decision.certificate) }
      if let manifest = feed.body.manifest { add(manifest.certificate, after: manifest.lineage) }
    case .newView(let newView): for signed in newView.body.viewChanges { add(signed) }
    case .viewChange(let viewChange):
      // The beginning of an epoch is known by its digest, so a relayed view-change may have any
      // signatures there.
      if viewChange.signer == id || viewChange.body.stable?.endsEpoch != true {
        add(viewChange.body.stable)
      }
      for lock in viewChange.body.locks {
        switch lock {
        case .prepared(let proof): add(proof.statement(.prepare), signedBy: proof.prepares)
        case .committed(let proof, _): add(proof)
        }
      }
    default: break
    }
  }
}

extension Cluster {
  /// Checks all hosts against the specification from now on, unless one has already voted.
  mutating func beginConformance() {
    guard conformance == nil, configuration.isChecked || machines.allSatisfy(\.disk.isUnused) else {
      return
    }
    conformance = Conformance(genesis, members: fabric.homes.count)
    for index in machines.indices {
      let journal = machines[index].disk.journal
      machines[index].journalWatch = JournalWatch(journal)
      for case .leftView(let change) in journal { conformance?.assume(change) }
      machines[index].host.engine.isTraced = true
    }
    exempt(faulty)
  }

  /// The statements of these machines need no justification.
  mutating func exempt(_ nodes: NodeSet) {
    for index in nodes where index < machines.count {
      let member = Int(machines[index].id.rawValue)
      conformance?.model.facts.isCorrect[member] = false
      machines[index].journalWatch = nil
      machines[index].host.engine.isTraced = false
    }
  }

  /// Checks the steps that have become durable, and then what an action lets out.
  mutating func check(_ action: borrowing HostAction, at index: Int) {
    checkSteps(at: index)
    var own = OwnStatements(id: machines[index].id)
    own.add(action)
    switch copy action {
    case .write(let records): checkWrite(records, isWhole: false, at: index, &own)
    case .rewrite(let records): checkWrite(records, isWhole: true, at: index, &own)
    case .archive(let records, _):
      // An audit may read the archive at any time, so that is as good as sending.
      for case .decided(let certificate) in records { own.add(certificate) }
    case .send(let message, let receiver?): checkDisclosure(message, from: index, to: receiver)
    case .ask(.execute(let execution)):
      checkDecision(at: execution.sequence, of: index)
      conformance?.execute(execution.header, by: Int(own.id.rawValue))
      reportDeviation(at: index, "executes block \(execution.sequence)")
    default: break
    }
    if !own.certified.isEmpty { own.findVotes { conformance?.members(of: $0) } }
    for statement in own.all {
      if [.prePrepare, .prepare, .status].contains(statement.kind) {
        checkEarly(statement, of: index)
      }
      conformance?.send(statement, of: Int(own.id.rawValue))
      reportDeviation(at: index, "lets out its \(statement.words)")
    }
  }

  /// A decision is a fact about the network, and no state of the member. So it counts before it is
  /// durable.
  private mutating func checkDecision(at sequence: SequenceNumber, of index: Int) {
    let member = Int(machines[index].id.rawValue)
    for case .record(.decided(let proof)) in machines[index].disk.steps
    where proof.sequence == sequence {
      conformance?.record(.record(.decided(proof)), of: member)
    }
  }

  /// A prepare or status may overtake locks and decisions that aren't durable yet: its rules read
  /// nothing that those change.
  private mutating func checkEarly(_ statement: Statement, of index: Int) {
    let member = Int(machines[index].id.rawValue)
    for step in machines[index].disk.steps {
      if case .record(let record) = step, record.sequence == nil { return }
      guard case .message(let message, _) = step, message.signed?.statement == statement else {
        continue
      }
      conformance?.record(step, of: member)
      return reportDeviation(at: index, step.words)
    }
  }

  mutating func checkSteps(at index: Int) {
    if !machines[index].host.engine.outputs.isEmpty {
      machines[index].disk.steps += exchange(&machines[index].host.engine.outputs, with: [])
    }
    guard let steps = machines[index].disk.takeDurableSteps() else { return }
    let member = Int(machines[index].id.rawValue)
    let journal = machines[index].disk.number
    conformance?.use(journal: journal, by: member)
    for step in steps {
      conformance?.record(step, of: member)
      reportDeviation(at: index, step.words)
      checkTransfer(step, at: index)
      checkFeed(step, at: index)
    }
  }

  /// Later steps of the machine would only repeat the finding.
  private mutating func reportDeviation(at index: Int, _ step: @autoclosure () -> String) {
    guard let rule = conformance?.broken.take(), machines[index].host.engine.isTraced else {
      return
    }
    // A replica infers this quorum from f + 1 members, which is sound only within the fault bound.
    if rule == "leave.after-quorum", case .tooManyFaulty = NoProgressReason(for: self) {
      return exempt([index])
    }
    let detail = "\(machines[index].id) breaks the rule \(rule): it \(step())"
    fabric.emit(.reports, index, .lapsed(detail, kind: .conformance))
    exempt([index])
  }

  /// A crash may leave a state in the journal without the records that follow it.
  private mutating func checkPartialWrites(of records: [Journal.Record], at index: Int) {
    for case (let end, .checkpoint(let own)) in records.enumerated() {
      guard var journal = machines[index].journalWatch?.journal,
        own.summary.epoch > journal.foundation?.summary.epoch ?? 0
      else { continue }
      journal.absorb(contentsOf: records[...end])
      guard let fault = machines[index].host.invariantFault(afterRestartFrom: journal) else {
        continue
      }
      fabric.emit(.reports, index, .lapsed("after a crash during this write, \(fault)"))
    }
  }

  private mutating func checkWrite(
    _ records: [Journal.Record], isWhole: Bool, at index: Int, _ own: inout OwnStatements
  ) {
    if !isWhole { checkPartialWrites(of: records, at: index) }
    if machines[index].journalWatch?.begin(records, isWhole: isWhole) == true,
      let journal = machines[index].journalWatch?.journal,
      let loss = machines[index].host.loss(inRestartFrom: journal)
        ?? (journal.lastLocked < machines[index].repliedUpTo
          ? "blocks whose results it has sent" : nil)
    {
      fabric.emit(.reports, index, .lapsed("in a restart it would forget \(loss)"))
    }
    // A node may read certificates from its host while the write is in progress.
    for record in records {
      switch record {
      case .decided(let proof):
        own.add(machines[index].host.durableCertificate(at: proof.sequence))
      case .stable(let proof):
        own.add(machines[index].host.stableCheckpoint)
        own.add(machines[index].host.change(to: proof.summary.epoch)?.certificate)
      default: break
      }
    }
  }
}

extension Statement {
  fileprivate var words: String {
    "\(kind) for \(digest.short) at \(sequence) in view \(view) of epoch \(epoch)"
  }
}

extension Engine.Output {
  fileprivate var words: String {
    switch self {
    case .message(let message, _): "signs a \(message.signed?.statement.words ?? "message")"
    case .restart: "starts"
    case .record(.locked(let lock)):
      "locks block \(lock.header.digest.short) at \(lock.header.height) in view \(lock.view)"
    case .record(.decided(let proof)): "decides by a \(proof.statement.words)"
    case .record(.stable(let proof)): "relies on a \(proof.statement.words)"
    case .record(.leftView(let change)): "signs a \(change.statement.words)"
    case .record(.opened(let newView)): "enters by a \(newView.statement.words)"
    case .record(.rejoining): "votes again after it lost its journal"
    case .adopted(let position): "moves its window to \(position.low) in epoch \(position.epoch)"
    case .stands(let epoch, let low): "has its window at \(low) in epoch \(epoch)"
    case .executed(let header): "has executed block \(header.height)"
    case .installed(_, let sequence): "installs the state after block \(sequence)"
    case .reply(let statement):
      "sends a result of block \(statement.sequence) in epoch \(statement.epoch)"
    case .offered(let sequence, _): "is offered the state after block \(sequence)"
    case .fetches(let sequence): "fetches the state after block \(sequence)"
    case .fastRead(let epoch): "answers a fast read in epoch \(epoch)"
    case .record: "learns the end of an epoch"
    }
  }
}
