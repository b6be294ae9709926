import CWitanSystem
import Synchronization
import Witan

/// The pages of states, in a folder of *segments*: numbered files that only grow, and are deleted as
/// a whole.
///
/// A write appends one batch to the newest segment, the *head*, and syncs it. Deleting a page only
/// removes it from the index in memory. Nothing needs a transaction, because a page proves itself, and
/// a deleted page that returns after a restart is collected again.
/// `Documentation/Reference/Storage.md` says why each order of write, sync and deletion is safe.
public final class SegmentStore: PageStore {
  package struct Limits: Sendable {
    /// The size from which the next segment begins.
    package var segmentBytes = 16 << 20
    /// The number of segments that are kept open for reading.
    package var openFiles = 128

    package init() {}
  }

  private struct Contents {
    var index = SegmentIndex()
    var files: [UInt32: any OpenFile] = [:]
  }

  private struct Writer {
    /// Nil after a start, because the end of the last segment may be torn.
    var head: (number: UInt32, file: any OpenFile, size: Int)?
    var lastNumber: UInt32 = 0
    /// The error of all further writes. A second sync could succeed although the data is lost.
    var refusal: (any Error)?
  }

  private let path: String
  private let system: any FileSystem
  let limits: Limits
  private let isReadOnly: Bool
  private let format: SegmentFormat
  private let contents = Mutex(Contents())
  /// Locked during a write, which readers don't wait for. Take it before `contents`.
  private let writer = Mutex(Writer())

  /// Reads the index of a folder, which is created with the first write. Other processes may open it
  /// meanwhile, if only for reading.
  ///
  /// With the node's key as the `owner`, the pages of earlier runs are checked as cheaply as new
  /// ones. Otherwise they are hashed.
  public convenience init(
    _ path: String, of owner: Ed25519.SecretKey? = nil, isReadOnly: Bool = false
  ) throws {
    try self.init(path, of: owner, isReadOnly: isReadOnly, on: RealFileSystem(), limits: Limits())
  }

  package init(
    _ path: String, of owner: Ed25519.SecretKey? = nil, isReadOnly: Bool = false,
    on system: any FileSystem, limits: Limits
  ) throws {
    self.path = path
    self.system = system
    self.limits = limits
    self.isReadOnly = isReadOnly
    format = SegmentFormat(owner: owner)
    // A name such as `7.damaged-1` keeps its number from being used again.
    let names = system.status(of: path) == nil ? [] : try system.names(in: path)
    let numbers = names.compactMap { UInt32($0.prefix { $0 != "." }) }
    // Reading the lists takes a while, in which a running node would delete segments.
    for number in numbers.prefix(isReadOnly ? limits.openFiles : 0) {
      _ = try contents.withLock { try open(number, in: &$0) }
    }
    for number in Set(numbers).sorted() {
      guard let file = try contents.withLock({ try open(number, in: &$0) }) else { continue }
      // The last process may have ended between a write and its sync. This one would find those
      // pages, and rely on them.
      if !isReadOnly { try file.sync() }
      load(number, from: file)
    }
    writer.withLock {
      $0.lastNumber = numbers.max() ?? 0
      if isReadOnly { $0.refusal = File.failure("write", path, WITAN_EBADF) }
    }
  }

  private func load(_ number: UInt32, from file: any OpenFile) {
    let (entries, isDamaged) = SegmentFormat.entries(in: file)
    contents.withLock { $0.index.segments[number] = .init(size: file.size, isDamaged: isDamaged) }
    // A torn copy of a page must not hide a whole one.
    for (digest, extent) in entries where page(digest) == nil {
      contents.withLock { $0.index[digest] = .init(segment: number, extent: extent) }
    }
  }

  /// Returns when the folder is no longer written.
  public func close() {
    writer.withLock { writer in
      if writer.refusal == nil { try? rescueDeletedSegments(&writer) }
      writer = Writer(refusal: File.failure("write", path, WITAN_EBADF))
      contents.withLock { $0 = Contents() }
    }
  }

  /// The size of all segments, and the memory of their index.
  package var usage: (diskBytes: Int, memoryBytes: Int) {
    contents.withLock {
      let index = $0.index
      return (
        index.segments.values.reduce(0) { $0 + $1.size },
        index.pageCount * SegmentIndex.bytesPerPage
      )
    }
  }

