import Witan

/// The bytes of a segment. `Documentation/Reference/Storage.md` explains them.
///
/// ```
/// segment  batch*
/// batch    count:4 (digest:32 size:4)* (page tag:16)*
/// ```
struct SegmentFormat: Sendable {
  /// A page with its tag, within a segment.
  struct Extent: Equatable {
    let offset: UInt32
    let size: UInt32
  }

  typealias Entry = (digest: Digest, extent: Extent)

  /// The greatest number of pages in a batch.
  static let batchLimit = 4_096
  private static let entryBytes = Digest.byteCount + 4

  /// A tag follows each page, so that reading it needs no SHA-256. Its nonce is the page's digest.
  /// Only the folder's owner can make tags: pages with those of another key are hashed.
  private let tags: GMAC

  init(owner: Ed25519.SecretKey?) {
    let seed = owner?.seed ?? (0..<32).map { _ in .random(in: 0 ... .max) }
    tags = GMAC(secret: SHA256.hash(Array("witan/1P".utf8) + seed))
  }

  /// The bytes of a batch that begins at an offset of its segment, and the places of its pages.
  func batch(of pages: ArraySlice<Page>, at offset: Int) -> (bytes: [UInt8], entries: [Entry]) {
    var bytes = UInt32(pages.count).encoded
    bytes.reserveCapacity(pages.reduce(4) { $0 + Self.entryBytes + $1.bytes.count + GMAC.tagSize })
    for page in pages {
      page.digest.withBytes { bytes += $0 }
      withUnsafeBytes(of: UInt32(page.bytes.count + GMAC.tagSize).littleEndian) { bytes += $0 }
    }
    var entries: [Entry] = []
    for page in pages {
      let size = page.bytes.count + GMAC.tagSize
      entries.append(
        (page.digest, Extent(offset: UInt32(offset + bytes.count), size: UInt32(size))))
      let tag = page.bytes.withUnsafeBytes { tags.tag(of: $0, nonce: page.digest) }
      bytes += page.bytes
      withUnsafeBytes(of: tag ?? 0) { bytes += $0 }
    }
    return (bytes, entries)
  }

  /// The pages that a file lists, up to the first number that makes no sense. The pages themselves
  /// aren't checked. The file may be hostile.
  ///
  /// It counts as damaged if a part of it is left unread. A file that merely ends too early doesn't:
  /// that is what an unfinished write leaves, and nothing can lie behind it.
  static func entries(in file: any OpenFile) -> (entries: [Entry], isDamaged: Bool) {
    let end = min(file.size, Int(UInt32.max))
    var entries: [Entry] = []
    var offset = 0
    while offset + 4 <= end {
      guard let count = file.read(4, at: offset).flatMap({ try? Int(UInt32(decoding: $0)) }),
        (1...batchLimit).contains(count)
      else { return (entries, true) }
      guard offset + 4 + entryBytes * count <= end else { break }
      guard let table = file.read(entryBytes * count, at: offset + 4) else {
        return (entries, true)
      }
      offset += 4 + table.count
      for start in stride(from: 0, to: table.count, by: entryBytes) {
        let (digest, size) = table.withUnsafeBytes {
          (
            $0.loadUnaligned(fromByteOffset: start, as: Digest.self),
            $0.loadUnaligned(fromByteOffset: start + Digest.byteCount, as: UInt32.self).littleEndian
          )
        }
        guard (1...Page.byteLimit).contains(Int(size) - GMAC.tagSize) else {
          return (entries, true)
        }
        guard offset + Int(size) <= end else { return (entries, false) }
        entries.append((digest, Extent(offset: UInt32(offset), size: size)))
        offset += Int(size)
      }
    }
    return (entries, false)
  }

  /// Nil unless the bytes at this place are the page with this digest.
  func page(_ digest: Digest, at extent: Extent, in file: any ReadableFile) -> Page? {
    guard var bytes = file.read(Int(extent.size), at: Int(extent.offset)) else { return nil }
    let count = bytes.count - GMAC.tagSize
    let isOwn = bytes.withUnsafeBytes {
      tags.tag(of: .init(rebasing: $0[..<count]), nonce: digest)
        == $0.loadUnaligned(fromByteOffset: count, as: UInt128.self)
    }
    bytes.removeLast(GMAC.tagSize)
    return Page(bytes, knownAs: isOwn ? digest : nil).flatMap { $0.digest == digest ? $0 : nil }
  }
}
