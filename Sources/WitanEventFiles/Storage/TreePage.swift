/// A page of a B-tree in SQLite's file format: <https://www.sqlite.org/fileformat2.html>.
///
/// ```
///   │ header │ offsets of cells ─▶          ◀─ cell 3 │ cell 2 │ cell 1 │
/// ```
///
/// Cells are written backwards. Each number is one store of eight bytes, whose unused part is
/// overwritten by the next one.
struct TreePage {
  enum Kind: UInt8 {
    case indexInterior = 2
    case tableInterior = 5
    case indexLeaf = 10
    case tableLeaf = 13
  }

  static var size: Int { 8_192 }

  private let bytes: UnsafeMutableRawPointer
  /// The end of the offsets.
  private var front: Int
  /// The start of the last cell.
  private var back = TreePage.size
  private(set) var cells = 0

  /// Begins a page in memory that outlives it.
  init(_ kind: Kind, at bytes: UnsafeMutableRawPointer) {
    self.bytes = bytes
    bytes.initializeMemory(as: UInt8.self, repeating: 0, count: Self.size)
    bytes.storeBytes(of: kind.rawValue, as: UInt8.self)
    front = kind == .indexLeaf || kind == .tableLeaf ? 8 : 12
  }

  /// Whether a row of nine integers fits.
  @inline(__always)
  var hasRoom: Bool { back - front >= 112 }

  var position: Int { back }

  /// Writes the lowest bytes of a number in big-endian order.
  @inline(__always)
  mutating func prepend(_ number: UInt64, count: Int) {
    bytes.storeBytes(of: number.bigEndian, toByteOffset: back &- 8, as: UInt64.self)
    back &-= count
  }

  /// Writes a column of a record, and returns its serial type.
  @inline(__always)
  mutating func prepend(integer: UInt64) -> UInt64 {
    // The number of bytes, with room for the sign. There are no types of five and seven bytes.
    let needed = UInt64(truncatingIfNeeded: (72 &- integer.leadingZeroBitCount) &>> 3)
    prepend(
      integer, count: Int(truncatingIfNeeded: 0x88_8664_3210 &>> (4 &* needed) & 15 as UInt64))
    return 0x66_6554_3210 &>> (4 &* needed) & 15
  }

  /// Writes a number below 2⁵⁶ with seven bits in each byte.
  @inline(__always)
  mutating func prepend(varint: UInt64) {
    var (rest, groups, count) = (varint &>> 7, varint & 127, 1)
    while rest > 0 {
      groups |= (rest & 127 | 128) &<< UInt64(truncatingIfNeeded: 8 &* count)
      rest &>>= 7
      count &+= 1
    }
    prepend(groups, count: count)
  }

  @inline(__always)
  mutating func endCell() {
    store(UInt16(truncatingIfNeeded: back), at: front)
    front &+= 2
    cells &+= 1
  }

  /// Completes the header. More cells can follow.
  func close(lastChild: UInt32? = nil) {
    store(UInt16(cells), at: 3)
    store(UInt16(back), at: 5)
    if let lastChild { bytes.storeBytes(of: lastChild.bigEndian, toByteOffset: 8, as: UInt32.self) }
  }

  @inline(__always)
  private func store(_ number: UInt16, at offset: Int) {
    bytes.storeBytes(of: number.bigEndian, toByteOffset: offset, as: UInt16.self)
  }
}

/// A level of a B-tree whose keys are all known.
struct TreeLevel {
  /// The keys between the children: row numbers, or for an index the kind of event in the highest
  /// byte and the row number below.
  var keys: [UInt64] = []
  /// Page numbers, one more than keys; empty for the leaves of an index.
  var children: [UInt32] = []
  let isIndex: Bool

  /// A cell has at most 19 bytes with its offset.
  private static let fanOut = 400

  /// Writes this level and all above it, and returns the root. `save` stores the page in `memory`
  /// and returns its number.
  func write<Failure>(
    in memory: UnsafeMutableRawPointer, save: (_ isRoot: Bool) throws(Failure) -> UInt32
  ) throws(Failure) -> UInt32 {
    let (gaps, pages) = (keys.count + 1, keys.count / Self.fanOut + 1)
    var above = TreeLevel(isIndex: isIndex)
    for number in 0..<pages {
      let (first, last) = (gaps * number / pages, gaps * (number + 1) / pages - 1)
      fill(first..<last, in: memory)
      above.children.append(try save(pages == 1))
      if last < keys.count { above.keys.append(keys[last]) }
    }
    return pages == 1 ? above.children[0] : try above.write(in: memory, save: save)
  }

  private func fill(_ range: Range<Int>, in memory: UnsafeMutableRawPointer) {
    let isLeaf = children.isEmpty
    var page = TreePage(isLeaf ? .indexLeaf : isIndex ? .indexInterior : .tableInterior, at: memory)
    for place in range {
      if isIndex {
        let end = page.position
        let row = page.prepend(integer: keys[place] & (1 << 56 - 1))
        let kind = page.prepend(integer: keys[place] >> 56)
        page.prepend(3 << 16 | kind << 8 | row, count: 3)
        page.prepend(varint: UInt64(end - page.position))
      } else {
        page.prepend(varint: keys[place])
      }
      if !isLeaf { page.prepend(UInt64(children[place]), count: 4) }
      page.endCell()
    }
    page.close(lastChild: isLeaf ? nil : children[range.upperBound])
  }
}
