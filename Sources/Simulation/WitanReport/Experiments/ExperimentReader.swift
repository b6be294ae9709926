import WitanDraw
import WitanEvents
import WitanText

extension Experiment {
  private static let mostRuns = 1_000_000

  /// Parses an experiment. `takesWhole` returns whether an option requires an integer.
  package init(
    _ file: JSON, defaultSubject: String, takesWhole: @escaping (String) -> Bool
  ) throws(WitanError) {
    let reader = ExperimentReader(file: file, takesWhole: takesWhole)
    try reader.checkKeys(
      file, at: [],
      among: [
        "title", "about", "subject", "fixed", "vary", "design", "points", "compare", "seeds",
        "seed", "figures", "slashing",
      ])
    title = try reader.text("title") ?? ""
    about = try reader.text("about") ?? ""
    subject = try reader.text("subject") ?? defaultSubject
    seeds = try reader.count("seeds", in: 1...1_000_000) ?? seeds
    seed = UInt64(try reader.count("seed", in: 0...Int.max) ?? 1)
    fixed = try reader.settings(file["fixed"] ?? .object([]), at: ["fixed"])
    try reader.readPoints(into: &self)
    if let arms = file["compare"] { self.arms = try reader.arms(arms) }
    figures = try reader.names("figures", like: "failedBlocks")
    slashing = try reader.names("slashing", like: "streak")
    let runs = Double(points.count) * Double(arms.count) * Double(seeds)
    guard runs <= Double(Self.mostRuns) else {
      throw WitanError(
        [], "asks for \(Human.count(Int(runs))) runs",
        remedy: "ask for \(Human.count(Self.mostRuns)) at most")
    }
  }
}

/// A parser that reports errors with their location.
private struct ExperimentReader {
  let file: JSON
  let takesWhole: (String) -> Bool

  // MARK: Values

  func checkKeys(
    _ object: JSON, at path: [String], among names: [String]
  ) throws(WitanError) {
    for member in try members(object, at: path) where !names.contains(member.key) {
      let guess = Suggestion.remedy(for: member.key, among: names)
      throw WitanError(
        path + [member.key], "isn't known",
        remedy: guess ?? "give \(names.joined(separator: ", "))")
    }
  }

  func members(_ json: JSON, at path: [String]) throws(WitanError) -> [JSON.Member] {
    guard case .object(let members) = json else {
      throw WitanError(
        path, "isn't an object", remedy: "give names with values: {\"name\": …}")
    }
    for (index, member) in members.enumerated()
    where members[..<index].contains(where: { $0.key == member.key }) {
      throw WitanError(
        path + [member.key], "is there twice", remedy: "leave one out")
    }
    return members
  }

  func text(_ key: String) throws(WitanError) -> String? {
    guard let value = file[key] else { return nil }
    guard let text = value.string else {
      throw WitanError([key], "isn't a text", remedy: "put it between quotation marks")
    }
    return text
  }

  func names(_ key: String, like example: String) throws(WitanError) -> [String] {
    guard let list = file[key] else { return [] }
    guard let names = list.array?.compactMap(\.string), names.count == list.array?.count else {
      throw WitanError([key], "isn't a list of names", remedy: "give [\"\(example)\"]")
    }
    return names
  }

  func count(_ key: String, in range: ClosedRange<Int>) throws(WitanError) -> Int? {
    try file[key].map { (value) throws(WitanError) in try count(value, at: [key], in: range) }
  }

  func count(
    _ value: JSON, at path: [String], in range: ClosedRange<Int>
  ) throws(WitanError) -> Int {
    guard let number = value.unsigned.flatMap(Int.init(exactly:)), range.contains(number) else {
      let remedy =
        range.upperBound == .max
        ? "give one from \(range.lowerBound) on"
        : "give one from \(range.lowerBound) to \(Human.count(range.upperBound))"
      throw WitanError(path, "isn't a whole number in its range", remedy: remedy)
    }
    return number
  }

  func choice<Choice: CaseIterable & RawRepresentable>(
    _ value: JSON?, at path: [String]
  ) throws(WitanError) -> Choice? where Choice.RawValue == String {
    guard let value else { return nil }
    let name = value.string ?? value.text
    if let choice = Choice(rawValue: name) { return choice }
    let names = Choice.allCases.map(\.rawValue).joined(separator: ", ")
    throw WitanError(
      path, "is \(name.quoted), and not one of \(names)", remedy: "give one of them")
  }

