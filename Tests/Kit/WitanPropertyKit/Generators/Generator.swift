import WitanDraw
@_exported import WitanDraw

/// A function from random choices to values.
///
/// Draw from a generator by calling the draw:
///
/// ```swift
/// let size = try draw(.integers(in: 0...9))
/// let names = try draw("names", .arrays(of: .strings(), count: 1...3))
/// ```
///
/// All values shrink without further code, since the choices are shrunk. Combine generators with
/// ``map(_:)``, ``flatMap(_:)`` and ``filter(limit:_:)``, or write a function that draws:
///
/// ```swift
/// let ranges = Generator { draw in
///   let start = try draw(.integers(in: 0...99))
///   return start...(try draw(.integers(in: start...100)))
/// }
/// ```
public struct Generator<Value>: Sendable {
  /// The label of the span of choices. Spans with equal labels may replace each other while
  /// shrinking.
  let label: StaticString
  let make: @Sendable (inout Draw) throws -> Value

  /// A generator that calls a function. Throw ``DiscardError`` if there is no valid value.
  public init(
    _ label: StaticString = "value", _ make: @escaping @Sendable (inout Draw) throws -> Value
  ) {
    self.label = label
    self.make = make
  }

  /// A fixed value, without a choice.
  public static func constant(_ value: Value) -> Self where Value: Sendable {
    Generator("constant") { _ in value }
  }

  /// Transforms the values.
  public func map<Result>(
    _ transform: @escaping @Sendable (Value) throws -> Result
  ) -> Generator<Result> {
    Generator<Result>(label) { draw in try transform(make(&draw)) }
  }

  /// Values of a generator that depends on a value of this one.
  public func flatMap<Result>(
    _ next: @escaping @Sendable (Value) throws -> Generator<Result>
  ) -> Generator<Result> {
    Generator<Result>("dependent") { draw in
      let first = try draw.spanned(self)
      return try draw.spanned(next(first))
    }
  }

  /// The values that satisfy a condition. Discards the case after `limit` other values in a row.
  ///
  /// Prefer to generate valid values: a property fails if most of its cases are discarded.
  public func filter(
    limit: Int = 20, _ isIncluded: @escaping @Sendable (Value) throws -> Bool
  ) -> Generator {
    Generator("filtered") { draw in
      for _ in 0..<limit {
        let value = try draw.spanned(self)
        if try isIncluded(value) { return value }
      }
      throw DiscardError()
    }
  }
}

/// Ends a case that isn't valid. It neither passes nor fails.
public struct DiscardError: Error, Hashable {
  public init() {}
}

/// Discards the case unless a condition holds.
public func assume(_ condition: Bool) throws(DiscardError) {
  if !condition { throw DiscardError() }
}

extension Draw {
  /// Draws a value.
  public mutating func callAsFunction<Value>(_ generator: Generator<Value>) throws -> Value {
    try drawn(nil, generator)
  }

  /// Draws a value that the report of a failure shows under a name.
  public mutating func callAsFunction<Value>(
    _ name: String, _ generator: Generator<Value>
  ) throws -> Value {
    try drawn(name, generator)
  }

  private mutating func drawn<Value>(
    _ name: String?, _ generator: Generator<Value>
  ) throws -> Value {
    guard let log = companion as? CaseLog else { return try spanned(generator) }
    log.enter()
    defer { log.leave() }
    let value = try spanned(generator)
    log.recordDrawn(name, value)
    return value
  }

  /// Draws a part of another value.
  mutating func spanned<Value>(_ generator: Generator<Value>) throws -> Value {
    beginSpan(generator.label)
    defer { endSpan() }
    return try generator.make(&self)
  }
}
