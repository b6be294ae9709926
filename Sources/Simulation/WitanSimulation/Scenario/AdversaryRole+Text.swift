import Witan
import WitanEvents
import WitanText

extension AdversaryRole: CustomStringConvertible {
  public var description: String {
    var parts = ["adversary \(tactic?.description ?? adversary) on \(machines)"]
    if corruptedAt > 0 { parts.append("corrupted at \(corruptedAt)") }
    if let phase = trigger.phase { parts.append("while \(phase.rawValue)") }
    if let views = trigger.views { parts.append("in view \(Self.text(views))") }
    if let sequences = trigger.sequences { parts.append("at sequence \(Self.text(sequences))") }
    if trigger.from > 0 { parts.append("from \(trigger.from)") }
    if let until = trigger.until { parts.append("until \(until)") }
    if trigger.chance < 1 { parts.append("with chance \(trigger.chance.shortDescription)") }
    if let victims {
      parts.append("towards \(victims)")
    } else if let target {
      parts.append("towards \(target.rawValue)")
    }
    if coalition > 0 { parts.append("in coalition \(coalition)") }
    return parts.joined(separator: " ")
  }

  private static func text(
    _ range: ClosedRange<some Comparable & CustomStringConvertible>
  ) -> String {
    range.lowerBound == range.upperBound
      ? "\(range.lowerBound)" : "\(range.lowerBound)-\(range.upperBound)"
  }

  /// The highest number that a scenario may give to a coalition of adversaries.
  static let coalitionLimit = 64

  /// Parses the words after `adversary`.
  init(_ words: inout Words, others: [Adversaries.Behaviour] = []) throws(WitanError) {
    let name = try words.value("an adversary's name") { (text) throws(WitanError) in
      let names = (Adversaries.all + others).map(\.name) + Tactic.verbs
      guard !names.contains(text) else { return text }
      let guess = Suggestion.remedy(for: text, among: names)
      throw WitanError("isn't an adversary", remedy: guess ?? "give \(names.listed(by: "or"))")
    }
    let custom = others.first { $0.name == name }
    let tactic = custom == nil ? try Tactic(verb: name, &words) : nil
    try words.expect("on")
    self.init(name, machines: try words.nodes())
    self.custom = custom
    self.tactic = tactic
    while !words.isAtEnd { try readCondition(&words) }
  }

  private mutating func readCondition(_ words: inout Words) throws(WitanError) {
    if words.take("in") {
      if words.take("coalition") {
        coalition = try words.value("a number", as: ValueKind<Int>.integer(0...Self.coalitionLimit))
        return
      }
      try words.expect("view")
      let range = try words.range("a view")
      trigger.views = View(range.lowerBound)...View(range.upperBound)
    } else if words.take("at") {
      try words.expect("sequence")
      let range = try words.range("a sequence")
      trigger.sequences = SequenceNumber(range.lowerBound)...SequenceNumber(range.upperBound)
    } else if adversary == Adversaries.twin, words.peek == "corrupted" {
      throw words.error("twins are faulty from the start", remedy: "choose another adversary")
    } else if words.take("corrupted") {
      try words.expect("at")
      corruptedAt = try words.value("a time", as: ValueKind.duration())
    } else if words.take("from") {
      trigger.from = try words.value("a time", as: ValueKind.duration())
    } else if words.take("until") {
      trigger.until = try words.value("a time", as: ValueKind.duration())
    } else if words.take("with") {
      try words.expect("chance")
      trigger.chance = try words.value("a probability", as: ValueKind.probability)
    } else if words.take("towards") {
      let isNamed = words.peek?.first?.isLetter ?? false
      target = isNamed ? try words.choice("a target") as Target : nil
      victims = isNamed ? nil : try words.nodes()
    } else if words.take("while") {
      trigger.phase = try words.choice("a phase") as Trigger.Phase
    } else {
      throw words.error(
        "\((words.peek ?? "").quoted) isn't a condition of an adversary",
        remedy:
          "give while, in view, at sequence, from, until, corrupted at, with chance, towards or in coalition"
      )
    }
  }
}

extension Words {
  fileprivate mutating func range(
    _ expected: String
  ) throws(WitanError) -> ClosedRange<UInt64> {
    try value(expected) { (text) throws(WitanError) in
      let ends = text.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
      let first = try UInt64(parsing: String(ends[0]), in: 0...UInt64.max)
      guard ends.count == 2 else { return first...first }
      let last = try UInt64(parsing: String(ends[1]), in: 0...UInt64.max)
      guard first <= last else {
        throw WitanError("is a reversed range", remedy: "give the lower number first, like 2-5")
      }
      return first...last
    }
  }
}
