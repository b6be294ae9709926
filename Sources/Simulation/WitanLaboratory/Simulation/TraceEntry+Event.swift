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
    switch event.kind {
    case .messageSent:
      let receiver = event.subject == .noNode ? "all" : name(event.subject)
      return Self(message: event, mark: "→ \(receiver)", remark)
    case .messageReceived:
      return Self(message: event, mark: "← \(name(event.subject))", remark, .faint)
    case .messageLost:
      return Self(message: event, mark: "✗ \(name(event.subject))", "lost", .doubtful)
    default: return nil
    }
  }

  private init(message event: Event, mark: String, _ detail: String?, _ style: TextStyle? = nil) {
    let kind = StatementKind(rawValue: event.detail)
    self.init(event, mark, kind?.name ?? "request", detail ?? "", style)
    let inView = View(UInt64(event.hops))
    switch kind {
    case .prePrepare, .prepare, .commit:
      view = inView
      sequence = event.sequence
      digest = event.value.digits
    case .checkpoint, .block, .fetchBlock:
      sequence = event.sequence
      digest = event.value.digits
    case .decision, .fetchState, .chunk: sequence = event.sequence ?? 0
    case .viewChange, .newView, .fetchViewChanges: view = inView
    case .status:
      view = inView
      sequence = event.sequence ?? 0
    case .proved: digest = event.value.digits
    case .manifest, .evidence, .reply, .answer: break
    case nil:
      digest = event.value.digits
      self.detail = detail ?? "forwarded"
    }
  }

  // MARK: Replicas

  private static func ofAgreement(_ event: Event, before rest: ArraySlice<Event>) -> Self? {
    var entry: Self
    switch event.kind {
    case .prepared: entry = Self(event, "·", "prepared")
    case .decided:
      // Most blocks are executed at once, which implies the decision.
      let isExecuted = rest.contains {
        $0.kind == .executed && $0.slot == event.slot && $0.actor == event.actor
      }
      guard !isExecuted else { return nil }
      entry = Self(event, "·", "decided")
    case .executed: entry = Self(event, "■", "executed", event.hops.counted("request"), .good)
    default: return nil
    }
    if event.kind != .executed { entry.view = View(UInt64(event.hops)) }
    entry.sequence = event.sequence
    entry.digest = event.value.digits
    return entry
  }

  private static func ofReplica(_ event: Event, _ remark: String?) -> Self? {
    let state = "the state after #\(event.slot)"
    switch event.kind {
    case .checkpointStable:
      var entry = Self(event, "■", "stable", "", .good)
      entry.sequence = event.sequence
      return entry
    case .transferStarted: return Self(event, "·", "fetches", state)
    case .stateInstalled: return Self(event, "■", "installed", state, .good)
    case .stateDiverged where event.detail == 1:
      return Self(event, "✗", "damaged", "its stored state can't be read", .bad)
    case .stateDiverged: return Self(event, "✗", "diverged", "from \(state)", .bad)
    case .leaderSuspected:
      let reason = remark ?? event.suspicion
      return Self(
        event, "!", "suspects",
        "\(event.subject.replica) and asks for view \(event.hops): \(reason)", .doubtful)
    case .viewEntered:
      return Self(
        event, "■", "enters view", "\(event.value), led by \(event.subject.replica)", .strong)
    case .epochEntered where event.actor != .noNode:
      let members = event.hops.counted("member")
      return Self(event, "■", "enters epoch", "\(event.value) with \(members)", .strong)
    case .membersRefused:
      let reason = remark.map { ": \($0)" } ?? ""
      return Self(event, "!", "refuses", "new members\(reason)", .doubtful)
    case .faultProved:
      let fault = remark ?? event.faultDescription
      return Self(event, "!", "convicts", "\(event.subject.replica): \(fault)", .bad)
    case .messageRefused, .proposalRefused:
      return event.refusal(remark).map { Self(event, "!", "refuses", $0, .doubtful) }
    default: return nil
    }
  }

  // MARK: Clients and machines

  private static func ofClient(
    _ event: Event, _ name: (NodeID) -> String, _ remark: String?
  ) -> Self? {
    switch event.kind {
    case .requestSent:
      let count = event.hops.counted("operation")
      return Self(event, "→ all", "request", "number \(event.value), \(count)")
    case .readAsked: return Self(event, "?", "reads", event.readWords)
    case .replySent:
      return Self(event, "→ \(name(event.subject))", "reply", "to number \(event.value)")
    case .askingEnded: return Self(event, "✓", "completed", remark ?? event.outcomeWords, .good)
    default: return nil
    }
  }

  private static func ofMachine(_ event: Event, _ remark: Trace.Remark?) -> Self? {
    switch event.kind {
    case .machineStarted:
      return Self(event, "✓", "restarts", "start \(event.value &+ 1)", .good)
    case .machineHalted: return Self(event, "✗", "pauses", "", .bad)
    case .machineResumed: return Self(event, "✓", "resumes", "", .good)
    case .machineDied:
      switch DownCause(rawValue: event.detail) {
      case .refused: return Self(event, "✗", "stays down", "its program or disk doesn't fit", .bad)
      case .journalDamaged: return Self(event, "✗", "stays down", "its journal is damaged", .bad)
      case .notStarted: return nil
      case .killed, nil: return Self(event, "✗", "crashes", "", .bad)
      }
    case .faultPlanned:
      let title = remark?.title ?? event.plannedWords
      guard event.hops != 0 else { return Self(event, "✓", "end of \(title)", "", .good) }
      return Self(event, "✗", title, remark?.detail ?? "", .bad)
    default: return nil
    }
  }
}

extension Event {

  /// The refused message with the reason; nil if correct replicas send such messages too.
  fileprivate func refusal(_ reason: String?) -> String? {
    if kind == .proposalRefused {
      return "the block at #\(slot): \(reason ?? "refused by the application (code \(hops))")"
    }
    guard let code = RefusalReason(rawValue: detail) else { return nil }
    if code == .falseChunk { return "a chunk of state from \(subject.replica)" }
    guard code.isNotable else { return nil }
    let message = StatementKind(rawValue: UInt8(clamping: hops))?.name ?? "a message"
    let sender = subject == .noNode ? "" : " from \(subject.replica)"
    return "\(message)\(sender): \(reason ?? code.words)"
  }

  fileprivate var readWords: String {
    switch ReadKind(rawValue: detail) {
    case .fast: "executed state"
    case .ordered: "as a request"
    case .certified, nil: "a certified state after #\(value)"
    }
  }

  fileprivate var outcomeWords: String {
    let location = sequence.map { "#\($0)" } ?? "?"
    return
      switch AskingOutcome(rawValue: detail)
    {
    case .executed: "executed at \(location)"
    case .declined: "declined by the application"
    case .superseded: "superseded by a later request"
    case .answered: "answered as of \(location)"
    case .unanswered: "no answer"
    case .notTaken: "refused by its own session"
    case .unknown, nil: "unknown whether it was executed"
    }
  }

  fileprivate var plannedWords: String {
    let kind = PlannedFaultKind(rawValue: detail)?.words ?? "fault"
    let machines = (0..<64).filter { value >> UInt64($0) & 1 == 1 }
    return ([kind] + machines.map { "\($0)" }).joined(separator: " ")
  }
}
