import Witan

/// Models how commands run, and what each access to the state costs.
extension StoreModel {
  static let unitBytes = 1_024
  /// Storage counts against the quota in multiples of this many bytes. An alarm, an index, and each
  /// entry of an index take one such step.
  static let spaceStep = 256

  mutating func run(_ command: KeyValueStore.Command) throws -> [UInt8]? {
    if let script = Script(command) { return try run(script) }
    if command == .alarm { try setAlarm(Script(steps: []), after: StorePolicies.alarmDelay) }
    let key = KeyValueStore.values[command.entry.key].key
    var previous: [UInt8]?
    if case .swap = command { previous = try read(key).map { try CBOR.decode(from: $0) } }
    try write(key, command.entry.value.map { try CBOR.encode($0) })
    try emit(command.entry.key)
    return previous
  }

  mutating func run(_ script: Script) throws -> [UInt8] {
    var reply: [UInt8] = []
    for (index, step) in script.steps.enumerated() {
      switch step.kind {
      case .read:
        _ = try read(Mixed.items[step.key].key)
        reply += data.items[step.key] ?? []
      case .scan, .scanBack, .findFirst, .findLast:
        for key in try scan(step) { reply += [key] + data.items[key, default: []].prefix(2) }
      case .waste: for _ in 0..<4 * Int(step.number) { _ = try read(Mixed.items[step.key].key) }
      case .fail: throw Mixed.CommandError()
      case .write: try write(item: step.key, step.value)
      case .delete: try write(item: step.key, nil)
      case .clear:
        for key in try scan(Script.Step(kind: .scan, key: step.key, number: 1)) {
          try write(item: key, nil)
        }
      case .note: try write(Mixed.notes[Pair(sender, step.key % 2)].key, CBOR.encode(step.value))
      case .emit: try emit(sender.bytes)
      case .later:
        try setAlarm(Script(steps: Array(script.steps[(index + 1)...])), after: step.delay)
        return reply
      }
    }
    return reply
  }

  // MARK: Prices

  mutating func pay(_ price: Int, bytes: Int = 0) throws {
    cost += price + bytes / Self.unitBytes
    if cost > parameters.requestBudget { throw AbortError.overBudget }
  }

  mutating func occupy(_ change: Int) throws {
    data.space += change
    let quota = parameters.storageQuota
    if isCommand, change > 0, quota > 0, data.space > quota { throw AbortError.overQuota }
  }

  // MARK: Accesses

  mutating func read(_ key: [UInt8], price: Int = 1) throws -> [UInt8]? {
    try pay(price)
    try pay(0, bytes: key.count + (data.rows[key]?.count ?? 0))
    return data.rows[key]
  }

  mutating func write(_ key: [UInt8], _ value: [UInt8]?) throws {
    func space(_ value: [UInt8]?) -> Int {
      value.map { ((key.count + $0.count) / Self.spaceStep + 1) * Self.spaceStep } ?? 0
    }
    try pay(1, bytes: key.count + (value?.count ?? 0))
    if parameters.storageQuota > 0 { _ = try read(key, price: 0) }
    try occupy(space(value) - space(data.rows[key]))
    data.rows[key] = value
  }

  /// Writes or deletes a row of the table `items`, and accounts for its indexes. The table has one
  /// index in revision 1 of the application and two in revision 2, and each index adds 2 to the
  /// cost.
  mutating func write(item key: UInt8, _ value: [UInt8]?) throws {
    for _ in 0..<2 * revision { try pay(1) }
    _ = try read(Mixed.items[key].key)
    let old = data.items[key]
    let changes = [(old?.first, value?.first), (old?.last, value?.last)].prefix(revision).filter(!=)
    try occupy(Self.spaceStep * (changes.count { $0.1 != nil } - changes.count { $0.0 != nil }))
    try write(Mixed.items[key].key, value.map { try CBOR.encode($0) })
    data.items[key] = value
  }

  private mutating func scan(_ step: Script.Step) throws -> [UInt8] {
    try pay(1)
    let items = data.items.sorted { $0.key < $1.key }
    var found: [(key: UInt8, value: [UInt8])]
    switch step.kind {
    case .scan: found = items.filter { $0.key >= step.key }
    case .scanBack: found = items.filter { $0.key < step.key }.reversed()
    case .findFirst: found = items.filter { $0.value.first == step.key % 3 }
    default:
      guard revision > 1 else { throw AbortError.noIndex(table: "items") }
      found = (step.key...255).flatMap { last in items.filter { $0.value.last == last } }
    }
    found = Array(found.prefix(1 + Int(step.number)))
    let price = step.kind == .scan || step.kind == .scanBack ? 1 : 2
    for item in found { try pay(price, bytes: item.value.count) }
    return found.map(\.key)
  }

  private mutating func emit(_ event: [UInt8]) throws {
    try pay(1)
    events.replaceSubrange(data.eventCount..., with: [(event, block)])
    data.eventCount += 1
  }

  private mutating func setAlarm(_ script: Script, after delay: Duration) throws {
    try pay(1)
    try occupy(Self.spaceStep)
    data.alarmCount += 1
    data.alarms.append(
      Alarm(time: now + delay, number: data.alarmCount, sender: sender, script: script))
  }
}
