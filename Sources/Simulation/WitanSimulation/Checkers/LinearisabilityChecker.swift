import Witan

/// Linearisability, as an application's callers see it: each call takes effect at one moment
/// between its beginning and its end.
///
/// ``StateChecker`` compares each result with the block that it names. The agreed order is then a
/// linearisation if each call follows all that had ended when it began. Proved reads may be stale.
package struct LinearisabilityChecker: Checker {
  package var context: CheckerContext
  package private(set) var findings = Findings()

  /// The first block in which each open call may take effect.
  private var earliest: [CallName: SequenceNumber] = [:]
  private var latest: SequenceNumber = 0
  package private(set) var checked = 0

  package init(_ context: CheckerContext) { self.context = context }

  package mutating func observe(_ observation: Observation) {
    switch observation.event {
    case .called(let call, let tag) where call.provedAfter == nil && call != .governance:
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
