import Witan
import WitanDraw

/// A class of messages with the same kind and roughly the same size. Such messages tend to have the
/// same optional parts.
struct Sort: Hashable {
  let kind: StatementKind?
  /// The encoded size on a logarithmic scale: 1 for a vote, and one more for each doubling.
  let size: Int
  let isTunnelled: Bool
}

/// A sample of the messages that a `Liar` has seen, from which it takes material for lies. Whole
/// messages are stored by their kind, and their parts by type.
struct Hearsay: Sendable {
  /// Holds up to 16 elements: the latest eight, and a random sample of eight of any age.
  private struct Sample<Element: Sendable>: Sendable {
    private(set) var elements: [Element] = []
    private(set) var count = 0

    mutating func add(_ element: Element, _ draw: inout Draw) {
      count += 1
      guard elements.count == 16 else { return elements.append(element) }
      elements[8 + count % 8] = element
      let place = draw.integer(in: 0...count - 1)
      if place < 8 { elements[place] = element }
    }
  }

  private var messages: [StatementKind?: Sample<any Canonical>] = [:]
  private var parts: [Field: Sample<WirePart>] = [:]
  private var counts: [Sort: Int] = [:]

  /// The key for sampled parts: a part's type, and the type of the part that contains it. If
  /// `parent` is nil, the part may have occurred anywhere.
  private struct Field: Hashable {
    let type: ObjectIdentifier
    var parent: ObjectIdentifier?
  }

  @discardableResult
  mutating func add(
    _ message: some Canonical, of kind: StatementKind?, _ draw: inout Draw
  ) -> Sort {
    let sort = Sort(
      kind: kind, size: Int.bitWidth - (message.encoded.count / 64).leadingZeroBitCount,
      isTunnelled: type(of: message) == TunnelFrame.self)
    counts[sort, default: 0] += 1
    if !sort.isTunnelled { messages[kind, default: Sample()].add(message, &draw) }
    // Splitting a message into parts is slow, and similar messages add little. So the more messages
    // of this kind and size have been seen, the less often one is split.
    if draw.chance(min(1, 6 / Double(counts[sort, default: 1]))) {
      add(WirePart(message), in: nil, &draw)
    }
    return sort
  }

  private mutating func add(_ part: WirePart, in parent: ObjectIdentifier?, _ draw: inout Draw) {
    parts[Field(type: part.type), default: Sample()].add(part, &draw)
    parts[Field(type: part.type, parent: parent), default: Sample()].add(part, &draw)
    for child in part.children { add(child, in: part.type, &draw) }
  }

  func sample(of kind: StatementKind?, _ draw: inout Draw) -> (any Canonical)? {
    draw.pick(messages[kind]?.elements ?? [])
  }

  func sample(like part: WirePart, in parent: ObjectIdentifier?, _ draw: inout Draw) -> WirePart? {
    let field = Field(type: part.type, parent: draw.chance(0.6) ? parent : nil)
    return draw.pick(parts[field]?.elements ?? [])
  }
}

extension WirePart {
  var type: ObjectIdentifier { ObjectIdentifier(Swift.type(of: value)) }

  /// The part's value, if it has exactly the type `Value`. Comparing the types first is much faster
  /// than a cast that fails.
  func value<Value>(as _: Value.Type) -> Value? {
    type == ObjectIdentifier(Value.self) ? value as? Value : nil
  }

  /// Calls `body` with this part and, recursively, with all parts inside it.
  func visit(_ body: (WirePart) -> Void) {
    body(self)
    for child in children { child.visit(body) }
  }

  func hasSameContent(as other: WirePart) -> Bool {
    bytes == other.bytes && children.elementsEqual(other.children) { $0.hasSameContent(as: $1) }
  }

  /// Replaces each part that equals `old`.
  mutating func replace(_ old: WirePart, by new: WirePart) {
    if hasSameContent(as: old), type == old.type { return self = new }
    for index in children.indices { children[index].replace(old, by: new) }
  }
}
