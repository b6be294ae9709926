import Witan
import WitanText

extension Scenario: CustomStringConvertible {
  /// The maximum length of a scenario text.
  package static let textLimit = 1 << 20
  /// The maximum number of faults and adversaries.
  static let statementLimit = 10_000
  /// The maximum size of all lists of replicas together: a thousand replicas for each statement.
  static let listLimit = 1_000 * statementLimit

  /// The text: settings that differ from the defaults, then adversaries, then faults.
  public var description: String {
    var lines = story.map { $0.isEmpty ? "#" : "# \($0)" }
    let plain = Scenario()
    for setting in Self.plainSettings {
      if let value = setting.write(self), value != setting.write(plain) {
        lines.append("\(setting.name) \(value)")
      }
    }
    lines += adversaries.map(\.description)
    lines += faults.map(\.description)
    return lines.map { $0 + "\n" }.joined()
  }

  /// Parses a text. Throws if it is malformed or contradictory.
  public init(parsing text: String, in catalogue: Catalogue) throws(WitanError) {
    self.init()
    guard text.utf8.count <= Self.textLimit else {
      throw WitanError(
        "the text has more than \(Self.textLimit) bytes", remedy: "shorten it",
        at: .init(line: 1, column: 1))
    }
    let settings = Self.settings(in: catalogue)
    var locations = Locations()
    var isStory = true
    var sizeOfLists = 0
    // Accept all kinds of line ending, including CRLF.
    let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    for (index, line) in lines.enumerated() {
      if isStory, line.hasPrefix("#") {
        story.append(String(line.dropFirst(line.hasPrefix("# ") ? 2 : 1)))
        continue
      }
      isStory = false
      var words = Words(line, line: index + 1)
      if words.isAtEnd { continue }
      words.sizeOfLists = sizeOfLists
      try readStatement(&words, &locations, settings, catalogue)
      sizeOfLists = words.sizeOfLists
      guard words.isAtEnd else {
        throw words.error(
          "\((words.peek ?? "").quoted) is unexpected", remedy: "end the statement before it")
      }
    }
    // If the text names no application, and the catalogue lacks the default store, run the
    // catalogue's first application. Otherwise the store would run in place of the caller's own.
    if !catalogue.applications.contains(application) {
      application = catalogue.applications.first ?? application
    }
    try check(locations)
  }

  /// The locations of statements, for contradictions found at the end.
  private struct Locations {
    var settings: [String: Words] = [:]
    var faults: [Words] = []
    var adversaries: [Words] = []
  }

  private mutating func readStatement(
    _ words: inout Words, _ locations: inout Locations, _ settings: [Setting<Scenario>],
    _ catalogue: Catalogue
  ) throws(WitanError) {
    let start = words
    let first = try words.word("a statement")
    if let setting = settings.first(where: { $0.name == first }) {
      guard locations.settings.updateValue(start, forKey: first) == nil else {
        throw start.error("\(first) is given twice", remedy: "remove one of the two")
      }
      var copy = self
      try words.value("a value") { (text) throws(WitanError) in
        try setting.read(text, &copy)
      }
      self = copy
    } else if first == "adversary" {
      adversaries.append(try AdversaryRole(&words, others: catalogue.adversaries))
      locations.adversaries.append(start)
    } else if first.first?.isNumber == true {
      faults.append(try Self.readFault(start, &words))
      locations.faults.append(start)
    } else {
      let names = settings.map(\.name) + ["adversary"]
      let guess = Suggestion.remedy(for: first, among: names)
      throw start.error(
        "\(first.quoted) isn't a valid statement",
        remedy: guess ?? "begin with a setting, with 'adversary', or with a time like 1s..3s")
    }
    guard faults.count + adversaries.count <= Self.statementLimit else {
      throw start.error("there are too many statements", remedy: "split the scenario")
    }
  }

  private static func readFault(
    _ start: Words, _ words: inout Words
  ) throws(WitanError) -> Fault {
    words = start
    let span = try words.value("a time") { (text) throws(WitanError) in
      try TimeSpan(parsing: text)
    }
    let here = words
    let name = try words.word("a fault")
    guard let form = FaultForm.all.first(where: { $0.name == name }) else {
      let names = FaultForm.all.map(\.name)
      let guess = Suggestion.remedy(for: name, among: names)
      throw here.error(
        "\(name.quoted) isn't a fault",
        remedy: guess ?? "give \(names.listed(by: "or"))")
    }
    let effect = try form.read(&words)
    if !effect.mayLast, !span.isMoment {
      throw start.error(
        "\(name) has no duration", remedy: "give one time, like 3s")
    }
    if span.isMoment, !effect.isMomentary, name != "crash" {
      throw start.error(
        "\(name) needs a duration", remedy: "give a range like 1s..3s, or 1s.. without an end")
    }
    return Fault(effect, from: span.begins, until: span.ends)
  }

  /// Throws the first contradiction, with the location of a statement that it concerns.
  private func check(_ locations: Locations) throws(WitanError) {
    guard let flaw else { return }
    let location =
      switch flaw.part {
      case .adversary(let index): locations.adversaries[index]
      case .fault(let index): locations.faults[index]
      case nil: flaw.subject.lazy.compactMap { locations.settings[$0] }.first
      }
    // The default settings don't contradict each other, so a flaw concerns at least one statement
    // of the text.
    guard let location else { return }
    throw location.error(flaw.problem, remedy: flaw.remedy)
  }
}
