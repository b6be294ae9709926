import Witan
import WitanEvents
import WitanText

extension Tactic: CustomStringConvertible {
  /// The forms of all tactics with their meanings, for help pages.
  package static let forms: [(usage: String, help: String)] = [
    ("omit KINDS", "don't send messages of these kinds"),
    ("ignore KINDS", "ignore incoming messages of these kinds"),
    ("delay KINDS by 75%", "send these messages late, by this share of the view timeout"),
    ("alter KINDS to CHANGE", Alteration.allCases.map(\.rawValue).listed(by: "or")),
    ("equivocate KINDS", "send conflicting messages to half of the correct replicas"),
    ("forge KINDS", "change random fields of these messages, and sign them again"),
    (
      "present oldest|latest",
      "put the coalition's oldest or latest prepared certificates into view-changes"
    ),
    (
      "replay oldest|latest KINDS every 5ms",
      "resend each other member's oldest or latest message of these kinds"
    ),
    (
      "invent KINDS every 50ms",
      "make up these messages, with certificates that the coalition signs"
    ),
    ("submit every 50ms", "send random requests as a client"),
    ("censor", "as leader, leave out the requests of every second client"),
  ]

  /// The first words of all tactics.
  package static let verbs = forms.map { String($0.usage.prefix { $0 != " " }) }

  /// The allowed intervals for tactics that repeat. Shorter ones would take hours to simulate.
  private static let periods = Micros.milliseconds(1)...Micros.seconds(3_600)

  /// The first word of the tactic in a scenario's text, such as `omit`.
  package var verb: String { String(description.prefix { $0 != " " }) }

  package var description: String {
    switch self {
    case .omit(let kinds): "omit \(kinds)"
    case .ignore(let kinds): "ignore \(kinds)"
    case .delay(let kinds, let percent): "delay \(kinds) by \(percent)%"
    case .alter(let kinds, let alteration): "alter \(kinds) to \(alteration.rawValue)"
    case .equivocate(let kinds): "equivocate \(kinds)"
    case .forge(let kinds): "forge \(kinds)"
    case .present(let age): "present \(age.rawValue)"
    case .replay(let age, let kinds, let period): "replay \(age.rawValue) \(kinds) every \(period)"
    case .invent(let kinds, let period): "invent \(kinds) every \(period)"
    case .submit(let period): "submit every \(period)"
    case .censor: "censor"
    }
  }

  /// Parses a tactic from its first word, `verb`, and the words that follow. Returns nil if no
  /// tactic begins with that verb.
  init?(verb: String, _ words: inout Words) throws(WitanError) {
    switch verb {
    case "omit": self = .omit(try Self.kinds(&words))
    case "ignore": self = .ignore(try Self.kinds(&words))
    case "delay": self = .delay(try Self.kinds(&words), percent: try Self.percent(&words))
    case "alter":
      let kinds = try Self.kinds(&words)
      try words.expect("to")
      self = .alter(kinds, try words.choice("a change"))
    case "equivocate": self = .equivocate(try Self.kinds(&words))
    case "forge": self = .forge(try Self.kinds(&words))
    case "present": self = .present(try words.choice("oldest or latest"))
    case "replay":
      let age: Age = try words.choice("oldest or latest")
      self = .replay(age, try Self.kinds(&words), every: try Self.period(&words))
    case "invent": self = .invent(try Self.kinds(&words), every: try Self.period(&words))
    case "submit": self = .submit(every: try Self.period(&words))
    case "censor": self = .censor
    default: return nil
    }
  }

  static func kinds(_ words: inout Words) throws(WitanError) -> MessageKinds {
    try words.value("a kind of message") { (text) throws(WitanError) in
      try MessageKinds(parsing: text)
    }
  }

  private static func percent(_ words: inout Words) throws(WitanError) -> UInt64 {
    try words.expect("by")
    return try words.value("a percentage") { (text) throws(WitanError) in
      guard text.hasSuffix("%") else {
        throw WitanError(
          "isn't a percentage", remedy: "give a share of the view timeout, like 75%")
      }
      return try UInt64(parsing: String(text.dropLast()), in: 1...1_000)
    }
  }

  private static func period(_ words: inout Words) throws(WitanError) -> Micros {
    try words.expect("every")
    return try words.value("a time", as: ValueKind.duration(periods))
  }
}

extension MessageKinds: CustomStringConvertible {
  /// The names of all kinds.
  package static let names = each.map(name)

  private static func name(_ kind: StatementKind?) -> String { kind?.name ?? "request" }

  /// For example `prepare,commit`, `all`, or `all-but-prepare`.
  public var description: String {
    let others = Self.each.filter { !contains($0) }
    guard others.count > 3 else {
      return others.isEmpty ? "all" : Self.allBut + others.map(Self.name).joined(separator: ",")
    }
    return members.map(Self.name).joined(separator: ",")
  }

  private static let allBut = "all-but-"

  fileprivate init(parsing text: String) throws(WitanError) {
    guard !text.hasPrefix(Self.allBut) else {
      let others = try MessageKinds(list: String(text.dropFirst(Self.allBut.count)))
      guard others != .all else { throw WitanError("is empty", remedy: "give some kinds") }
      self.init(Self.each.filter { !others.contains($0) })
      return
    }
    try self.init(list: text)
  }

  private init(list text: String) throws(WitanError) {
    var kinds: [StatementKind?] = []
    for word in text.split(separator: ",", omittingEmptySubsequences: false).map(String.init) {
      if word == "all" {
        kinds += Self.each
      } else if let index = Self.names.firstIndex(of: word) {
        kinds.append(Self.each[index])
      } else {
        let guess = Suggestion.remedy(for: word, among: Self.names)
        throw WitanError(
          "isn't a list of kinds of message",
          remedy: guess ?? "give all, or some of \(Self.names.joined(separator: ","))")
      }
    }
    self.init(kinds)
  }
}

extension Words {
  /// Reads the name of one of the cases of an enumeration.
  mutating func choice<Value: CaseIterable & RawRepresentable<String> & Sendable>(
    _ expected: String
  ) throws(WitanError) -> Value {
    try value(expected, as: ValueKind<Value>.oneOf())
  }
}
