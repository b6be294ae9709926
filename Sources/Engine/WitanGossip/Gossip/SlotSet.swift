/// A set of neighbours, as bits by slot.
struct SlotSet: Sendable, Sequence {
  private var words: [UInt64] = []

  var isEmpty: Bool { words.allSatisfy { $0 == 0 } }

  var count: Int { words.reduce(0) { $0 + $1.nonzeroBitCount } }

  func contains(_ slot: Int) -> Bool {
    let word = slot >> 6
    return word < words.count && words[word] >> UInt64(slot & 63) & 1 == 1
  }

  mutating func insert(_ slot: Int) {
    let word = slot >> 6
    while words.count <= word { words.append(0) }
    words[word] |= 1 << UInt64(slot & 63)
  }

  mutating func remove(_ slot: Int) {
    if contains(slot) { words[slot >> 6] &= ~(1 << UInt64(slot & 63)) }
  }

  mutating func removeAll() { words = [] }

  struct Iterator: IteratorProtocol {
    let words: [UInt64]
    var index = -1
    var left: UInt64 = 0

    mutating func next() -> Int? {
      while left == 0 {
        index += 1
        guard index < words.count else { return nil }
        left = words[index]
      }
      defer { left &= left - 1 }
      return index << 6 | left.trailingZeroBitCount
    }
  }

  func makeIterator() -> Iterator { Iterator(words: words) }
}
