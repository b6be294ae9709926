import Witan
import WitanEvents
import WitanProgram

extension TraceEntry {
  /// The line for an event; nil if it isn't worth one. `rest` contains the later events of the same
  /// instant. `name` is used for marks, which show Byzantine nodes.
  init?(
    _ event: Event, _ name: (NodeID) -> String, _ remark: Trace.Remark?,
    after rest: ArraySlice<Event>
  ) {
    let entry =
      Self.ofMessage(event, name, remark?.detail) ?? Self.ofAgreement(event, before: rest)
      ?? Self.ofReplica(event, remark?.detail) ?? Self.ofClient(event, name, remark?.detail)
      ?? Self.ofMachine(event, remark)
    guard var entry else { return nil }
    if let whole = remark?.digest, entry.digest != nil { entry.digest = whole }
    self = entry
  }

  private init(
    _ event: Event, _ mark: String, _ title: String, _ detail: String = "",
    _ style: TextStyle? = nil
  ) {
    self.init(
      time: event.time, node: event.kind == .faultPlanned ? nil : event.actor, mark: mark,
      title: title, detail: detail, style: style)
  }

  // MARK: Messages

  private static func ofMessage(
    _ event: Event, _ name: (NodeID) -> String, _ remark: String?
  ) -> Self? {
    switch event.content {
    case .messageSent(let message, let receiver):
      return Self(event, message, mark: "→ \(receiver == .noNode ? "all" : name(receiver))", remark)
    case .messageReceived(let message, let signer):
      return Self(event, message, mark: "← \(name(signer))", remark, .faint)
    case .messageLost(let message, let signer):
      return Self(event, message, mark: "✗ \(name(signer))", "lost", .doubtful)
    case .messageRefused(_, let signer, .falseChunk):
      return Self(event, "!", "refuses", "a chunk of state from \(signer.replica)", .doubtful)
    // Correct replicas send the other refused messages too.
    case .messageRefused(let kind, let signer, let reason) where reason.isNotable:
      let message =
        (kind?.name ?? "a message") + (signer == .noNode ? "" : " from \(signer.replica)")
      return Self(event, "!", "refuses", "\(message): \(remark ?? reason.words)", .doubtful)
    default: return nil
    }
  }

  private init(
    _ event: Event, _ message: MessageSummary, mark: String, _ detail: String?,
    _ style: TextStyle? = nil
  ) {
    self.init(event, mark, message.kind?.name ?? "request", detail ?? "", style)
    switch message.kind {
    case .prePrepare, .prepare, .commit:
      view = message.view
      sequence = message.sequence
      digest = message.digest.description
    case .checkpoint, .block, .fetchBlock, .fetchRequests:
      sequence = message.sequence
      digest = message.digest.description
    case .decision, .fetchState, .chunk: sequence = message.sequence ?? 0
    case .viewChange, .newView, .fetchViewChanges: view = message.view
    case .status:
      view = message.view
      sequence = message.sequence ?? 0
    case .endorsement: digest = message.digest.description
    case .manifest, .evidence, .feed, .reply, .answer: break
    case nil:
      digest = message.digest.description
      self.detail = detail ?? "forwarded"
    }
  }

  // MARK: Replicas

  private static func ofAgreement(_ event: Event, before rest: ArraySlice<Event>) -> Self? {
    switch event.content {
    case .prepared(let sequence, let block, let view):
      return Self(event, "·", "prepared").about(sequence, block, in: view)
    case .decided(let sequence, let block, let view, _, _):
      // Most blocks are executed at once, which implies the decision.
      let isExecuted = rest.contains {
        $0.kind == .executed && $0.sequence == sequence && $0.actor == event.actor
      }
      return isExecuted ? nil : Self(event, "·", "decided").about(sequence, block, in: view)
    case .executed(let sequence, let block, _, let requests):
      return Self(event, "■", "executed", requests.counted("request"), .good).about(sequence, block)
    case .checkpointStable(let sequence, _):
      return Self(event, "■", "stable", "", .good).about(sequence)
    default: return nil
    }
  }

