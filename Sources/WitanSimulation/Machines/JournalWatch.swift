import Witan

/// Compares a replica with its journal. A lost lock or an early signature rarely causes a fork, and
/// is therefore detected when it happens.
///
/// * A replica that is restored from the journal must be bound like the running one.
/// * A binding signature of the replica must not leave its machine, alone or in a certificate,
///   before the record that it rests on is synced.
struct JournalWatch: Sendable {
  /// The journal, including the write in progress.
  private(set) var journal = Journal.Recovery()
  private var writing: [Journal.Record] = []
  /// The statements that synced records justify, in all lives of the machine. A prepare stands for
  /// the pre-prepare, too.
  private var justified: Set<Statement> = []
  /// The last sequence that the new-view of each view proposes again.
  private var reproposed: [Run.EpochView: SequenceNumber] = [:]
  /// Statements about sequences up to here are no longer kept or checked.
  private(set) var floor: SequenceNumber = 0
  /// The view and the stable checkpoint of the last synced rewrite. It replaces the records of
  /// earlier votes, and the comparison with the running replica covers those.
  private var rewritten: (epoch: Epoch, view: View, stable: SequenceNumber) = (0, 0, 0)
  private var isRewriting = false
  private var uncompared = 0

  /// A write begins. After a restart, the first one replaces the journal.
  mutating func begin(_ records: [Journal.Record], isWhole: Bool) {
    if isWhole { journal = Journal.Recovery() }
    for record in records { journal.absorb(record) }
    (writing, isRewriting) = (records, isWhole)
  }

  /// Whether to restore a replica for the present write. That costs as much as the journal has
  /// sequences, so that a long journal skips some writes of votes. What those lose stays lost until a
  /// view ends or a checkpoint is taken, and these are always compared.
  mutating func beginComparison() -> Bool {
    uncompared += 1
    guard
      isRewriting || uncompared > journal.sequenceCount / 4
        || writing.contains(where: { $0.position == nil })
    else { return false }
    uncompared = 0
    return true
  }

  /// The write is synced.
  mutating func finish(window: UInt64) {
    for record in writing {
      switch record {
      case .accepted(let proposal): justified.insert(proposal.statement.with(kind: .prepare))
      case .locked(.prepared(let certificate)): justified.insert(certificate.statement(.commit))
      case .leftView(let viewChange): justified.insert(viewChange.statement)
      case .opened(let newView):
        let statement = newView.statement
        justified.insert(statement)
        reproposed[.init(epoch: statement.epoch, view: statement.view)] =
          statement.sequence.advanced(by: UInt64(newView.body.proposals.count))
      case .checkpoint(let record):
        let summary = record.summary
        justified.insert(
          Statement(.checkpoint, epoch: 0, sequence: summary.sequence, digest: summary.digest))
      case .stable(let certificate) where certificate.sequence > floor.advanced(by: 16 * window):
        floor = SequenceNumber(certificate.sequence.rawValue - 8 * window)
        // any order: each statement is judged alone
        justified = justified.filter { [floor] in $0.sequence > floor }
      default: break
      }
    }
    if isRewriting { for record in writing { advance(past: record) } }
    writing = []
  }

  private mutating func advance(past record: Journal.Record) {
    switch record {
    case .stable(let certificate): rewritten.stable = max(rewritten.stable, certificate.sequence)
    case .leftView(let change): advance(past: change.statement)
    case .opened(let newView): advance(past: newView.statement)
    default: break
    }
  }

  private mutating func advance(past statement: Statement) {
    guard (statement.epoch, statement.view) > (rewritten.epoch, rewritten.view) else { return }
    (rewritten.epoch, rewritten.view) = (statement.epoch, statement.view)
  }

  func justifies(_ statement: Statement) -> Bool {
    guard statement.sequence > floor || floor == 0 else { return true }
    let isReplaced =
      statement.sequence <= rewritten.stable
      || statement.epoch == rewritten.epoch && statement.view < rewritten.view
    switch statement.kind {
    case .prePrepare where isReplaced, .prepare where isReplaced, .commit where isReplaced:
      return true
    case .prePrepare, .prepare:
      return justified.contains(statement.with(kind: .prepare))
        || statement.sequence <= reproposed[.init(epoch: statement.epoch, view: statement.view)]
          ?? 0
    case .checkpoint:
      return justified.contains(
        Statement(.checkpoint, epoch: 0, sequence: statement.sequence, digest: statement.digest))
    case .commit, .viewChange, .newView: return justified.contains(statement)
    default: return true
    }
  }
}

extension Statement {
  fileprivate func with(kind: StatementKind) -> Statement {
    Statement(kind, epoch: epoch, view: view, sequence: sequence, digest: digest)
  }
}

/// The statements that one replica has signed among everything that leaves its machine.
private struct OwnStatements {
  let id: ReplicaID
  private(set) var all: [Statement] = []
  /// The statements of certificates, which it may have signed.
  private(set) var certified: [(statement: Statement, votes: SignatureSet)] = []

  private mutating func add(_ statement: Statement, signedBy votes: SignatureSet) {
    certified.append((statement, votes))
  }

  mutating func findVotes(with verifier: Verifier) {
    for (statement, votes) in certified {
      guard let seat = verifier.members(of: statement.epoch)?.seat(of: id) else { continue }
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
    case .answer(let answer):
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
    case .newView(let newView): for signed in newView.body.viewChanges { add(signed) }
    case .viewChange(let viewChange):
      add(viewChange.body.stable)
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
  /// Checks an action of a machine's host, if it is watched from its first write on.
  mutating func watchJournal(_ action: borrowing HostAction, at index: Int) {
    // Comparing the watch itself with nil would copy it.
    guard machines[index].isHonest, machines[index].journalWatch?.floor != nil else { return }
    var own = OwnStatements(id: machines[index].id)
    own.add(action)
    switch copy action {
    case .write(let records): watchWrite(records, isWhole: false, at: index, &own)
    case .rewrite(let records): watchWrite(records, isWhole: true, at: index, &own)
    default: break
    }
    if !own.certified.isEmpty { own.findVotes(with: machines[index].host.engine.replica.verifier) }
    for statement in own.all where machines[index].journalWatch?.justifies(statement) == false {
      let what = "\(statement.kind) for \(statement.sequence) in view \(statement.view)"
      emit(.reports, index, .lapsed("its \(what) can leave the machine before it is durable"))
    }
  }

  private mutating func watchWrite(
    _ records: [Journal.Record], isWhole: Bool, at index: Int, _ own: inout OwnStatements
  ) {
    machines[index].journalWatch?.begin(records, isWhole: isWhole)
    if machines[index].journalWatch?.beginComparison() == true,
      let journal = machines[index].journalWatch?.journal,
      let loss = machines[index].host.loss(inRestartFrom: journal)
    {
      emit(.reports, index, .lapsed("in a restart it would forget \(loss)"))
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
