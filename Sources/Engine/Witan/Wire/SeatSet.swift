/// A set of seats (members' indices in an epoch) as a bitset. The first 64 bits are stored inline,
/// so that small networks need no heap storage.
public struct SeatSet: Sendable {
  private var low: UInt64 = 0
  private var high: [UInt64] = []

  public init() {}

  /// Reserves storage for this many seats.
  public init(capacity: Int) {
    if capacity > 64 { high = Array(repeating: 0, count: (capacity - 1) / 64) }
  }

  init(words: [UInt64]) {
    low = words.first ?? 0
    high = Array(words.dropFirst())
  }

  /// The bitset in words of 64 bits, without trailing zero words.
  package var words: [UInt64] {
    if let last = high.lastIndex(where: { $0 != 0 }) { return [low] + high[...last] }
    return low == 0 ? [] : [low]
  }

  @inline(__always)
  public func contains(_ seat: Seat) -> Bool {
    let bit = UInt64(1) << UInt64(seat.index & 63)
    let word = seat.index >> 6
    if word == 0 { return low & bit != 0 }
    return word <= high.count && high[word - 1] & bit != 0
  }

  /// Returns false if the seat already was in the set.
  @inline(__always)
  @discardableResult
  public mutating func insert(_ seat: Seat) -> Bool {
    let bit = UInt64(1) << UInt64(seat.index & 63)
    let word = seat.index >> 6
    guard word > 0 else {
      guard low & bit == 0 else { return false }
      low |= bit
      return true
    }
    while word > high.count { high.append(0) }
    guard high[word - 1] & bit == 0 else { return false }
    high[word - 1] |= bit
    return true
  }

  public mutating func remove(_ seat: Seat) {
    let bit = UInt64(1) << UInt64(seat.index & 63)
    let word = seat.index >> 6
    if word == 0 {
      low &= ~bit
    } else if word <= high.count {
      high[word - 1] &= ~bit
    }
  }

  /// Removes all seats and keeps the storage.
  public mutating func removeAll() {
    low = 0
    for index in high.indices { high[index] = 0 }
  }

  public var count: Int { high.reduce(low.nonzeroBitCount) { $0 + $1.nonzeroBitCount } }

  public var isEmpty: Bool { low == 0 && high.allSatisfy { $0 == 0 } }

  public var last: Seat? {
    let words = words
    guard let word = words.last else { return nil }
    return Seat(words.count * 64 - 1 - word.leadingZeroBitCount)
  }
}

extension SeatSet: Hashable {
  /// Two sets are equal if they contain the same seats, even if one has reserved more storage.
  public static func == (a: SeatSet, b: SeatSet) -> Bool {
    a.low == b.low && (a.high == b.high || a.words == b.words)
  }

  public func hash(into hasher: inout Hasher) { hasher.combine(words) }
}

extension SeatSet: Sequence {
  public struct Iterator: IteratorProtocol {
    private let rest: [UInt64]
    private var index = 0
    private var word: UInt64

    init(low: UInt64, rest: [UInt64]) {
      self.rest = rest
      word = low
    }

    public mutating func next() -> Seat? {
      while word == 0 {
        guard index < rest.count else { return nil }
        word = rest[index]
        index += 1
      }
      defer { word &= word - 1 }
      return Seat(index * 64 + word.trailingZeroBitCount)
    }
  }

  public func makeIterator() -> Iterator { Iterator(low: low, rest: high) }
}
