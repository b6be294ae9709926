import WitanDraw
import WitanState

typealias Bytes = [UInt8]

extension Draw {
  /// Keys that are prefixes of each other, part at any bit, or have the maximum length.
  mutating func key() -> Bytes {
    switch integer(in: 0...3) {
    case 0: (0..<integer(in: 0...3)).map { _ in pick([0, 1, 0x80, 0xFF]) ?? 0 }
    case 1: Bytes(repeating: 7, count: integer(in: 0...254)) + [1 << integer(in: UInt8(0)...7)]
    default: [integer(in: 0...3), integer(in: 0...255)]
    }
  }

  /// Values that are empty, fill leaves quickly, or get pages of their own.
  mutating func value() -> Bytes {
    Bytes(
      repeating: integer(in: 0...2), count: pick([0, 5, 1_000, 1_024, 1_024, 1_025, 5_000]) ?? 0)
  }

  mutating func changes(upTo count: Int) -> [StateMap.Change] {
    (0..<integer(in: 0...count)).map { _ in .init(key(), chance(0.25) ? nil : value()) }
  }
}

extension StateMap {
  init(_ model: [Bytes: Bytes]) throws {
    self.init()
    for (key, value) in model { try set(key, to: value) }
  }

  /// A map with three or four entries in a leaf, and two levels above them.
  static func large(_ count: Int = 600) throws -> StateMap {
    var map = StateMap()
    for index in 0..<count { try map.set(key(index), to: Bytes(repeating: 1, count: 1_000)) }
    return map
  }

  static func key(_ index: Int) -> Bytes { [UInt8(index >> 8), UInt8(index & 0xFF)] }
}

extension StateMap.Cursor {
  func all() throws -> [StateMap.Change] {
    var (cursor, all): (Self, [StateMap.Change]) = (self, [])
    while let (key, value) = try cursor.next() { all.append(.init(key, value)) }
    return all
  }
}

extension [Bytes: Bytes] {
  func entries(where isIncluded: (Bytes) -> Bool) -> [StateMap.Change] {
    keys.filter(isIncluded).sorted { $0.lexicographicallyPrecedes($1) }.map { .init($0, self[$0]) }
  }
}
