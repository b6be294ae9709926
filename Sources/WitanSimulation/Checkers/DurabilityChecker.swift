import Witan

/// Durability: across restarts, a correct machine never contradicts a signed statement, never votes
/// in a view that it left, includes all its locks in every view-change, and never deletes a state
/// that its journal needs.
///
/// It checks the messages that left the machine, and knows nothing of journals. The simulated
/// machine itself reports signatures that leave too early, and what a restart would lose.
public struct DurabilityChecker: Checker {
  private struct Position: Hashable {
    let kind: StatementKind
    let epoch: Epoch
    let view: View
    let sequence: SequenceNumber
  }

  /// The statements of one machine in all its lives.
  private struct Record {
    var said: [Position: Digest] = [:]
    var room = 1 << 10
    /// The latest view in which it voted or that it asked for, and its epoch.
    var epoch: Epoch = 0
    var view: View = 0
    var highest: SequenceNumber = 0
    /// The latest epoch that it entered, and its latest stable checkpoint.
    var entered: Epoch = 0
    var stable: SequenceNumber = 0
    var commits: [SignedStatement] = []
  }

  public var context: CheckerContext
  public private(set) var findings = Findings()
  private var records: [Record]
  private var memberships: [Epoch: Membership]
  private let reach: UInt64

  public init(_ context: CheckerContext) {
    self.context = context
    records = Array(repeating: Record(), count: context.names.count)
    memberships = [0: context.genesis.members]
    reach = 4 * context.genesis.parameters.window
  }

  public mutating func observe(_ observation: Observation) {
    guard context.isCorrect(observation.node) else { return }
    switch observation.event {
    case .sent(let message, _):
      guard let signed = message.signed else { return }
      guard signed.signer == context.names[observation.node] else {
        // New-views and view-changes may be forwarded.
        switch message {
        case .newView, .viewChange: return
        default: break
        }
        return findings.add(
          .contradiction, at: observation, detail: "it sends a statement signed by \(signed.signer)"
        )
      }
      switch message {
      case .prePrepare, .prepare, .commit, .checkpoint, .newView: record(signed, observation)
      case .viewChange(let viewChange):
        if record(signed, observation) { check(viewChange, observation) }
      default: break
      }
    case .report(.enteredEpoch(let epoch, let members)):
      memberships[epoch] = members
      records[observation.node].entered = epoch
    case .report(.transferEnded(let summary)):
      records[observation.node].stable = max(records[observation.node].stable, summary.sequence)
    case .report(.stable(let certificate)): records[observation.node].stable = certificate.sequence
    case .report(.votesAgain):
      let record = records[observation.node]
      guard record.entered <= record.epoch, record.stable < record.highest else { return }
      findings.add(
        .contradiction, at: observation, record.highest,
        detail: "it votes again after \(record.stable), where it may contradict its lost votes")
    // A damaged journal is a disk fault, which is allowed.
    case .unfit(.journalUnreadable):
      findings.add(
        .invariant, at: observation, detail: "it can't start: its own journal is unreadable")
    case .lapsed(let detail): findings.add(.contradiction, at: observation, detail: detail)
    default: break
    }
  }

  /// Remembers a statement; returns whether it is new.
  @discardableResult
  private mutating func record(_ signed: SignedStatement, _ observation: Observation) -> Bool {
    let (node, statement) = (observation.node, signed.statement)
    let isOnePerView = statement.kind == .viewChange || statement.kind == .newView
    let index = Position(
      kind: statement.kind, epoch: statement.epoch, view: statement.view,
      sequence: isOnePerView ? 0 : statement.sequence)
    let first = records[node].said.updateValue(statement.digest, forKey: index)
    if let first {
      if first != statement.digest {
        records[node].said[index] = first
        findings.add(
          .contradiction, at: observation, statement.sequence,
          detail:
            "\(statement.kind) for \(statement.digest.short) in view \(statement.view) of epoch \(statement.epoch), after one for \(first.short)"
        )
      }
      return false
    }
    checkView(of: statement, observation)
    if statement.kind == .commit { records[node].commits.append(signed) }
    if !isOnePerView { records[node].highest = max(records[node].highest, statement.sequence) }
    if records[node].said.count > records[node].room { forget(node) }
    return true
  }

  /// No new votes are allowed in a view that was left; repeated ones are.
  private mutating func checkView(of statement: Statement, _ observation: Observation) {
    let node = observation.node
    guard statement.kind != .checkpoint, statement.epoch >= records[node].epoch else { return }
    if statement.epoch > records[node].epoch {
      (records[node].epoch, records[node].view) = (statement.epoch, 0)
      records[node].commits.removeAll { $0.statement.epoch < statement.epoch }
    }
    if statement.view < records[node].view, statement.kind != .viewChange {
      findings.add(
        .contradiction, at: observation, statement.sequence,
        detail:
          "\(statement.kind) in view \(statement.view), after a statement in view \(records[node].view)"
      )
    }
    records[node].view = max(records[node].view, statement.view)
  }

  private mutating func check(_ viewChange: ViewChange, _ observation: Observation) {
    let statement = viewChange.statement
    guard let members = memberships[statement.epoch], members.seat(of: viewChange.signer) != nil,
      let verifier = verifier(for: statement.epoch)
    else { return }
    for commit in records[observation.node].commits
    where commit.statement.epoch == statement.epoch && commit.statement.view < statement.view {
      let proof = Evidence.omission(commit: commit, viewChange: viewChange)
      if (try? proof.verify(by: verifier)) != nil {
        return findings.add(
          .contradiction, at: observation, commit.statement.sequence,
          detail:
            "its view-change for view \(statement.view) omits the block that it committed to in view \(commit.statement.view)"
        )
      }
    }
  }

  /// The verifiers of later epochs, set by the oracle.
  var verifiers: [Epoch: Verifier] = [:]

  private func verifier(for epoch: Epoch) -> Verifier? {
    epoch == 0
      ? Verifier(genesis: context.genesis, scheme: context.scheme) : verifiers[epoch]
  }

  private mutating func forget(_ node: Int) {
    let (highest, reach) = (records[node].highest, reach)
    let epoch = records[node].epoch
    records[node].said = records[node].said.filter { position, _ in
      position.sequence == 0
        ? position.epoch >= epoch : highest.distance(after: position.sequence) < reach
    }
    records[node].commits.removeAll {
      highest.distance(after: $0.statement.sequence) >= reach
    }
    records[node].room = max(records[node].room, 2 * records[node].said.count)
  }
}
