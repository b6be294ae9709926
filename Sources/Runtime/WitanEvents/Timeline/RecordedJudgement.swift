import Witan

/// The checkers' verdict on a recorded run, with which each of its views opens.
package struct RecordedJudgement: EventView {
  package struct Finding {
    package let time: Micros
    package let node: NodeID
    package let block: SequenceNumber?
    package let guarantee: Guarantee
    package let text: String
  }

  /// An event with the text that follows it.
  private var entries: [(event: Event, text: [UInt8])] = []

  package static let sources: EventKinds = [
    .violationFound, .runJudged, .scenarioRun, .textPiece, .faultPlanned,
  ]
  /// Whether the next pieces belong to the last entry.
  private var isReading = false

  package init() {}

  package mutating func add(_ event: Event) {
    guard Self.sources.contains(event.kind), case .textPiece(let piece) = event.content else {
      isReading =
        Self.sources.contains(event.kind) && event.kind != .faultPlanned && entries.count < 2_000
      return isReading ? entries.append((event, [])) : ()
    }
    if isReading { entries[entries.count - 1].text += piece }
  }

  private func entries(of kind: EventKind) -> [(event: Event, text: String)] {
    entries.filter { $0.event.kind == kind }.map { ($0, String(decoding: $1, as: UTF8.self)) }
  }

  /// Those of safety come first.
  package var violations: [Finding] {
    entries(of: .violationFound).compactMap { event, text in
      guard case .violationFound(let block, let time, let guarantee) = event.content else {
        return nil
      }
      return Finding(time: time, node: event.actor, block: block, guarantee: guarantee, text: text)
    }
  }

  package var scenario: String? { entries(of: .scenarioRun).first?.text }

  /// False for a run that is unfinished, and for a node.
  package var isJudged: Bool { !entries(of: .runJudged).isEmpty }

  /// The first violation; nil if there is none.
  package var headline: String? {
    let exceedsFaultBound = entries(of: .scenarioRun).contains {
      $0.event.content == .scenarioRun(exceedsFaultBound: true)
    }
    return violations.first.map {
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
