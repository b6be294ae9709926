/// The latest elements of a sequence, up to a limit. Older ones are counted and forgotten.
package struct History<Element: Sendable>: Sendable {
  package let limit: Int
  /// The number of all elements, including forgotten ones.
  package private(set) var total: UInt64 = 0
  private var kept: [Element] = []

  package init(limit: Int) { self.limit = Swift.max(1, limit) }

  /// Removes old elements in bulk, so that appending takes constant time on average.
  package mutating func append(_ element: Element) {
    total += 1
    kept.append(element)
    if kept.count >= 2 * limit { kept.removeFirst(kept.count - limit) }
  }
}

extension History: RandomAccessCollection, MutableCollection {
  package var startIndex: Int { Swift.max(0, kept.count - limit) }
  package var endIndex: Int { kept.count }

  package subscript(index: Int) -> Element {
    get { kept[index] }
    set { kept[index] = newValue }
  }
}
