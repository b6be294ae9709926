/// Limits for scripts, checked before the solver reads anything.
package enum ScriptBounds {
  /// The size in bytes.
  package static let bytes = 1 << 18
  package static let tokens = 1 << 16
  /// The size of a file with many claims, and of those claims together. Each repeats the
  /// declarations before it.
  package static let fileBytes = 1 << 26
  package static let claimBytesOfFile = 1 << 29
  /// The nesting depth of parentheses.
  package static let depth = 512
  package static let commands = 8_192
  /// The length of a symbol or keyword in bytes.
  package static let symbolBytes = 256
  /// The length of a sort without abbreviations.
  package static let sortBytes = 512
  /// The length of a number in digits.
  package static let digits = 1_024
  /// An index, as in `(_ extract 7 0)`.
  package static let index = 65_536
  /// The width of a bit vector. Z3 never frees the powers of two up to the largest width, so they
  /// reduce the memory for all later claims.
  package static let width = 8_192
  /// The number of terms after expanding definitions, which can grow exponentially.
  package static let expansion = 1 << 20
}
