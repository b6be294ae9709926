extension String {
  /// The number of combining marks that may follow each other in text from outside. Unicode's
  /// stream-safe format allows 30.
  package static let markLimit = 64

  /// Whether the text has more successive combining marks than any language uses.
  ///
  /// Swift sorts such a run whenever it compares or hashes the string, in quadratic time: one
  /// mebibyte would take half an hour.
  package var hasTooManyMarks: Bool {
    var run = 0
    for scalar in unicodeScalars {
      run = scalar.value >= 0x300 && scalar.mayBeMark ? run + 1 : 0
      if run > Self.markLimit { return true }
    }
    return false
  }
}

extension Unicode.Scalar {
  /// All replicas must agree on this, whichever version of Unicode they have. A scalar's combining
  /// class never changes, and scalars from after version 14 count as marks.
  fileprivate var mayBeMark: Bool {
    guard let age = properties.age, age.major <= 14 else { return true }
    // Three Tibetan vowels have no class themselves, but decompose into marks.
    return properties.canonicalCombiningClass != .notReordered || value == 0xF73 || value == 0xF75
      || value == 0xF81
  }
}
