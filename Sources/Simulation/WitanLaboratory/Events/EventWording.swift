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
    if case .faultProved(let conviction) = content { return conviction.words }
    let layout = study.events[kind]
    var parts: [String] = []
    if let name = layout.value, !isAbsent(name) {
      parts.append(Self.words(name, value))
    }
    if let name = layout.detail {
      let meaning = kind.isOfReplicas ? content?.meaning : study.meaning(of: self)
      parts.append(meaning ?? Self.words(name, UInt64(detail)))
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
    switch name {
    case "digest", "root": return "\(name) \(number.digits.prefix(8))"
    case "message": return StatementKind(rawValue: UInt8(clamping: number))?.name ?? "request"
    default: break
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
    case .machineDied, .machinePaused, .faultProved, .proposalRefused, .stateDiverged,
      .violationFound, .slashed:
      .bad
    case .messageLost, .messageRefused, .leaderSuspected, .faultPlanned: .doubtful
    case .viewEntered, .epochEntered, .simulationStart, .simulationEnd: .strong
    default: study.style(of: self)
    }
  }
}
