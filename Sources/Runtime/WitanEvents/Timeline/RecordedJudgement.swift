import Witan

/// The checkers' verdict on a recorded run, with which each of its views opens.
package struct RecordedJudgement: EventView {
  package struct Finding {
    package let time: Micros
    package let node: NodeID
    package let block: SequenceNumber?
    package let guarantee: Guarantee
    package let text: String
    package let story: FailureStory?
  }

  package static let sources: EventKinds = [.violationFound, .runJudged, .scenarioRun]

  /// The verdict comes first.
  package private(set) var violations: [Finding] = []
  package private(set) var scenario: String?
  /// False for a run that is unfinished, and for a node.
  package private(set) var isJudged = false
  private var exceedsFaultBound = false

  package init() {}

  package mutating func add(_ event: Event) {
    switch event.content {
    case .violationFound(let block, let time, let guarantee, let text, let story)
    where violations.count < 2_000:
      violations.append(
        Finding(
          time: time, node: event.actor, block: block, guarantee: guarantee, text: text,
          story: story))
    case .runJudged: isJudged = true
    case .scenarioRun(let exceeds, let text):
      exceedsFaultBound = exceeds
      scenario = text
    default: break
    }
  }

  /// The first violation; nil if there is none.
  package var headline: String? {
    violations.first.map {
      Self.headline($0.text, guarantee: $0.guarantee, exceedsFaultBound: exceedsFaultBound)
    }
  }

  package static func headline(
    _ violation: String, guarantee: Guarantee, exceedsFaultBound: Bool
  ) -> String {
    let reason =
      exceedsFaultBound
      ? " beyond the fault bound (a third or more of the voting power is Byzantine)" : ""
    let name =
      switch guarantee {
      case .safety: "Safety"
      case .liveness: "Liveness"
      case .resources: "A limit on resources"
      }
    return "\(name) was violated\(reason): \(violation)"
  }
}
