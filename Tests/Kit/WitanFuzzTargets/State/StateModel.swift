import Witan
import WitanCrypto
import WitanDraw

/// The entries of a state in a dictionary.
struct StateModel {
  private(set) var values: [[UInt8]: [UInt8]] = [:]

  /// Returns false, and changes nothing, if a key is too long.
  mutating func apply(_ changes: [StateMap.Change]) -> Bool {
    guard changes.allSatisfy({ $0.key.count <= StateMap.keyLimit }) else { return false }
    for change in changes { values[change.key] = change.value }
    return true
  }

  /// The pages of a state that received all entries at once.
  func stored() throws -> PageTree {
    var state: StateMap = StateMap()
    var pages: [Page] = []
    // any order: the state sorts changes by key.
    try state.apply(values.map { StateMap.Change($0.key, $0.value) })
    let root = try state.save { pages.append($0) }
    return PageTree(root: root, pages: pages)
  }
}

/// A change to one key, or to a series of keys that is long enough to fill pages.
struct StateEdit: CustomStringConvertible {
  private let key: [UInt8]
  /// The numbers that are appended to the key; empty for the key itself.
  private let series: Range<Int>
  /// The length and the repeated byte of the value; nil deletes the key.
  private let value: (count: Int, byte: UInt8)?

  init(drawing draw: inout Draw) {
    draw.beginSpan("edit")
    defer { draw.endSpan() }
    key = Self.key(&draw)
    let start = draw.integer(in: 0...20)
    let count = draw.pick([0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 3, 8, 8, 30, 30]) ?? 0
    // More leaves than one page has children.
    series = start..<start + (count > 0 && draw.chance(0.04) ? 300 : count)
    // Values of up to 1,024 bytes are stored in their leaf.
    let sizes = draw.pick([0...40, 0...1_024, 1_023...1_026, 1_000...1_024, 0...6_000]) ?? 0...0
    value = draw.chance(0.25) ? nil : (draw.integer(in: sizes), draw.integer(in: 0...3))
  }

  /// A few keys that extend each other or differ in single bits, some of them around the limit.
  static func key(_ draw: inout Draw) -> [UInt8] {
    let count = draw.pick([0, 0, 0, 0, 0, 1, 1, 1, 2, 2, 32, 32, 200, 250, 251, 253]) ?? 0
    let end = (0..<draw.integer(in: 0...3)).map { _ in draw.pick([0, 1, 9, 128, UInt8.max]) ?? 0 }
    return Array(repeating: 0, count: count) + end
  }

  var changes: [StateMap.Change] {
    let keys = series.isEmpty ? [key] : series.map { key + [UInt8($0 >> 8), UInt8($0 & 255)] }
    let bytes = value.map { Array(repeating: $0.byte, count: $0.count) }
    return keys.map { StateMap.Change($0, bytes) }
  }

  var description: String {
    Hex.encode(key) + (series.isEmpty ? "" : " + \(series)") + " = "
      + (value.map { "\($0.count) times \($0.byte)" } ?? "none")
  }
}

/// A read that a proof can cover.
enum StateQuestion {
  case value(of: [UInt8])
  case range(from: [UInt8], below: [UInt8]?)
  case root(after: [StateEdit])

  init(drawing draw: inout Draw) {
    switch draw.integer(in: 0...2) {
    case 0: self = .value(of: StateEdit.key(&draw))
    case 1:
      self = .range(
        from: StateEdit.key(&draw), below: draw.chance(0.7) ? StateEdit.key(&draw) : nil)
    default:
      self = .root(after: (0..<draw.integer(in: 1...3)).map { _ in StateEdit(drawing: &draw) })
    }
  }

  func answer(in state: StateMap) throws -> [[UInt8]] {
    switch self {
    case .value(let key): return try state.value(of: key).map { [$0] } ?? []
    case .range(let start, let end):
      var entries: StateMap.Cursor = state.entries(from: start, below: end)
      var found: [[UInt8]] = []
      while let (key, value) = try entries.next() { found += [key, value] }
      // The same again in the other direction.
      entries = state.entries(from: start, below: end, descending: true)
      while let (key, value) = try entries.next() { found += [value, key] }
      return found
    case .root(let edits):
      var next = state
      try? next.apply(edits.flatMap(\.changes))
      return [try next.root.bytes]
    }
  }

  func answer(in model: StateModel) throws -> [[UInt8]] {
    switch self {
    case .value(let key): return model.values[key].map { [$0] } ?? []
    case .range(let start, let end):
      let found = model.values.filter { key, _ in
        !key.lexicographicallyPrecedes(start) && end.map(key.lexicographicallyPrecedes) ?? true
      }.sorted { $0.key.lexicographicallyPrecedes($1.key) }.flatMap { [$0.key, $0.value] }
      return found + found.reversed()
    case .root(let edits):
      var next = model
      _ = next.apply(edits.flatMap(\.changes))
      return [try next.stored().root.bytes]
    }
  }
}