  // MARK: Settings

  func settings(_ json: JSON, at path: [String]) throws(WitanError) -> [Experiment.Setting] {
    try members(json, at: path).map { member throws(WitanError) in
      let index = path + [member.key]
      return .init(name: member.key, values: try values(member.value, at: index), path: index)
    }
  }

  /// The text of a value, or of each element of a list.
  private func values(_ json: JSON, at path: [String]) throws(WitanError) -> [String] {
    switch json {
    case .string(let text): return [text]
    case .bool(let flag): return [flag ? "on" : "off"]
    case .integer(let number): return ["\(number)"]
    case .unsigned(let number): return ["\(number)"]
    case .number(let number): return [number.shortDescription]
    case .array(let list):
      var texts: [String] = []
      for (index, element) in list.enumerated() {
        texts += try values(element, at: path + ["\(index)"])
      }
      return texts
    case .null, .object:
      throw WitanError(
        path, "isn't a value", remedy: "give a number, a text, or true or false")
    }
  }

  func arms(_ json: JSON) throws(WitanError) -> [Experiment.Arm] {
    var arms: [Experiment.Arm] = []
    for member in try members(json, at: ["compare"]) {
      arms.append(
        .init(name: member.key, settings: try settings(member.value, at: ["compare", member.key])))
    }
    guard (2...7).contains(arms.count) else {
      throw WitanError(
        ["compare"], "has \(arms.count) variant\(arms.count == 1 ? "" : "s")",
        remedy: "name two to seven, each with what it sets")
    }
    return arms
  }
}

// MARK: Points

extension ExperimentReader {
  private enum Design: String, CaseIterable { case grid, random }
  private enum Spacing: String, CaseIterable { case linear, logarithmic }

  /// The values of a dimension.
  fileprivate enum Span {
    case list([Experiment.Level])
    case range([(name: String, path: [String], values: Interpolation)], steps: Int)
  }

  func readPoints(into experiment: inout Experiment) throws(WitanError) {
    let design: Design? = try choice(file["design"], at: ["design"])
    var spans: [Span] = []
    for member in try members(file["vary"] ?? .object([]), at: ["vary"]) {
      let span = try span(member.value, of: member.key)
      spans.append(span)
      experiment.dimensions.append(span.dimension(member.key))
    }
    guard design == .random else {
      guard file["points"] == nil else {
        throw WitanError(
          ["points"], "has no effect on a grid",
          remedy: "give \"design\": \"random\", or leave it out")
      }
      experiment.points = try grid(spans)
      return
    }

    guard let count = try count("points", in: 1...1_000_000) else {
      throw WitanError(
        [], "lacks the number of points to draw", remedy: "give \"points\": 64")
    }
    guard !spans.isEmpty else {
      throw WitanError(["vary"], "is empty", remedy: "give {\"loss\": [0, 0.1]}")
    }
    var draw = Draw(seed: experiment.seed).split("experiment").split("random")
    experiment.isDrawn = true
    experiment.points = (0..<count).map { _ in
      .init(levels: spans.map { $0.level(at: draw.next()) })
    }
  }

  private func grid(_ spans: [Span]) throws(WitanError) -> [Experiment.Point] {
    let levels = spans.map(\.levels)
    let count = levels.reduce(1.0) { $0 * Double($1.count) }
    guard count <= 1_000_000 else {
      throw WitanError(
        ["vary"], "makes \(Human.count(Int(min(count, 1e18)))) points",
        remedy: "give fewer values, or \"design\": \"random\" with some \"points\"")
    }
    return levels.reduce([Experiment.Point(levels: [])]) { points, levels in
      points.flatMap { point in levels.map { .init(levels: point.levels + [$0]) } }
    }
  }

