import Witan
import WitanSimulation
import WitanText

extension ValueKind where Value == SimulateOptions.PlannedFault {
  /// `1s..3s:0,1|2,3`, or for one direction `1s..3s:0,1->2,3`.
  static var partition: ValueKind {
    planned("SPAN:GROUPS") { (text) throws(WitanError) in
      guard let colon = text.firstIndex(of: ":") else {
        throw WitanError("has no ':' after its time", remedy: "give it like 1s..3s:0,1|2,3")
      }
      let span = try TimeSpan(lasting: String(text[..<colon]))
      let groups = String(text[text.index(after: colon)...])
      if let arrow = groups.firstRange(of: "->") {
        let from = try NodeSet(parsing: String(groups[..<arrow.lowerBound]))
        let to = try NodeSet(parsing: String(groups[arrow.upperBound...]))
        return Fault(.cut(from: from, to: to), from: span.begins, until: span.ends)
      }
      var sets: [NodeSet] = []
      for group in groups.split(separator: "|", omittingEmptySubsequences: false) {
        sets.append(try NodeSet(parsing: String(group)))
      }
      return Fault(.partition(sets), from: span.begins, until: span.ends)
    }
  }

  /// `2@1s..4s`
  static var crash: ValueKind {
    planned("REPLICAS@SPAN") { (text) throws(WitanError) in
      guard let sign = text.firstIndex(of: "@") else {
        throw WitanError("has no time", remedy: "give it like 2@1s..4s")
      }
      let nodes = try NodeSet(parsing: String(text[..<sign]))
      let span = try TimeSpan(parsing: String(text[text.index(after: sign)...]))
      return Fault(.crash(nodes), from: span.begins, until: span.ends)
    }
  }

  private static func planned(
    _ placeholder: String, _ read: @escaping @Sendable (String) throws(WitanError) -> Fault
  ) -> ValueKind {
    ValueKind(
      placeholder: placeholder,
      parse: { (text) throws(WitanError) in Value(text: text, fault: try read(text)) },
      format: { $0.text })
  }
}

extension ValueKind where Value == SimulateOptions.AdversaryChoice {
  /// Names separated by commas, or `list`.
  static var adversaries: ValueKind {
    let names = Adversaries.all.map(\.name)
    return ValueKind(
      placeholder: "NAME,…",
      candidates: .words(
        Adversaries.all.map { Candidate($0.name, meaning: $0.sentence) }
          + [Candidate("list", meaning: "explain all")]),
      parse: { (text) throws(WitanError) in
        if text == "list" { return .list }
        let given = text.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        for name in given where !names.contains(name) {
          let guess = Suggestion.remedy(for: name, among: names)
          throw WitanError(
            given.count == 1
              ? "is not an adversary" : "has \(name.quoted), which is not an adversary",
            remedy: guess ?? "see --adversary list")
        }
        return .names(given)
      },
      format: { choice in
        if case .names(let names) = choice { names.joined(separator: ",") } else { "list" }
      })
  }
}
