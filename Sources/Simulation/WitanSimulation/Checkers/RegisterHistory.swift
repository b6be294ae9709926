/// The clients' operations on one key, and whether an order explains them.
///
/// This is the search of Wing & Gong (1993), done incrementally (Lowe, *Testing for
/// Linearizability*, 2017). A configuration is a possible value of the key with the pending
/// operations that have taken effect. When an operation is answered, each configuration is extended
/// in every way in which the operation has taken effect with that answer. If none is left, no order
/// explains the answers. Equal configurations are merged, and operations take effect as late as
/// possible, so that few configurations are alive.
struct RegisterHistory: Sendable {
  /// An operation on the key.
  enum Action: Hashable, Sendable {
    /// Sets the value. The answer is the previous value, if the client asked for it.
    case write([UInt8])
    case read
  }

  /// The one-based index of a value in `values`.
  private typealias Word = UInt8

  private struct Pending: Sendable {
    let name: UInt64
    /// The index of its answer in a configuration.
    let seat: Int
    /// The value that it writes; nil for a read.
    let written: Word?
  }

  private struct Configuration: Hashable {
    var value: Word
    /// The future answers of pending operations that have taken effect; 0 for all others.
    var done = SIMD16<Word>()

    func hash(into hasher: inout Hasher) {
      hasher.combine(value)
      withUnsafeBytes(of: done) { hasher.combine(bytes: $0) }
    }
  }

  private var values: [[UInt8]]
  private var pending: [Pending] = []
  private var configurations: Set<Configuration> = [Configuration(value: 1)]
  /// Whether the search became too expensive. The key isn't checked any more.
  private(set) var isGivenUp = false

  /// The limits beyond which the search is abandoned.
  static let pendingLimit = 16
  static let configurationLimit = 2_048

  init(_ value: [UInt8] = []) { values = [value] }

  mutating func begin(_ name: UInt64, _ action: Action) {
    guard !isGivenUp else { return }
    if values.count == Word.max { forgetValues() }
    guard pending.count < Self.pendingLimit, values.count < Word.max else { return giveUp() }
    var written: Word?
    if case .write(let value) = action {
      let known = values.firstIndex(of: value)
      if known == nil { values.append(value) }
      written = Word((known ?? values.count - 1) + 1)
    }
    var seat = 0
    while pending.contains(where: { $0.seat == seat }) { seat += 1 }
    pending.append(Pending(name: name, seat: seat, written: written))
  }

  /// An operation was never sent, or a read wasn't answered: it had no effect.
  mutating func cancel(_ name: UInt64) {
    guard !isGivenUp, let index = pending.firstIndex(where: { $0.name == name }) else { return }
    let operation = pending.remove(at: index)
    var left: Set<Configuration> = []
    // any order: a set becomes a set
    for var configuration in configurations {
      let wasDone = configuration.done[operation.seat] != 0
      configuration.done[operation.seat] = 0
      if operation.written == nil || !wasDone { left.insert(configuration) }
    }
    configurations = left
    if left.isEmpty { giveUp() }
  }

  /// An operation is answered; a nil answer only confirms it. Returns whether an order explains it.
  mutating func end(_ name: UInt64, _ answer: [UInt8]?) -> Bool {
    guard !isGivenUp, let index = pending.firstIndex(where: { $0.name == name }) else {
      return true
    }
    let ended = pending[index]
    // Usually nothing else is pending.
    if pending.count == 1, configurations.count == 1, let only = configurations.first,
      only.done == SIMD16()
    {
      return settle(ended, answer, after: values[Int(only.value) - 1])
    }
    // No value has the word 0.
    let expected = answer.map { Word((values.firstIndex(of: $0) ?? -1) + 1) }
    var reached: Set<Configuration> = []
    var seen = configurations
    var open = Array(configurations)  // any order: only the resulting set matters
    while var configuration = open.popLast() {
      let answered = configuration.done[ended.seat]
      if answered != 0 {
        guard expected == nil || expected == answered else { continue }
        configuration.done[ended.seat] = 0
        reached.insert(configuration)
        continue
      }
      for operation in pending where configuration.done[operation.seat] == 0 {
        if operation.seat == ended.seat, let expected, expected != configuration.value { continue }
        var next = configuration
        next.done[operation.seat] = configuration.value
        next.value = operation.written ?? configuration.value
        if seen.insert(next).inserted { open.append(next) }
      }
      if seen.count > Self.configurationLimit {
        giveUp()
        return true
      }
    }
    pending.remove(at: index)
    guard !reached.isEmpty else {
      giveUp()
      return false
    }
    configurations = reached
    return true
  }

  private mutating func settle(_ ended: Pending, _ answer: [UInt8]?, after value: [UInt8]) -> Bool {
    guard answer == nil || answer == value else {
      giveUp()
      return false
    }
    pending.removeAll(keepingCapacity: true)
    values = [ended.written.map { values[Int($0) - 1] } ?? value]
    configurations = [Configuration(value: 1)]
    return true
  }

  /// Forgets values that the key can't have any more.
  private mutating func forgetValues() {
    var indexes = [Word](repeating: 0, count: values.count + 1)
    var kept: [[UInt8]] = []
    func position(_ word: Word) -> Word {
      guard word != 0 else { return 0 }
      if indexes[Int(word)] == 0 {
        kept.append(values[Int(word) - 1])
        indexes[Int(word)] = Word(kept.count)
      }
      return indexes[Int(word)]
    }
    pending = pending.map {
      Pending(name: $0.name, seat: $0.seat, written: $0.written.map(position))
    }
    // any order: indices of values are arbitrary
    configurations = Set(
      configurations.map { old in
        var new = Configuration(value: position(old.value))
        for seat in old.done.indices { new.done[seat] = position(old.done[seat]) }
        return new
      })
    values = kept
  }

  private mutating func giveUp() {
    isGivenUp = true
    values = []
    pending = []
    configurations = []
  }
}
