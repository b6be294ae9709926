import Witan
import WitanDraw

/// A random change to one part of an encoded value, determined by a seed. Applied to several values
/// of the same shape, one edit changes the same field of each, and in the same way.
struct Edit {
  let seed: UInt64

  /// Changes one part of `whole`: the one at the path of child indices `given`, or else a random
  /// one. Replacement values may be taken from `hearsay`, a sample of earlier messages.
  func apply(to whole: inout WirePart, at given: [Int]? = nil, from hearsay: Hearsay) {
    var draw = Draw(seed: seed)
    var path = given ?? []
    var old = whole[path[...]]
    // Descend to a random depth. Replacing a whole record rarely gives a plausible message, so the
    // descent seldom stops at one. The chances in this file only have to reach each kind of lie.
    while given == nil, !draw.chance(old.shape == .record ? 0.1 : 0.5),
      let index = child(of: old, &draw)
    {
      path.append(index)
      old = old.children[index]
    }
    let parent = path.isEmpty ? nil : whole[path.dropLast()].type
    // Sample with a separate random generator. What the liar has heard changes over time, and must
    // not affect the later random choices, or one seed would give different edits.
    var sampling = draw.split("hearsay")
    let new = changed(old, knowing: hearsay.sample(like: old, in: parent, &sampling) ?? old, &draw)
    // Sometimes replace every occurrence of a number. A number often appears twice in a message,
    // and a message that contradicts itself is rejected before it reaches the interesting checks.
    if old.shape == .number, old.bytes.count > 1, draw.chance(0.3) {
      return whole.replace(old, by: new)
    }
    whole[path[...]] = new
  }

  /// Empties one of the outermost lists or optional parts. Returns false if there is none.
  func withhold(from whole: inout WirePart) -> Bool {
    func paths(in part: WirePart) -> [[Int]] {
      guard part.shape == .record else { return part.children.isEmpty ? [] : [[]] }
      return part.children.enumerated().flatMap { index, child in
        paths(in: child).map { [index] + $0 }
      }
    }
    var draw = Draw(seed: seed)
    guard let path = draw.pick(paths(in: whole)) else { return false }
    whole[path[...]].children = []
    return true
  }

  /// How often a part is chosen, relative to its siblings: roughly by the number of lies in it.
  private static func weight(of part: WirePart) -> Int {
    // A flag or a tag has few other values.
    if part.bytes.count == 1 { return 1 }
    // A signed statement has several fields, but the same ones in all messages.
    if part.type == ObjectIdentifier(SignedStatement.self) { return 4 }
    // A number or a digest is one field. Anything else contains further parts.
    return part.shape == .number || part.shape == .raw ? 2 : 8
  }

  /// Picks the index of a random child, or nil if there is none.
  private func child(of part: WirePart, _ draw: inout Draw) -> Int? {
    let weights = part.children.map(Self.weight)
    guard !weights.isEmpty else { return nil }
    var point = draw.integer(in: 0...weights.reduce(0, +) - 1)
    return weights.firstIndex { weight in
      point -= weight
      return point < 0
    }
  }

  private func changed(_ part: WirePart, knowing heard: WirePart, _ draw: inout Draw) -> WirePart {
    var new = part
    // A digest, key or signature with a flipped bit means nothing, so it is mostly replaced by
    // another one that the liar has heard.
    let swaps = draw.chance(part.shape == .raw ? 0.7 : 0.25)
    guard !swaps || heard.hasSameContent(as: part) else { return heard }
    switch part.shape {
    case .number:
      let old = part.bytes.reversed().reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
      let near = [old &+ 1, old &+ 1, old &- 1, old &- 1, old &+ draw.integer(in: 2...40), old / 2]
      let extreme: [UInt64] = [0, 1, .max, 1 << (8 * part.bytes.count - 1)]
      let others = part.bytes.count == 1 ? [old ^ 1, draw.integer(in: 0...18)] : near + extreme
      new.bytes = Array(
        (draw.pick(others.filter { $0 != old }) ?? 0).encoded.prefix(part.bytes.count))
    case .raw, .bytes:
      if part.bytes.isEmpty || part.shape == .bytes && draw.chance(0.5) {
        rearrange(&new.bytes, adding: heard.bytes, &draw)
      } else {
        new.bytes[draw.integer(in: 0...part.bytes.count - 1)] ^= 1
      }
    case .list: rearrange(&new.children, adding: heard.children, &draw)
    case .optional: new.children = part.children.isEmpty ? heard.children : []
    case .record: return crossed(part, with: heard, &draw)
    }
    return new
  }

  /// Mixes two values of one type: takes `other`, but keeps about half of the plain fields of
  /// `part`. The result can be, for example, an old answer that names a new question.
  private func crossed(_ part: WirePart, with other: WirePart, _ draw: inout Draw) -> WirePart {
    guard part.shape == .record, part.type == other.type,
      part.children.count == other.children.count
    else {
      return part.children.isEmpty && draw.chance(0.5) ? part : other
    }
    var new = part
    new.children = zip(part.children, other.children).map { crossed($0, with: $1, &draw) }
    return new
  }

  /// Empties a list, or drops, repeats, moves or adds an element.
  private func rearrange<Element>(
    _ list: inout [Element], adding others: [Element], _ draw: inout Draw
  ) {
    guard !list.isEmpty else { return list = others }
    let way = draw.integer(in: 0...6)
    let index = draw.integer(in: 0...list.count - 1)
    let place = draw.integer(in: 0...list.count - 1)
    switch way {
    case 0: list = []
    case 1: list.removeLast()
    case 2: list.remove(at: index)
    case 3: list.append(list[index])
    case 4: list[place] = list[index]
    case 5: list.swapAt(index, place)
    default:
      list.insert(draw.pick(others) ?? list[index], at: draw.chance(0.5) ? place : list.count)
    }
  }
}

extension WirePart {
  fileprivate subscript(path: ArraySlice<Int>) -> WirePart {
    get { path.first.map { children[$0][path.dropFirst()] } ?? self }
    set {
      guard let index = path.first else { return self = newValue }
      children[index][path.dropFirst()] = newValue
    }
  }
}
