/// Draws from recorded choices or bytes.
extension Draw {
  /// The default number of choices that are recorded.
  public static let recordingLimit = 1 << 16

  /// A recorded stream with the same numbers as ``init(seed:)``.
  public init(recording seed: UInt64, limit: Int = recordingLimit) {
    self.init(Tape(seed: seed, limit: limit))
  }

  /// Replays choices. A choice beyond its bound becomes the bound. Further choices follow from
  /// `seed`, or are zero without one.
  public init(
    replaying choices: Choices, thenSeed seed: UInt64? = nil, limit: Int = recordingLimit
  ) {
    self.init(Tape(replaying: choices.values, seed: seed, limit: limit))
  }

  /// Reads choices from a fuzzer's bytes, as many for each as its bound needs. Missing bytes are
  /// zero.
  public init(bytes: some Sequence<UInt8>, limit: Int = recordingLimit) {
    self.init(Tape(bytes: Array(bytes), limit: limit))
  }

  /// The choices so far; nil for a draw that doesn't record.
  public var recording: Recording? { tape?.result }

  /// An object that travels with a recorded draw, such as a log. Draws that don't record ignore it.
  public var companion: AnyObject? {
    get { tape?.companion }
    nonmutating set { tape?.companion = newValue }
  }

  // MARK: - Spans

  /// Groups the choices of the body. Spans don't change the choices; a shrinker removes, moves
  /// and clears them as a whole.
  @inlinable
  public mutating func span<Value, Failure: Error>(
    _ label: StaticString, _ body: (inout Draw) throws(Failure) -> Value
  ) throws(Failure) -> Value {
    beginSpan(label)
    defer { endSpan() }
    return try body(&self)
  }

  /// Begins a span. Prefer ``span(_:_:)``, which always ends it.
  public func beginSpan(_ label: StaticString) { tape?.begin(label) }

  /// Ends the innermost span.
  public func endSpan() { tape?.end() }

  // MARK: - Preferences of a seed

  /// A number from 0 to `bound`. A seed chooses it with `propose`, for example to prefer the edges;
  /// replayed choices and bytes may be any number within the bound. Only the result is recorded.
  public mutating func choice(
    upTo bound: UInt64, proposing propose: (inout Draw) -> UInt64
  ) -> UInt64 {
    if let tape { return tape.choice(upTo: bound, proposing: propose) }
    return min(propose(&self), bound)
  }

  /// A value that guides later choices of a seed. It isn't recorded, and is nil where choices don't
  /// come from a seed.
  public mutating func suggestion<Value>(_ suggest: (inout Draw) -> Value) -> Value? {
    if let tape { return tape.suggestion(suggest) }
    return suggest(&self)
  }
}
