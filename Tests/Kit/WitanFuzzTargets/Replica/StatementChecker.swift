import Witan
import WitanCrypto

/// Checks that the messages of one replica don't contradict each other, across restarts.
struct StatementChecker {
  /// A correct replica makes one statement at most for each of these.
  private struct Position: Hashable {
    let kind: StatementKind
    let epoch: Epoch
    let view: View
    let sequence: SequenceNumber
  }

  private let name = ReplicaID(UInt32(ReplicaDriver.target))
  private var audit: Audit
  private var statements: [Position: Digest] = [:]
  /// The latest view-change of each epoch: votes in earlier views are forbidden.
  private var left: [Epoch: View] = [:]
  /// Blocks that the application found valid, or that others prepared or decided.
  private var approved: Set<Digest> = []
  private var contradiction: FindingError?

  init(_ network: TestNetwork) { audit = Audit(network.verifier) }

  mutating func check(_ message: Message) {
    guard let signed = message.signed, signed.signer == name else { return }
    let statement = signed.statement
    switch message {
    case .prePrepare, .prepare, .commit: check(vote: statement)
    case .checkpoint: check(statement, at: statement.sequence)
    case .viewChange(let viewChange):
      check(statement, at: 0)
      left[statement.epoch] = max(left[statement.epoch] ?? 0, statement.view)
      audit.add(viewChange)
    case .newView(let newView):
      check(statement, at: 0)
      audit.add(newView)
    default: return
    }
    audit.add(signed)
  }

  /// Records that the application found a block valid.
  mutating func approve(_ digest: Digest) { approved.insert(digest) }

  /// Records a journal entry: a lock or a decision proves that others found a block valid. This
  /// includes the locks that a view begins with.
  mutating func record(_ record: Journal.Record) {
    switch record {
    case .locked(let lock): approved.insert(lock.header.digest)
    case .viewChange(let viewChange): approved.formUnion(viewChange.body.locks.map(\.header.digest))
    case .decided(let certificate): approved.insert(certificate.digest)
    default: break
    }
  }

  private mutating func check(vote statement: Statement) {
    check(statement, at: statement.sequence)
    if statement.kind == .prepare, !approved.contains(statement.digest) {
      report("unvalidated", "a prepare at \(statement.sequence) for a block that wasn't validated")
    }
    if let left = left[statement.epoch], statement.view < left {
      report(
        "old view",
        "a \(statement.kind) in view \(statement.view), after a view-change to \(left)")
    }
  }

  private mutating func check(_ statement: Statement, at sequence: SequenceNumber) {
    let position = Position(
      kind: statement.kind, epoch: statement.epoch, view: statement.view, sequence: sequence)
    let first = statements.updateValue(statement.digest, forKey: position) ?? statement.digest
    if first != statement.digest {
      report(
        "contradiction",
        "two different \(statement.kind) statements in view \(statement.view) at \(sequence)")
    }
  }

  private mutating func report(_ kind: String, _ detail: String) {
    contradiction = contradiction ?? FindingError(kind, detail)
  }

  func expectConsistency() throws(FindingError) {
    if let contradiction { throw contradiction }
  }

  /// Checks that neither an audit nor the replica itself has evidence against it.
  func conclude(_ replica: Replica) throws(FindingError) {
    let verdict = audit.findings()
    try expect(!verdict.culprits.contains(name), "convicted", "by \(verdict.evidence)")
    try expect(
      !replica.gatheredEvidence.contains { $0.culprit == name }, "convicted", "by itself")
  }
}
