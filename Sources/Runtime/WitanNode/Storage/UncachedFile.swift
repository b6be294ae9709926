import CWitanSystem
import Witan
import WitanSystem

/// Reads a file from the disk itself. The system's file cache could hide that the disk is damaged,
/// and would lose the pages in use to those that are only checked.
final class UncachedFile: ReadableFile {
  /// Such reads must begin and end at multiples of this, in the file and in memory.
  private static let alignment = 4_096
  /// The system doesn't read ahead here, although the next page is usually the next one in the file.
  private static let readAheadBytes = 64 << 10

  private let file: File
  private var window: (offset: Int, bytes: [UInt8]) = (0, [])

  init(_ file: File) {
    self.file = file
    witan_bypass_cache(file.descriptor)
  }

  func read(_ count: Int, at offset: Int) -> [UInt8]? {
    if let bytes = slice(count, at: offset) { return bytes }
    // If reading ahead fails, the bad sector may belong to another page.
    for length in [max(count, Self.readAheadBytes), count] {
      fillWindow(offset..<offset + length)
      if let bytes = slice(count, at: offset) { return bytes }
    }
    return nil
  }

  private func slice(_ count: Int, at offset: Int) -> [UInt8]? {
    let start = offset - window.offset
    guard start >= 0, start + count <= window.bytes.count else { return nil }
    return Array(window.bytes[start..<start + count])
  }

  private func fillWindow(_ range: Range<Int>) {
    let start = range.lowerBound / Self.alignment * Self.alignment
    let end = (range.upperBound + Self.alignment - 1) / Self.alignment * Self.alignment
    let buffer = UnsafeMutableRawBufferPointer.allocate(
      byteCount: end - start, alignment: Self.alignment)
    defer { buffer.deallocate() }
    let count = witan_pread(file.descriptor, buffer.baseAddress, buffer.count, start)
    window = (start, Array(buffer[..<max(0, count)]))
  }
}
