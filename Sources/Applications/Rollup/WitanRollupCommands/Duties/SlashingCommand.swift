import Witan
import WitanEvents
import WitanProgram
import WitanRollupEvents
import WitanText

/// `witan events slashing`: a comparison of slashing models on a recorded run.
package struct SlashingCommand: Sendable {
  enum Choice: Hashable, Sendable {
    /// Print all models instead of applying any.
    case list
    /// Names with optional numbers.
    case models([String])
  }

  var file: String?
  var models = Choice.models(["streak", "rate", "payload-largest", "equivocation"])
  /// The trusted node; by default the one that received most blocks.
  var node: Int?
  /// The number of other nodes whose views are compared.
  var others = 15

  package static let command: Command = Command(
    "slashing", .rollUp, "compare slashing models on a recorded run",
    discussion: [
      "Models see events in order and know only what nodes knew at the time. The simulation knows which "
        + "validators are really at fault, so the output counts correct, wrong and missed penalties.",
      "Some models take a number: streak:12 slashes after twelve misses in a row. A validator is disputed "
        + "if the verdict depends on the trusted node.",
    ],
    options: Self(),
    parameters: [
      .operand(\.file, .file, isRequired: false, "events recorded by witan rollup --events"),
      .option(
        "model", \.models, .models, "slashing models to compare; \"list\" describes all models"),
      .option(
        "node", \.node, .integer(0...100_000),
        "node whose observations are trusted (default: the one that received most blocks)"),
      .option(
        "others", \.others, .integer(0...1_000),
        "number of other nodes whose verdicts are compared with the trusted node's"),
    ],
    examples: [
      Example("witan events slashing --model list", "describe all models"),
      Example("witan events run.sqlite slashing", "compare four models"),
      Example(
        "witan events run.sqlite slashing --model streak:4,payload-largest:40",
        "compares slashing after 4 misses with voting in rounds of 40 slots"),
    ]
  ) { options, output in
    guard case .models(let names) = options.models else {
      output.show(NamedModel.all.map { facts(of: $0) })
      return .success
    }
    guard let file = options.file else {
      throw WitanError("FILE is missing", remedy: "give the events of a run, or --model list")
    }
    let log = try EventLog(of: file, output)
    let listeners = log.listeners
    let node = try InactivityCommand.trustedNode(options.node, among: listeners, of: file)
    var trial = SlashingTrial(
      names.compactMap { name in NamedModel.model(called: name).map { (name, $0) } },
      trusting: node,
      comparedWith: Array(listeners.filter { $0 != node }.prefix(options.others)))
    trial.add(contentsOf: log)
    SlashingReport(outcomes: trial.outcomes, node: node, slots: trial.slots).show(output)
    if let caveat = trial.caveat { output.note(caveat) }
    return .success
  }

  static func facts(of model: NamedModel) -> [Fact] {
    let number: JSON = .optional(model.number) {
      [
        "unit": .string($0.unit), "usual": .count($0.usual),
        "least": .count($0.range.lowerBound), "most": .count($0.range.upperBound),
      ]
    }
    return [
      Fact("name", .string(model.name), "model", nil, .strong),
      Fact("summary", .string(model.summary), "slashes"),
      Fact("number", number, "number", model.number.map { "\($0.unit) (\($0.usual))" }),
    ]
  }

  /// Throws unless the text names a model, with a valid number if it has one.
  static func check(_ text: String) throws(WitanError) {
    let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    let name = String(parts.first ?? "")
    guard let item = NamedModel.all.first(where: { $0.name == name }) else {
      let guess = Suggestion.remedy(for: name, among: NamedModel.all.map(\.name))
      throw WitanError(
        "has \(name.quoted), which isn't a model",
        remedy: guess ?? "see witan events slashing --model list")
    }
    guard parts.count == 2 else { return }
    guard let number = item.number else {
      throw WitanError("gives \(name) a number, but it takes none", remedy: "give \(name) alone")
    }
    guard let value = Int(parts[1]), number.range.contains(value) else {
      let (least, most) = (number.range.lowerBound, number.range.upperBound)
      throw WitanError(
        "has \(text.quoted), and \(name) takes a number of \(number.unit)",
        remedy: "give one from \(least) to \(most), like \(name):\(number.usual)")
    }
  }
}

extension ValueKind where Value == SlashingCommand.Choice {
  /// Names of slashing models separated by commas, or `list`.
  fileprivate static var models: ValueKind {
    let words = NamedModel.all.map { Candidate($0.name, meaning: $0.summary) }
    return ValueKind(
      placeholder: "NAME,…",
      candidates: .words(words + [Candidate("list", meaning: "describe all models")]),
      parse: { (text) throws(WitanError) in
        if text == "list" { return .list }
        let names = text.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        for name in names { try SlashingCommand.check(name) }
        return .models(names)
      },
      format: { if case .models(let names) = $0 { names.joined(separator: ",") } else { "list" } })
  }
}
