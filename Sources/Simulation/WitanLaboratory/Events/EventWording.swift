import Witan
import WitanEvents
import WitanProgram
import WitanText

/// Events as text.
extension Event {
  package var parties: String {
    switch (actor == .noNode, subject == .noNode) {
    case (true, true): ""
    case (false, true): "\(actor)"
    case (true, false): "\(subject)"
    case (false, false): "\(actor) → \(subject)"
    }
  }

  /// The event's fields: `relayed by 3, 2 hops`.
  package func particulars(in study: any Study) -> String {
    if let content { return content.particulars }
    let layout = study.events[kind]
    var parts: [String] = []
    if let name = layout.value, !isAbsent(name) {
      parts.append(Self.words(name, value))
    }
    if let name = layout.detail {
      parts.append(study.meaning(of: self) ?? Self.words(name, UInt64(detail)))
    }
    if let name = layout.extra { parts.append(Self.words(name, extra)) }
    return parts.filter { !$0.isEmpty }.joined(separator: ", ")
  }

  /// Whether the value with this name says that no peer relayed a message, or that the message isn't
  /// about a block.
  private func isAbsent(_ name: String) -> Bool {
    name == "relayed_by" ? value == UInt64(NodeID.noNode.rawValue) : name == "digest" && value == 0
  }

  private static func words(_ name: String, _ number: UInt64) -> String {
    if name == "digest" || name == "root" {
      return "\(name) \(ShortDigest(rawValue: number).description.prefix(8))"
    }
    if name.hasSuffix("_us") {
      return "\(name.dropLast(3).replacing("_", with: " ")) \(Human.time(Micros(number)))"
    }
    let name = name.replacing("_", with: " ")
    return name == "hops" ? number.counted("hop") : "\(name) \(Human.count(number))"
  }

  package func style(in study: any Study) -> TextStyle? {
    switch kind {
    case .executed, .machineStarted, .machineResumed, .checkpointStable, .stateInstalled: .good
    case .machineDied, .machinePaused, .evidenceFound, .proposalRefused, .stateDiverged,
      .violationFound, .slashed:
      .bad
    case .messageLost, .messageRefused, .leaderSuspected, .faultPlanned: .doubtful
    case .viewEntered, .epochEntered, .simulationStart, .simulationEnd: .strong
    default: study.style(of: self)
    }
  }
}

extension ClusterEvent {
  /// The fields that a line doesn't show in its other columns: `prepare, view 0, digest 1f04c2a9`.
  fileprivate var particulars: String {
    if case .evidenceFound(let conviction, _) = self { return conviction.words }
    return fields.compactMap { field in
      switch (field.key, field.value) {
      case ("sequence", _), ("scenario", _), ("signer", _), ("receiver", _), ("client", _): nil
      case ("digest", .string(let digits)), ("root", .string(let digits)):
        digits.allSatisfy { $0 == "0" } ? nil : "\(field.key) \(digits.prefix(8))"
      case (_, .string(let text)): text.onOneLine
      case (let key, let value): "\(key) \(value.text)"
      }
    }.joined(separator: ", ")
  }
}
