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

extension ClusterEvent {
  /// The name of its code or flag.
  package var meaning: String? {
    switch self {
    case .messageSent(let message, _), .messageReceived(let message, _),
      .messageLost(let message, _):
      message.kind?.name ?? "request"
    case .messageRefused(_, _, let reason): reason.words
    case .leaderSuspected(_, _, let reason, _): reason.words
    case .machineDied(let cause): cause.words
    case .faultPlanned(let fault, _, _): fault.words
    case .readAsked(let read, _): read.words
    case .askingEnded(let outcome, _): outcome.words
    case .misbehaved(let act): act.words
    case .requestSent(_, _, let isUnawaited): isUnawaited ? "no client waits" : ""
    case .verdictGiven(_, _, _, let isRight): isRight ? "right" : "wrong"
    case .machinePresent(_, let isByzantine): isByzantine ? "Byzantine" : ""
    default: nil
    }
  }

  /// The part of an event that its numbers don't explain.
  var shortWords: String? {
    switch self {
    case .leaderSuspected(_, _, let reason, let measure): reason.words(measure: measure)
    case .faultProved(let conviction): conviction.words
    default: meaning
    }
  }
}

extension SuspicionReason {
  package func words(measure: UInt64) -> String {
    switch self {
    case .noProgress: "nothing was executed for \(Human.time(Micros(measure)))"
    case .refusedBlock: "its block was refused (code \(measure))"
    case .equivocated: "\(Suspicion.equivocated)"
    case .broke:
      "it broke the protocol: \(RefusalReason(rawValue: UInt8(clamping: measure))?.words ?? "?")"
    case .viewNeverOpened: "\(Suspicion.viewNeverOpened)"
    case .joined: "\(Suspicion.joined)"
    case .superseded: "\(Suspicion.superseded)"
    }
  }
}

extension Conviction {
  /// A description of the fault that follows the culprit's name.
  package var words: String {
    let location = "\(sequence.map { " at #\($0)" } ?? "") in view \(view)"
    if let kind = fault.conflict {
      return "signed two conflicting \(kind.name) messages\(location)"
    }
    if fault == .overstay { return "voted\(location) after its membership had ended" }
    return fault == .omission
      ? "committed\(location), but left that out of its view-change"
      : "voted for an invalid block\(location)"
  }
}
