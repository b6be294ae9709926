import WitanDraw

extension Generator {
  /// Arrays with a length in a range. Short, empty and full ones are frequent.
  public static func arrays<Element>(
    of element: Generator<Element>, count: ClosedRange<Int> = 0...20
  ) -> Self where Value == [Element] {
    Generator("array") { draw in try draw.elements(of: element, count: count) }
  }

  public static func arrays<Element>(
    of element: Generator<Element>, count: Range<Int>
  ) -> Self where Value == [Element] {
    arrays(of: element, count: ClosedRange(count))
  }

  /// Arrays of a fixed length.
  public static func arrays<Element>(
    of element: Generator<Element>, count: Int
  ) -> Self where Value == [Element] {
    arrays(of: element, count: count...count)
  }

  /// Sets. Discards the case if the generator doesn't produce enough different elements.
  public static func sets<Element>(
    of element: Generator<Element>, count: ClosedRange<Int> = 0...20
  ) -> Self where Value == Set<Element>, Element: SendableMetatype {
    Generator("set") { draw in
      Set(try draw.spanned(Generator<[Element]>.distinct(element, count: count)))
    }
  }

  /// Arrays without duplicates, in random order.
  public static func distinct<Element: Hashable & SendableMetatype>(
    _ element: Generator<Element>, count: ClosedRange<Int> = 0...20
  ) -> Self where Value == [Element] {
    Generator("distinct") { draw in
      try draw.elements(of: element, count: count, identifiedBy: { $0 })
    }
  }

  public static func dictionaries<Key, Element>(
    keys: Generator<Key>, values: Generator<Element>, count: ClosedRange<Int> = 0...20
  ) -> Self where Value == [Key: Element], Key: SendableMetatype {
    let pairs = Generator<(Key, Element)>("pair") { draw in
      (try draw.spanned(keys), try draw.spanned(values))
    }
    return Generator("dictionary") { draw in
      let entries = try draw.elements(of: pairs, count: count, identifiedBy: { $0.0 })
      return Dictionary(entries, uniquingKeysWith: { first, _ in first })
    }
  }

  /// Nil, or a value. Shrinks towards nil.
  public static func optionals<Wrapped>(
    of value: Generator<Wrapped>, none probability: Double = 0.25
  ) -> Self where Value == Wrapped? {
    Generator("optional") { draw in
      let isSome = draw.choice(upTo: 1) { seed in seed.chance(probability) ? 0 : 1 } == 1
      return isSome ? try draw.spanned(value) : nil
    }
  }

  /// The elements of a collection in random order. Shrinks towards the original order.
  public static func permutations<Elements: Collection & Sendable>(
    of elements: Elements
  ) -> Self where Value == [Elements.Element] {
    Generator("permutation") { draw in draw.shuffled(elements) }
  }

  /// Some elements of a collection in their original order. Shrinks towards none.
  public static func subsets<Elements: Collection & Sendable>(
    of elements: Elements
  ) -> Self where Value == [Elements.Element] {
    Generator("subset") { draw in
      // Nearly empty and nearly full subsets would be rare with equal chances.
      let share = draw.suggestion { $0.pick([0.05, 0.5, 0.5, 0.95]) ?? 0.5 } ?? 0.5
      return elements.filter { _ in
        draw.choice(upTo: 1) { seed in seed.chance(share) ? 1 : 0 } == 1
      }
    }
  }
}

extension Draw {
  /// Draws a choice before each optional element, so that removing an element's choices removes the
  /// element.
  mutating func elements<Element>(
    of element: Generator<Element>, count: ClosedRange<Int>
  ) throws -> [Element] {
    try elements(count: count) { draw, elements in
      elements.append(try draw.spanned(element))
      return true
    }
  }

  /// Elements that differ in their identity.
  mutating func elements<Element, Identity: Hashable>(
    of element: Generator<Element>, count: ClosedRange<Int>,
    identifiedBy identity: (Element) -> Identity
  ) throws -> [Element] {
    var known: Set<Identity> = []
    return try elements(count: count) { draw, elements in
      for _ in 0..<20 {
        let value = try draw.spanned(element)
        guard known.insert(identity(value)).inserted else { continue }
        elements.append(value)
        return true
      }
      return false
    }
  }

  private mutating func elements<Element>(
    count: ClosedRange<Int>, append: (inout Draw, inout [Element]) throws -> Bool
  ) throws -> [Element] {
    precondition(count.lowerBound >= 0, "a collection has no fewer than no elements")
    let wanted = suggestion { $0.size(in: count) }
    var elements: [Element] = []
    var isComplete = false
    while !isComplete {
      isComplete = try span("element") { draw in
        guard draw.wantsMore(than: elements.count, of: count, wanted: wanted),
          try append(&draw, &elements)
        else { return true }
        return elements.count == count.upperBound
      }
    }
    guard elements.count >= count.lowerBound else { throw DiscardError() }
    return elements
  }

  /// Whether another element follows. Takes a choice only between the bounds.
  mutating func wantsMore(
    than size: Int, of count: ClosedRange<Int>, wanted: Int?
  ) -> Bool {
    guard size < count.upperBound else { return false }
    guard size >= count.lowerBound else { return true }
    return choice(upTo: 1) { seed in
      if let wanted { size < wanted ? 1 : 0 } else { seed.chance(0.75) ? 1 : 0 }
    } == 1
  }

  /// A preferred length: the shortest and the longest in a tenth of the cases each, otherwise
  /// mostly short.
  mutating func size(in count: ClosedRange<Int>) -> Int {
    let room = UInt64(count.upperBound - count.lowerBound)
    let size =
      switch choice(upTo: 9) {
      case 0: UInt64(0)
      case 1: room
      case 2, 3: choice(upTo: room)
      default: choice(upTo: min(room, 2 + room / 4))
      }
    return count.lowerBound + Int(size)
  }
}
