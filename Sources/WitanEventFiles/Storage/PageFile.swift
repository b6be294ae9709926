import Glibc
import WitanEvents
import WitanText

/// The pages of an SQLite file, written without SQLite. Readers ignore appended pages until the
/// header counts them.
final class PageFile {
  private let file: ClaimedFile
  /// The number of pages, including those in the buffer.
  private var count: UInt32
  private let buffer = UnsafeMutableRawPointer.allocate(
    byteCount: PageFile.capacity * TreePage.size, alignment: 16)
  private var buffered = 0

  private static let capacity = 32
  /// The page at 1 GiB is reserved for SQLite's locks.
  private static let lockPage = UInt32((1 << 30) / TreePage.size + 1)

  init(_ file: ClaimedFile, pages: UInt32) { (self.file, count) = (file, pages) }

  deinit { buffer.deallocate() }

  /// Returns the number of the new page.
  func append(_ page: UnsafeRawPointer) throws(Diagnostic) -> UInt32 {
    if count + 1 == Self.lockPage {
      try flush()
      count += 1
    }
    (buffer + buffered * TreePage.size).copyMemory(from: page, byteCount: TreePage.size)
    (buffered, count) = (buffered + 1, count + 1)
    if buffered == Self.capacity { try flush() }
    return count
  }

  func flush() throws(Diagnostic) {
    let first = Int(count) - buffered
    defer { buffered = 0 }
    try write(.init(start: buffer, count: buffered * TreePage.size), at: first * TreePage.size)
  }

  /// Overwrites a page. The caller holds the exclusive lock.
  func replace(_ number: UInt32, by page: UnsafeRawPointer) throws(Diagnostic) {
    try flush()
    try write(.init(start: page, count: TreePage.size), at: Int(number - 1) * TreePage.size)
  }

  /// Writes the number of pages to the header, and counts a change, so that readers drop their
  /// caches. The caller holds the exclusive lock.
  func publish() throws(Diagnostic) {
    try flush()
    // The buffer is free now.
    guard pread(file.descriptor, buffer, 100, 0) == 100 else {
      throw Diagnostic(file.path, cannot: "read", code: EIO)
    }
    let changes = buffer.load(fromByteOffset: 24, as: UInt32.self).bigEndian &+ 1
    for (offset, number) in [(24, changes), (28, count), (92, changes)] {
      buffer.storeBytes(of: number.bigEndian, toByteOffset: offset, as: UInt32.self)
    }
    try write(.init(start: buffer, count: 100), at: 0)
  }

  private func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(Diagnostic) {
    lseek(file.descriptor, offset, SEEK_SET)
    if let code = Descriptor.write(bytes, to: file.descriptor) {
      throw Diagnostic(file.path, cannot: "write", code: code)
    }
  }
}
