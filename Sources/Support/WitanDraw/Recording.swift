/// The choices of a case with their bounds and spans.
public struct Recording: Hashable, Sendable, Codable {
  public struct Entry: Hashable, Sendable, Codable {
    public var value: UInt64
    /// The largest possible value.
    public var bound: UInt64

    package init(value: UInt64, bound: UInt64) {
      self.value = value
      self.bound = bound
    }
  }

  /// A group of choices, such as those of an element, a list or a command.
  public struct Span: Hashable, Sendable, Codable {
    /// A hash of the label.
    public var label: UInt64
    /// The number of enclosing spans.
    public var depth: Int
    public var range: Range<Int>
  }

  /// The choices in order.
  public internal(set) var entries: [Entry] = []
  /// The spans, ordered by their start.
  public internal(set) var spans: [Span] = []
  /// Whether choices beyond the limit were answered with zero.
  public internal(set) var isTruncated = false
  /// Whether replayed choices matched the requests: none was missing, too large or left over.
  public internal(set) var fits = true

  public init() {}

  public var choices: Choices { Choices(entries.map(\.value)) }

  /// Whether both made the same choices within the same bounds.
  public func matches(_ other: Recording) -> Bool { entries == other.entries }
}

extension Recording {
  /// Choices without known bounds.
  public init(replaying choices: Choices) {
    entries = choices.values.map { Entry(value: $0, bound: .max) }
  }
}
