import Witan
import WitanText

extension StatementKind {
  /// The name in traces and reports: `pre-prepare`.
  package var name: String { self == .fetchViewChanges ? "fetch-views" : Self.names[self] ?? "" }

  private static let names: [StatementKind: String] = Dictionary(
    uniqueKeysWithValues: allCases.map { ($0, $0.words.replacing(" ", with: "-")) })
}

extension Evidence {
  /// A description of the fault that follows the culprit's name.
  package var words: String {
    switch self {
    case .conflict(let first, let second):
      "signed two conflicting messages: \(first.statement.words), and \(second.statement.words)"
    case .omission(let commit, let viewChange):
      "committed to \(commit.statement.digest.short) at #\(commit.statement.sequence) in view "
        + "\(commit.statement.view), but left it out of its view-change for view \(viewChange.statement.view)"
    case .overstay(let vote, _, let state):
      "signed \(vote.statement.words) after its membership had ended at #\(state.sequence)"
    }
  }
}

extension Statement {
  fileprivate var words: String {
    switch kind {
    case .prePrepare, .prepare, .commit:
      "\(kind.name) \(digest.short) at #\(sequence) in view \(view)"
    case .checkpoint: "checkpoint \(digest.short) at #\(sequence)"
    default: "\(kind.name) \(digest.short) for view \(view)"
    }
  }
}

extension Event {
  /// The name of the value in `detail`, for an event of a replica.
  package var meaningAmongReplicas: String? {
    switch kind {
    case .messageSent, .messageReceived, .messageLost:
      StatementKind(rawValue: detail)?.name ?? "request"
    case .messageRefused: RefusalReason(rawValue: detail)?.words
    case .leaderSuspected: SuspicionReason(rawValue: detail)?.words
    case .machineDied: DownCause(rawValue: detail)?.words
    case .faultPlanned: PlannedFaultKind(rawValue: detail)?.words
    case .readAsked: ReadKind(rawValue: detail)?.words
    case .askingEnded: AskingOutcome(rawValue: detail)?.words
    case .misbehaved: ByzantineAct(rawValue: detail)?.words
    case .requestSent: detail == 0 ? "" : "no client waits"
    case .verdictGiven: detail == 0 ? "wrong" : "right"
    case .machinePresent: detail == 0 ? "" : "Byzantine"
    default: nil
    }
  }

  /// The part of an event that its numbers don't explain.
  var shortWords: String {
    if kind == .leaderSuspected { return suspicion }
    return kind == .faultProved ? faultDescription : meaningAmongReplicas ?? ""
  }

  /// The reason for which a leader is suspected.
  package var suspicion: String {
    switch SuspicionReason(rawValue: detail) {
    case .noProgress: "nothing was executed for \(Human.time(Micros(value)))"
    case .refusedBlock: "its block was refused (code \(value))"
    case .equivocated: "\(Suspicion.equivocated)"
    case .broke:
      "it broke the protocol: \(RefusalReason(rawValue: UInt8(clamping: value))?.words ?? "?")"
    case .viewNeverOpened: "\(Suspicion.viewNeverOpened)"
    case .joined: "\(Suspicion.joined)"
    case .superseded: "\(Suspicion.superseded)"
    case nil: "?"
    }
  }

  /// A description of a proved fault that follows the culprit's name.
  package var faultDescription: String {
    let location = "\(sequence.map { " at #\($0)" } ?? "") in view \(hops)"
    let fault = ProvedFault(rawValue: detail)
    if let kind = fault.conflict {
      return "signed two conflicting \(kind.name) messages\(location)"
    }
    if fault == .overstay { return "voted\(location) after its membership had ended" }
    return fault == .omission
      ? "committed\(location), but left that out of its view-change"
      : "voted for an invalid block\(location)"
  }
}
