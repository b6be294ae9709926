/// A two-dimensional bit set in contiguous memory.
struct BitTable: Sendable {
  let columns: Int
  private let width: Int
  private var words: [UInt64]

  init(rows: Int, columns: Int) {
    self.columns = columns
    width = (columns + 63) / 64
    words = [UInt64](repeating: 0, count: rows * width)
  }

  var wordCount: Int { words.count }

  @inline(__always)
  func contains(_ column: Int, in row: Int) -> Bool {
    words[row * width + column >> 6] >> UInt64(column & 63) & 1 == 1
  }

  /// Sets a bit; returns false if it was set.
  @inline(__always)
  mutating func insert(_ column: Int, in row: Int) -> Bool {
    let bit = UInt64(1) << UInt64(column & 63)
    let word = row * width + column >> 6
    guard column < columns, words[word] & bit == 0 else { return false }
    words[word] |= bit
    return true
  }
}
