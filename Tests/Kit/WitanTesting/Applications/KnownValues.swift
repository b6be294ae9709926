/// The values that belong together in one successful command: its sender and fields, its reply and its events.
struct Precedent: @unchecked Sendable {
  // Unchecked: they are parts of `Sendable` values.
  private typealias Part = (name: String?, value: Any, isResult: Bool)

  let kind: String
  private var parts: [ObjectIdentifier: [Part]] = [:]

  init<Command>(_ command: Command, by sender: PublicKey?, results: [Any] = []) {
    kind = Kinds<Command>().name(of: command)
    add(command, named: nil, isResult: false)
    if let sender { add(sender, named: "", isResult: false) }
    for result in results.prefix(4) { add(result, named: nil, isResult: true) }
  }

  private mutating func add(_ value: Any, named name: String?, isResult: Bool) {
    let type = type(of: value)
    parts[ObjectIdentifier(type), default: []].append((name, value, isResult))
    let isWhole =
      type == String.self || type == [UInt8].self || type == Timestamp.self || type == Duration.self
    guard !isWhole, !(type is any FixedBytes.Type) else { return }
    let mirror = Mirror(reflecting: value)
    // Their order is random.
    guard mirror.displayStyle != .set, mirror.displayStyle != .dictionary else { return }
    for child in mirror.children.prefix(16) {
      add(
        child.value, named: mirror.displayStyle == .optional ? name : child.label ?? name,
        isResult: isResult)
    }
  }

  func values<Value>(of type: Value.Type) -> [Value] { values { _ in true } }

  func values<Value>(of type: Value.Type, named name: String?) -> [Value] {
    values { $0.name == name }
  }

  func results<Value>(of type: Value.Type) -> [Value] { values(where: \.isResult) }

  private func values<Value>(where isWanted: (Part) -> Bool) -> [Value] {
    parts[ObjectIdentifier(Value.self)]?.compactMap { isWanted($0) ? $0.value as? Value : nil }
      ?? []
  }
}

/// What has occurred in a run, for the commands that follow.
struct KnownValues: Sendable {
  /// The test's examples, and then the latest commands.
  private(set) var all: [Precedent] = []
  private var examples = 0
  /// The latest numbers that were written to the tables.
  private(set) var numbers: [UInt64] = []
  /// The kinds of all commands that have succeeded.
  private(set) var kinds: Set<String> = []
  /// All strings that clients have chosen.
  private(set) var texts: Set<[UInt8]> = []

  mutating func add(example: Precedent) {
    all.insert(example, at: examples)
    examples += 1
  }

  mutating func add(_ precedent: Precedent) {
    if all.count == examples + 32 { all.remove(at: examples) }
    all.append(precedent)
    kinds.insert(precedent.kind)
    texts.formUnion(precedent.values(of: String.self).map(\.utf8Bytes))
  }

  mutating func add(numbersIn row: [UInt8]) {
    for item in CBORItem.all(in: row).prefix(64)
    where item.kind == .unsigned && !numbers.contains(item.argument) {
      numbers = numbers.suffix(15) + [item.argument]
    }
  }

  /// Mostly one of the latest, and sometimes none.
  func pick(_ draw: inout Draw) -> Precedent? {
    draw.pick(all.suffix(draw.pick([0, 1, 1, 1, 2, 2, 4, 4, 8, .max]) ?? 0))
  }
}
