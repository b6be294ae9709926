import Testing

/// Calls a closure for each element, and names the element when it throws.
///
/// ```swift
/// try withEvery("n", in: 4...31) { n in
///   try withEvery("f", in: 0...(n - 1) / 3) { f in
///     try expect(quorum(n) > (n + f) / 2)
///   }
/// }
/// ```
public func withEvery<Elements: Sequence>(
  _ name: String, in elements: Elements, _ body: (Elements.Element) throws -> Void
) throws {
  for element in elements {
    do {
      try body(element)
    } catch is DiscardError {
      continue
    } catch {
      var failure = PropertyError(error)
      failure.message = "\(name) = \(swiftLiteral(element)): \(failure.message)"
      throw failure
    }
  }
}