  // MARK: Reading

  public func page(_ digest: Digest) -> Page? {
    // The file is opened under the lock, or compaction could delete it after the look-up.
    let found = contents.withLock { contents -> (SegmentIndex.Place, any OpenFile)? in
      guard let place = contents.index[digest], let file = try? open(place.segment, in: &contents)
      else { return nil }
      return (place, file)
    }
    return found.flatMap { place, file in format.page(digest, at: place.extent, in: file) }
  }

  public func digests(after digest: Digest, limit: Int) -> [Digest] {
    contents.withLock { $0.index.digests(after: digest, limit: limit) }
  }

  private func open(_ number: UInt32, in contents: inout Contents) throws -> (any OpenFile)? {
    if let file = contents.files[number] { return file }
    let name = "\(path)/\(number)"
    // A link in a stranger's folder could lead to any file of this machine.
    guard system.status(of: name)?.isLink == false, let file = try system.open(name, for: .reading)
    else { return nil }
    keepOpen(file, as: number, in: &contents)
    return file
  }

  /// Closes the oldest segment if too many are open. Reads ask the newer ones first.
  private func keepOpen(_ file: any OpenFile, as number: UInt32, in contents: inout Contents) {
    if contents.files.count >= limits.openFiles, let oldest = contents.files.keys.min() {
      contents.files[oldest] = nil
    }
    contents.files[number] = file
  }

  // MARK: Checking

  /// The segment that `pageOnDisk` has read last, in which the next page is likely to be.
  struct DiskCursor {
    fileprivate var segment: (number: UInt32, file: any ReadableFile)?
  }

  /// The size of a page, or nil if no segment lists it. Reads nothing.
  func size(of digest: Digest) -> Int? {
    contents.withLock { $0.index[digest] }.map { Int($0.extent.size) - GMAC.tagSize }
  }

  /// The path of the segment that lists a page.
  func file(of digest: Digest) -> String? {
    contents.withLock { $0.index[digest] }.map { "\(path)/\($0.segment)" }
  }

  /// Like `page`, but reads the disk instead of the file cache. Throws if a file can't be opened,
  /// which says nothing about its content.
  func pageOnDisk(_ digest: Digest, _ cursor: inout DiskCursor) throws -> Page? {
    // The page may have been moved since it was looked up, or written after the cursor read ahead.
    for _ in 0..<2 {
      guard let place = contents.withLock({ $0.index[digest] }) else { return nil }
      if cursor.segment?.number != place.segment {
        cursor.segment = try system.openUncached("\(path)/\(place.segment)").map {
          (place.segment, $0)
        }
      }
      guard let file = cursor.segment?.file else {
        // The node that writes this folder has deleted the segment, which is still open here.
        if isReadOnly { return page(digest) }
        continue
      }
      if let page = format.page(digest, at: place.extent, in: file) { return page }
      cursor.segment = nil
    }
    return nil
  }

  /// The paths of the segments that can't be read to their end, or list a page that isn't there.
  /// Reads all pages.
  func filesWithDamagedLists() -> Set<String> {
    let unfinished = contents.withLock { $0.index.segments.filter(\.value.isDamaged).keys }
    var files = Set(unfinished.map { "\(path)/\($0)" })
    var last = Digest.zero
    while case let listed = digests(after: last, limit: 4_096), let end = listed.last {
      files.formUnion(listed.filter { page($0) == nil }.compactMap(file(of:)))
      last = end
    }
    return files
  }

  // MARK: Writing

  public func write(_ pages: [Page], deleting deleted: [Digest]) throws {
    try writer.withLock { writer in
      if let refusal = writer.refusal { throw refusal }
      do {
        // Deleting comes first, so that it can make room on a full disk.
        contents.withLock { for digest in deleted { $0.index[digest] = nil } }
        try deleteDeadSegments(writer)
        try rescueDeletedSegments(&writer)
        try append(pages, &writer)
        try compact(upTo: pages.reduce(limits.segmentBytes) { $0 + $1.bytes.count }, &writer)
      } catch {
        if !(error is DiskFullError) { writer.refusal = error }
        throw error
      }
    }
  }

