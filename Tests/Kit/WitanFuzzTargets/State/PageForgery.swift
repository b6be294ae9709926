import Witan
import WitanCrypto
import WitanDraw

/// A root with all or some of its pages.
struct PageTree {
  var root: Digest
  var pages: [Page]

  var state: StateMap { StateMap(root: root, in: MemoryPages(pages)) }

  /// Replaces a page, and corrects the digests in all pages above it.
  mutating func replace(_ old: Page, by new: Page) {
    let source = MemoryPages(pages)
    var renamed = [old.digest: new.digest]
    var added = [new]
    func corrected(_ digest: Digest) -> Digest {
      if let known = renamed[digest] { return known }
      guard let page = source.page(digest) else { return digest }
      var bytes = page.bytes
      for offset in page.linkOffsets {
        guard let child = page.digest(at: offset) else { continue }
        bytes.replaceSubrange(offset..<offset + Digest.byteCount, with: corrected(child).bytes)
      }
      let result = bytes == page.bytes ? page : Page(bytes) ?? page
      if result != page { added.append(result) }
      renamed[digest] = result.digest
      return result.digest
    }
    root = corrected(root)
    // The old pages stay, because the new one may link to them.
    pages = added + pages
  }
}

extension PageTree {
  /// The pages of a proof under the highest of them.
  init(_ proof: StateProof) {
    let top = proof.pages.filter { $0.bytes[0] != .max }.max { $0.bytes[0] < $1.bytes[0] }
    self.init(root: top?.digest ?? .zero, pages: proof.pages)
  }
}

/// A change to one page of a proof or chunk.
struct PageForgery {
  private enum Kind {
    case drop
    /// Another valid page takes its place.
    case swap(with: Int)
    case flip(byte: Int, bit: UInt8)
    /// A page of arbitrary entries takes its place. By default it has the same height.
    case invent(height: UInt8?, [Entry])
  }

  private struct Entry {
    let key: [UInt8]
    /// The page that the entry links to. Above the leaves, every entry is a link.
    let child: Int
    let isLink: Bool
    /// The weight that a link states, or the size of a value.
    let weight: UInt16
  }

  private let index: Int
  private let kind: Kind

  init(drawing draw: inout Draw) {
    index = draw.integer(in: 0...255)
    switch draw.integer(in: 0...5) {
    case 0: kind = .drop
    case 1: kind = .swap(with: draw.integer(in: 0...255))
    case 2, 3:
      // Negative positions count from the end, where a link states its height and weight.
      let byte = draw.chance(0.5) ? draw.integer(in: 0...4_095) : draw.integer(in: 0...16) - 4
      kind = .flip(byte: byte, bit: draw.integer(in: 0...7))
    default:
      let height = draw.chance(0.3) ? draw.pick([0, 1, 2, 3, 253, 254, UInt8.max]) : nil
      let entries = (0..<draw.integer(in: 1...4)).map { _ in
        Entry(
          key: StateEdit.key(&draw), child: draw.integer(in: 0...255), isLink: draw.chance(0.2),
          weight: draw.pick([0, 1, 96, 2_000, 4_032, UInt16.max]) ?? 0)
      }
      kind = .invent(height: height, entries)
    }
  }

  func applied(to pages: [Page], others: [Page]) -> [Page] {
    guard !pages.isEmpty else { return pages }
    var pages = pages
    let index = index % pages.count
    pages[index...index] = forged(pages[index], others: others).map { [$0] } ?? []
    return pages
  }

  /// The forgery under a root that matches it.
  func applied(to tree: PageTree, others: [Page]) -> PageTree {
    guard !tree.pages.isEmpty else { return tree }
    var tree = tree
    let page = tree.pages[index % tree.pages.count]
    if let forged = forged(page, others: others) {
      tree.replace(page, by: forged)
      tree.pages += others
    } else {
      tree.pages.removeAll { $0 == page }
    }
    return tree
  }

  /// Nil if the page is dropped, or the forged bytes aren't a page.
  private func forged(_ page: Page, others: [Page]) -> Page? {
    switch kind {
    case .drop: return nil
    case .swap(let other): return others.isEmpty ? nil : others[other % others.count]
    case .flip(let byte, let bit):
      var bytes = page.bytes
      bytes[(byte + 4 * bytes.count) % bytes.count] ^= 1 << bit
      return Page(bytes)
    case .invent(let height, let entries):
      return Self.page(height: height ?? page.bytes[0], entries, linkingTo: others + [page])
    }
  }

  private static func bytes(of number: UInt16) -> [UInt8] {
    [UInt8(number & 255), UInt8(number >> 8)]
  }

  private static func page(height: UInt8, _ entries: [Entry], linkingTo pages: [Page]) -> Page? {
    let children = pages.filter { height == 0 ? $0.bytes[0] == .max : $0.bytes[0] < height }
    var bytes: [UInt8] = [height]
    var previous: [UInt8]? = nil
    for entry in entries.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
      let key = Array(entry.key.prefix(StateMap.keyLimit))
      guard key != previous else { continue }
      let shared = zip(key, previous ?? []).prefix { $0 == $1 }.count
      var size = entry.weight % 1_100
      var payload = [UInt8]()
      if height > 0 || entry.isLink, !children.isEmpty {
        let child = children[entry.child % children.count]
        size = .max
        payload = child.digest.bytes + [child.bytes[0]] + Self.bytes(of: entry.weight) + [1]
      } else {
        payload = Array(repeating: 0, count: Int(size))
      }
      bytes += [UInt8(shared), UInt8(key.count - shared)] + Self.bytes(of: size)
      bytes += key[shared...] + payload
      previous = key
    }
    return Page(bytes)
  }
}

extension Page {
  /// The positions of the links in the bytes.
  fileprivate var linkOffsets: [Int] {
    var offsets: [Int] = []
    var offset: Int = bytes[0] == .max ? bytes.count : 1
    while offset < bytes.count {
      let size = Int(bytes[offset + 2]) | Int(bytes[offset + 3]) << 8
      offset += 4 + Int(bytes[offset + 1])
      if size == 0xFFFF { offsets.append(offset) }
      offset += size == 0xFFFF ? Digest.byteCount + 4 : size
    }
    return offsets
  }

  fileprivate func digest(at offset: Int) -> Digest? {
    Digest(bytes: Array(bytes[offset..<offset + Digest.byteCount]))
  }
}