  private func span(_ json: JSON, of name: String) throws(WitanError) -> Span {
    let path = ["vary", name]
    if let list = json.array {
      guard !list.isEmpty else {
        throw WitanError(path, "has no values", remedy: "give some, like [0, 0.1]")
      }
      var choices: [[Experiment.Setting]] = []
      for (index, value) in list.enumerated() {
        choices.append(try change(value, of: name, at: path + ["\(index)"]))
      }
      return .list(Span.levels(of: choices))
    }
    guard case .object = json, let from = json["from"], let to = json["to"] else {
      throw WitanError(
        path, "is neither a list of values nor a range",
        remedy: "give [0, 0.1, 0.2] or {\"from\": 0, \"to\": 0.2}")
    }
    try checkKeys(json, at: path, among: ["from", "to", "steps", "scale"])
    let scale: Spacing? = try choice(json["scale"], at: path + ["scale"])
    let steps = try json["steps"].map { (value) throws(WitanError) in
      try count(value, at: path + ["steps"], in: 2...10_000)
    }
    let low = try change(from, of: name, at: path + ["from"])
    let high = try change(to, of: name, at: path + ["to"])
    guard low.map(\.name) == high.map(\.name) else {
      throw WitanError(
        path, "sets other things in the end than in the beginning", remedy: "set the same")
    }
    var parts: [(name: String, path: [String], values: Interpolation)] = []
    for (low, high) in zip(low, high) {
      let ends = (low.values.joined(separator: ","), high.values.joined(separator: ","))
      guard
        let values = Interpolation(
          from: ends.0, to: ends.1, isWhole: takesWhole(low.name),
          isLogarithmic: scale == .logarithmic)
      else {
        throw WitanError(
          path,
          "goes from \(ends.0.quoted) to \(ends.1.quoted), which differ in more than their numbers",
          remedy: "write both alike and in the same unit; a logarithmic scale has no zero")
      }
      parts.append((low.name, path, values))
    }
    return .range(parts, steps: steps ?? 5)
  }

  /// The settings for a value of a dimension: the option of the dimension's name, or an object of
  /// options.
  private func change(
    _ json: JSON, of name: String, at path: [String]
  ) throws(WitanError) -> [Experiment.Setting] {
    if case .object = json { return try settings(json, at: path) }
    return [.init(name: name, values: try values(json, at: path), path: path)]
  }
}

extension ExperimentReader.Span {
  fileprivate func dimension(_ name: String) -> Experiment.Dimension {
    switch self {
    case .range(let parts, _):
      let ends = [0, UInt64.max].compactMap { parts.first?.values.value(at: $0).text }
      return .init(name: name, isOrdered: true, unit: Interpolation.axis(of: ends)?.unit ?? "")
    case .list(let levels):
      let axis = Interpolation.axis(of: levels.map(\.name))
      return .init(name: name, isOrdered: axis != nil, unit: axis?.unit ?? "")
    }
  }

  /// Values with their names. Numbers keep their value as position, other values their order.
  fileprivate static func levels(of choices: [[Experiment.Setting]]) -> [Experiment.Level] {
    let names = choices.map { settings in
      settings.count == 1
        ? settings[0].values.joined(separator: ",")
        : settings.map { "\($0.name) \($0.values.joined(separator: ","))" }.joined(separator: ", ")
    }
    let numbers = Interpolation.axis(of: names)?.places
    return choices.indices.map { index in
      let position = numbers?[index] ?? Double(index)
      return .init(name: names[index], position: position, settings: choices[index])
    }
  }

  /// The values for a grid.
  fileprivate var levels: [Experiment.Level] {
    switch self {
    case .list(let levels): return levels
    case .range(_, let steps):
      let width = UInt64.max / UInt64(steps - 1)
      return (0..<steps).map { level(at: $0 == steps - 1 ? .max : width * UInt64($0)) }
    }
  }

  /// The value at `word` / 2⁶⁴ of the range.
  fileprivate func level(at word: UInt64) -> Experiment.Level {
    switch self {
    case .list(let levels):
      return levels[Int(UInt64(levels.count).multipliedFullWidth(by: word).high)]
    case .range(let parts, _):
      let values = parts.map { $0.values.value(at: word) }
      let settings = zip(parts, values).map {
        Experiment.Setting(name: $0.name, values: [$1.text], path: $0.path)
      }
      return .init(
        name: values.count == 1 ? values[0].text : values[0].number.shortDescription,
        position: values.first?.number ?? 0, settings: settings)
    }
  }
}
