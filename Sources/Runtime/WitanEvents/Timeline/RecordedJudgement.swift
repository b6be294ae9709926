import Witan

/// The checkers' verdict on a recorded run, with which each of its views opens.
package struct RecordedJudgement: EventView {
  /// An event with the text that follows it.
  private var entries: [(event: Event, text: [UInt8])] = []

  package static let sources: EventKinds = [
    .violationFound, .runJudged, .scenarioRun, .textPiece, .faultPlanned,
  ]
  /// Whether the next pieces belong to the last entry.
  private var isReading = false

  package init() {}

  package mutating func add(_ event: Event) {
    guard event.kind == .textPiece else {
      isReading =
        Self.sources.contains(event.kind) && event.kind != .faultPlanned && entries.count < 2_000
      return isReading ? entries.append((event, [])) : ()
    }
    if isReading { entries[entries.count - 1].text += event.piece }
  }

  private func entries(of kind: EventKind) -> [(event: Event, text: String)] {
    entries.filter { $0.event.kind == kind }.map { ($0, String(decoding: $1, as: UTF8.self)) }
  }

  /// Those of safety come first.
  package var violations: [(event: Event, text: String)] { entries(of: .violationFound) }

  package var scenario: String? { entries(of: .scenarioRun).first?.text }

  /// False for a run that is unfinished, and for a node.
  package var isJudged: Bool { !entries(of: .runJudged).isEmpty }

  /// The first violation; nil if there is none.
  package var headline: String? {
    let exceedsFaultBound = entries(of: .scenarioRun).contains { $0.event.detail != 0 }
    return violations.first.map {
      Self.headline($1, isSafety: $0.detail != 0, exceedsFaultBound: exceedsFaultBound)
    }
  }

  package static func headline(_ violation: String, isSafety: Bool, exceedsFaultBound: Bool)
    -> String
  {
    let reason =
      exceedsFaultBound
      ? " beyond the fault bound (a third or more of the voting power is Byzantine)" : ""
    return "\(isSafety ? "Safety" : "Liveness") was violated\(reason): \(violation)"
  }
}
