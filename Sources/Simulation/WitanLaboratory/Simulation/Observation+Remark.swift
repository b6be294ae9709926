import Witan
import WitanSimulation

extension Observation {
  /// The details that the event's record doesn't contain.
  func remark(in scenario: Scenario) -> Trace.Remark? {
    switch event {
    case .sent(let message, _), .delivered(let message, _), .lost(let message, _):
      return message.remark
    case .executed(let execution): return .init(digest: execution.header.digest.hex)
    case .report(let report): return report.remark
    case .denounced(let evidence): return .init(detail: evidence.words)
    case .finished(let finished): return finished.result.words.map { .init(detail: $0) }
    case .planned(let index, _):
      guard scenario.faults.indices.contains(index) else { return nil }
      let fault = scenario.faults[index]
      let until = fault.ends.map { "until \($0)" } ?? (fault.effect.isMomentary ? "" : "permanent")
      return .init(title: "\(fault.effect)", detail: until)
    default: return nil
    }
  }
}

extension Report {
  fileprivate var remark: Trace.Remark? {
    switch self {
    case .prepared(_, let digest, _): .init(digest: digest.hex)
    case .decided(let certificate, _): .init(digest: certificate.digest.hex)
    case .suspected(_, _, let reason): .init(detail: "\(reason)")
    case .brokenInvariant(let invariant): .init(detail: invariant)
    case .split(let split): .init(detail: "\(split)")
    case .outdated(let lack): .init(detail: "\(lack)")
    case .failedMigration(let reason), .failedAlarm(let reason): .init(detail: reason)
    case .impossibleMembers(_, let reason): .init(detail: "\(reason)")
    case .evidence(let evidence): .init(detail: evidence.words)
    case .falseEndorsement(let evidence): .init(detail: evidence.words)
    case .rejected(let rejection, _, _): .init(detail: "\(rejection)")
    case .refusedBlock(_, _, let reason): .init(detail: "\(reason)")
    default: nil
    }
  }
}

extension Message {
  fileprivate var remark: Trace.Remark {
    let detail: String =
      switch self {
      case .prePrepare(let sealed), .block(let sealed):
        sealed.body.requests.count.counted("request")
      case .compactPrePrepare(let sealed):
        "\(sealed.body.digests.count.counted("request")), \(sealed.body.included.count) included"
      case .fetchRequests(let sealed): sealed.body.indices.count.counted("request")
      case .viewChange(let sealed):
        "stable #\(sealed.body.stable?.sequence ?? 0), \(sealed.body.locks.count.counted("lock"))"
      case .newView(let sealed):
        "from \(sealed.body.viewChanges.count) view changes, with "
          + sealed.body.proposals.count.counted("block")
      case .status(let sealed):
        "stable #\(sealed.body.stable)\(sealed.body.isChangingView ? ", changing view" : "")"
      case .decision(let sealed): sealed.body.block.requests.count.counted("request")
      case .fetchState(let sealed):
        sealed.body.pages.isEmpty ? "a checkpoint" : "\(sealed.body.pages.count) pages of the state"
      case .manifest(let sealed):
        sealed.body.certificate.map { "checkpoint #\($0.sequence)" } ?? "epoch changes"
      case .chunk(let sealed): "\(sealed.body.pages.count) pages of the state"
      case .evidence(let sealed): "against \(sealed.body.culprit)"
      case .feed(let sealed):
        switch sealed.body.content {
        case .subscribe(let subscription): "asks for the blocks after #\(subscription.received)"
        case .fetch(let query): "asks for \(query.pages.count) pages of the state"
        case .decision(let decision): "block #\(decision.sequence)"
        case .progress: "the source's progress"
        case .offer: "offers a state"
        case .chunk(let chunk): "\(chunk.pages.count) pages of the state"
        }
      case .request(let request):
        "serial \(request.serial) in session \(request.session), forwarded"
      case .prepare, .commit, .checkpoint, .fetchBlock, .endorsement, .fetchViewChanges: ""
      }
    var digest = signed?.statement.digest.hex
    if case .request(let request) = self { digest = request.digest.hex }
    return .init(detail: detail, digest: digest)
  }
}

extension Result<CallOutcome, ClientError> {
  fileprivate var words: String? {
    switch self {
    case .failure(.unanswered(let refusal?)): "no answer: \(refusal)"
    case .failure(.notSent(let objection)): "refused by its own session: \(objection)"
    default: nil
    }
  }
}
