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
      "signed two conflicting messages: \(first.statement.words(beside: second.statement)), "
        + "and \(second.statement.words(beside: first.statement))"
    case .omission(let commit, let viewChange):
      "committed to \(commit.statement.digest.short) at #\(commit.statement.sequence) in view "
        + "\(commit.statement.view), but left it out of its view-change for view \(viewChange.statement.view)"
    case .overstay(let vote, _, let state):
      "signed \(vote.statement.words()) after its membership had ended at #\(state.sequence)"
    }
  }
}

extension Statement {
  fileprivate func words(beside other: Statement? = nil) -> String {
    let name = digest.short(among: [other?.digest ?? digest])
    return switch kind {
    case .prePrepare, .prepare, .commit: "\(kind.name) \(name) at #\(sequence) in view \(view)"
    case .checkpoint: "checkpoint \(name) at #\(sequence)"
    default: "\(kind.name) \(name) for view \(view)"
    }
  }
}

extension ClusterEvent {
  /// The words that the timeline shows for the event, beside its kind and its numbers.
  var words: String {
    switch self {
    case .messageSent(let message, _), .messageReceived(let message, _),
      .messageLost(let message, _):
      message.kind?.name ?? "request"
    case .messageRefused(_, _, let reason): reason.words
    case .leaderSuspected(_, _, _, let text), .faultPlanned(_, _, _, let text): text.onOneLine
    case .evidenceFound(let conviction, _): conviction.words
    case .machineDied(let cause): cause.words
    case .askingEnded(let outcome, _): outcome.words
    case .misbehaved(let act): act.words
    case .requestSent(_, _, isUnawaited: true): "no client waits"
    default: ""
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
    if fault == .falseEndorsement { return "said that it had proved a false claim" }
    if fault == .overstay { return "voted\(location) after its membership had ended" }
    return fault == .omission
      ? "committed\(location), but left that out of its view-change"
      : "voted for an invalid block\(location)"
  }
}