  private func about(
    _ sequence: SequenceNumber, _ block: ShortDigest? = nil, in view: View? = nil
  ) -> Self {
    var entry = self
    entry.sequence = sequence
    entry.digest = block?.description
    entry.view = view
    return entry
  }

  private static func ofReplica(_ event: Event, _ remark: String?) -> Self? {
    switch event.content {
    case .transferStarted(let sequence):
      return Self(event, "·", "fetches", "the state after #\(sequence)")
    case .stateInstalled(let sequence, _):
      return Self(event, "■", "installed", "the state after #\(sequence)", .good)
    case .stateDiverged(_, _, isDamaged: true):
      return Self(event, "✗", "damaged", "its stored state can't be read", .bad)
    case .stateDiverged(let sequence, _, _):
      return Self(event, "✗", "diverged", "from the state after #\(sequence)", .bad)
    case .leaderSuspected(let leader, let view, _, let text):
      let words = remark ?? text
      return Self(
        event, "!", "suspects", "\(leader) and asks for view \(view): \(words)", .doubtful)
    case .viewEntered(let view, let leader):
      return Self(event, "■", "enters view", "\(view), led by \(leader)", .strong)
    case .epochEntered(let epoch, let members) where event.actor != .noNode:
      return Self(event, "■", "enters epoch", "\(epoch) with \(members.counted("member"))", .strong)
    case .membersRefused:
      return Self(event, "!", "refuses", "new members\(remark.map { ": \($0)" } ?? "")", .doubtful)
    case .evidenceFound(let conviction, _):
      return Self(
        event, "!", "convicts", "\(conviction.culprit): \(remark ?? conviction.words)", .bad)
    case .proposalRefused(let sequence, _, let code):
      let reason = remark ?? "refused by the application (code \(code))"
      return Self(event, "!", "refuses", "the block at #\(sequence): \(reason)", .doubtful)
    default: return nil
    }
  }

  // MARK: Clients and machines

  private static func ofClient(
    _ event: Event, _ name: (NodeID) -> String, _ remark: String?
  ) -> Self? {
    switch event.content {
    case .requestSent(let number, let operations, _):
      Self(event, "→ all", "request", "number \(number), \(operations.counted("operation"))")
    case .readAsked(.fast, _): Self(event, "?", "reads", "executed state")
    case .readAsked(.certified, let since):
      Self(event, "?", "reads", "a certified state after #\(since)")
    case .replySent(let number, let client):
      Self(event, "→ \(name(client))", "reply", "to number \(number)")
    case .askingEnded(let outcome, let block):
      Self(event, "✓", "completed", remark ?? outcome.words(at: block), .good)
    default: nil
    }
  }

  private static func ofMachine(_ event: Event, _ remark: Trace.Remark?) -> Self? {
    switch event.content {
    case .machineStarted(let earlierStarts):
      return Self(event, "✓", "restarts", "start \(earlierStarts &+ 1)", .good)
    case .machinePaused: return Self(event, "✗", "pauses", "", .bad)
    case .machineResumed: return Self(event, "✓", "resumes", "", .good)
    case .machineDied(.refused):
      return Self(event, "✗", "stays down", "its program or disk doesn't fit", .bad)
    case .machineDied(.journalDamaged):
      return Self(event, "✗", "stays down", "its journal is damaged", .bad)
    case .machineDied(.killed): return Self(event, "✗", "crashes", "", .bad)
    case .faultPlanned(let fault, let machines, let begins, _):
      let numbers = machines.map { "\($0)" }
      let title = remark?.title ?? ([fault.words] + numbers).joined(separator: " ")
      return begins
        ? Self(event, "✗", title, remark?.detail ?? "", .bad)
        : Self(event, "✓", "end of \(title)", "", .good)
    default: return nil
    }
  }
}

extension AskingOutcome {
  fileprivate func words(at block: SequenceNumber?) -> String {
    let location = block.map { "#\($0)" } ?? "?"
    return switch self {
    case .executed: "executed at \(location)"
    case .declined: "declined by the application"
    case .superseded: "superseded by a later request"
    case .answered: "answered as of \(location)"
    case .unanswered: "no answer"
    case .notTaken: "refused by its own session"
    case .unknown: "unknown whether it was executed"
    }
  }
}
