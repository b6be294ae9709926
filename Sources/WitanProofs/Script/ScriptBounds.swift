/// Limits for scripts, checked before the solver reads anything.
public enum ScriptBounds {
  /// The size in bytes.
  public static let bytes = 1 << 18
  public static let tokens = 1 << 16
  /// The nesting depth of parentheses.
  public static let depth = 512
  public static let commands = 8_192
  /// The length of a symbol or keyword in bytes.
  public static let symbolBytes = 256
  /// The length of a sort without abbreviations.
  public static let sortBytes = 512
  /// The length of a number in digits.
  public static let digits = 1_024
  /// An index, as in `(_ extract 7 0)`.
  public static let index = 65_536
  /// The width of a bit vector. Z3 never frees the powers of two up to the largest width, so they
  /// reduce the memory for all later claims.
  public static let width = 8_192
  /// The number of terms after expanding definitions, which can grow exponentially.
  public static let expansion = 1 << 20
}
