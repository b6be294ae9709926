import Witan

/// Checks linearisability, as an application's callers see it: each call takes effect at one moment
/// between its beginning and its end.
///
/// ``StateChecker`` already compares each result with the block that the result names. So it is
/// enough to check here that each call takes effect after all calls that had ended when it began.
/// Reads with a Merkle proof are exempt, because they may return an older state.
package struct LinearisabilityChecker: Checker {
  package var context: CheckerContext
  package private(set) var findings = Findings()

  /// For each call in progress, the earliest block in which it may take effect.
  private var earliest: [CallName: SequenceNumber] = [:]
  private var latest: SequenceNumber = 0
  package private(set) var checked = 0

  package init(_ context: CheckerContext) { self.context = context }

  package mutating func observe(_ observation: Observation) {
    switch observation.event {
    case .called(let call, let tag) where call.certifiedAfter == nil && call != .governance:
      earliest[CallName(client: observation.node, tag: tag)] = call.isRead ? latest : latest.next
    case .finished(let finished):
      let name = CallName(client: observation.node, tag: finished.tag)
      guard let first = earliest.removeValue(forKey: name),
        case .success(let outcome) = finished.result
      else { return }
      checked += 1
      latest = max(latest, outcome.block)
      guard outcome.block < first else { return }
      findings.add(
        .linearisability, at: observation, outcome.block,
        detail: "the calls that had ended before it began allow only blocks from \(first) on")
    default: break
    }
  }
}
