import WitanDraw

extension Generator {
  /// An element of a collection that isn't empty. Shrinks towards the first.
  public static func elements<Elements: Collection & Sendable>(
    of elements: Elements
  ) -> Self where Elements.Element == Value, Value: Sendable {
    let elements = Array(elements)
    return Generator("choice") { draw in
      guard let element = draw.pick(elements) else { throw DiscardError() }
      return element
    }
  }

  /// A case of an enumeration. Shrinks towards the first.
  public static func cases(of type: Value.Type = Value.self) -> Self
  where Value: CaseIterable & Sendable {
    elements(of: Array(Value.allCases))
  }

  /// A value of one of several generators. Shrinks towards the first.
  public static func oneOf(_ alternatives: Generator...) -> Self {
    frequency(alternatives.map { (1, $0) })
  }

  /// A value of one of several generators, chosen by weight. Shrinks towards the first.
  ///
  /// Weights only apply to seeds. Replayed, shrunk and fuzzed cases may use any alternative.
  public static func frequency(_ alternatives: (Int, Generator)...) -> Self {
    frequency(alternatives)
  }

  /// A value of one of several generators, chosen by weight.
  public static func frequency(_ alternatives: [(Int, Generator)]) -> Self {
    let generators = alternatives.map(\.1)
    let weights = alternatives.map { UInt64(max($0.0, 0)) }
    return Generator("alternative") { draw in
      guard !generators.isEmpty else { throw DiscardError() }
      let chosen = draw.choice(upTo: UInt64(generators.count - 1)) { seed in
        let total = weights.reduce(0, +)
        guard total > 0 else { return 0 }
        var left = seed.choice(upTo: total - 1)
        for (index, weight) in weights.enumerated() {
          guard left >= weight else { return UInt64(index) }
          left -= weight
        }
        return 0
      }
      return try draw.spanned(generators[Int(chosen)])
    }
  }

  /// Recursive values: trees, expressions, nested lists.
  ///
  /// ```swift
  /// indirect enum Tree { case leaf(Int), node(Tree, Tree) }
  /// let trees = Generator<Tree>.recursive(
  ///   depth: 5, leaf: Generator.integers(in: 0...9).map { .leaf($0) }
  /// ) { inner in
  ///   Generator { draw in .node(try draw(inner), try draw(inner)) }
  /// }
  /// ```
  ///
  /// Shrinks towards a leaf, and replaces a branch by branches inside it.
  public static func recursive(
    depth: Int = 4, leaf: Generator,
    branch: @escaping @Sendable (Generator) -> Generator
  ) -> Self {
    Generator("tree") { draw in
      // With an even chance at each level, deep trees would be rare. The last level makes the
      // choice too, so that a branch keeps its meaning when it moves up.
      let isBranch = draw.choice(upTo: depth > 0 ? 1 : 0) { seed in seed.chance(0.6) ? 1 : 0 } == 1
      guard isBranch else { return try draw.spanned(leaf) }
      return try branch(recursive(depth: depth - 1, leaf: leaf, branch: branch)).make(&draw)
    }
  }

  /// A tuple of values.
  public static func zip<each Part>(
    _ parts: repeat Generator<each Part>
  ) -> Self where Value == (repeat each Part) {
    Generator("together") { draw in (repeat try draw.spanned(each parts)) }
  }
}