  /// A batch that finds the disk full is written to the same place again.
  private func append(_ pages: [Page], _ writer: inout Writer) throws {
    for first in stride(from: 0, to: pages.count, by: SegmentFormat.batchLimit) {
      let (number, file, offset) = try writer.head ?? beginSegment(&writer)
      writer.head = (number, file, offset)
      let (bytes, entries) = format.batch(
        of: pages[first...].prefix(SegmentFormat.batchLimit), at: offset)
      try file.write(bytes, at: offset)
      try file.sync()
      let size = offset + bytes.count
      contents.withLock {
        $0.index.segments[number]?.size = size
        for (digest, extent) in entries {
          $0.index[digest] = .init(segment: number, extent: extent)
        }
      }
      writer.head = size < limits.segmentBytes ? (number, file, size) : nil
    }
  }

  /// Makes both names durable before any page relies on them: the folder's, and the new segment's.
  private func beginSegment(_ writer: inout Writer) throws -> (UInt32, any OpenFile, Int) {
    guard writer.lastNumber < .max else {
      throw File.failure("number a file in", path, WITAN_EFBIG)
    }
    let number = writer.lastNumber + 1
    try system.makeFolder(path)
    try system.syncFolder("\(path)/..")
    let file = try system.create("\(path)/\(number)")
    writer.lastNumber = number
    try system.syncFolder(path)
    contents.withLock {
      $0.index.segments[number] = SegmentIndex.Segment()
      keepOpen(file, as: number, in: &$0)
    }
    return (number, file, 0)
  }

  // MARK: Freeing space

  /// Deletes the segments without live pages. That needs no sync: one that returns is only garbage.
  private func deleteDeadSegments(_ writer: Writer) throws {
    let dead = contents.withLock { $0.index.segments.filter { $0.value.liveBytes == 0 } }
    for (number, segment) in dead.sorted(by: { $0.key < $1.key })
    where number != writer.head?.number {
      // Closing a deleted file takes long, so it happens outside of the lock.
      let file = contents.withLock {
        $0.index.segments[number] = nil
        return $0.files.removeValue(forKey: number)
      }
      let name = "\(path)/\(number)"
      if segment.isDamaged {
        try system.moveAside(name, as: "damaged")
      } else {
        system.delete(name)
      }
      withExtendedLifetime(file) {}
    }
  }

  /// Empties sparse segments, and copies about this many bytes at most. On a full disk it gives up,
  /// because the node can continue without it.
  private func compact(upTo bytes: Int, _ writer: inout Writer) throws {
    var left = bytes
    while left > 0,
      let number = contents.withLock({ $0.index.sparsest(except: writer.head?.number) })
    {
      do { left -= try copyLivePages(of: number, &writer) } catch is DiskFullError { return }
      try deleteDeadSegments(writer)
    }
  }

  /// A segment that was deleted by mistake can still be read while it is open, but a restart
  /// wouldn't find it.
  private func rescueDeletedSegments(_ writer: inout Writer) throws {
    var files = contents.withLock(\.files)
    if let head = writer.head { files[head.number] = head.file }
    for (number, file) in files.sorted(by: { $0.key > $1.key }) where file.isDeleted {
      if writer.head?.number == number { writer.head = nil }
      try copyLivePages(of: number, from: file, &writer)
    }
  }

  /// Appends a segment's live pages to the head, and returns their size. The segment is dead only
  /// when that is synced. A page that can't be read stays, and keeps its segment until it is replaced
  /// or deleted.
  @discardableResult
  private func copyLivePages(
    of number: UInt32, from known: (any OpenFile)? = nil, _ writer: inout Writer
  ) throws -> Int {
    var pages: [Page] = []
    if let file = try known ?? contents.withLock({ try open(number, in: &$0) }) {
      for (digest, extent) in SegmentFormat.entries(in: file).entries
      where contents.withLock({ $0.index[digest] == .init(segment: number, extent: extent) }) {
        if let page = format.page(digest, at: extent, in: file) { pages.append(page) }
      }
    }
    try append(pages, &writer)
    contents.withLock { $0.index.segments[number]?.wasCopied = true }
    return pages.reduce(0) { $0 + $1.bytes.count }
  }
}
