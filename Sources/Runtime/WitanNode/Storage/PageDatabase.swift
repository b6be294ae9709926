import CWitanLMDB
import CWitanSystem
import Witan
import WitanText

/// An open LMDB file with pages. It is closed when the last reader is done with it.
final class PageDatabase: PageStore, @unchecked Sendable {
  // Unchecked: LMDB synchronises its readers and writers.

  /// As long as LMDB's reference to a long value.
  private static let placeholder = [UInt8](repeating: 0, count: 8)

  /// A tag follows each page, so that reading it needs no SHA-256. Its nonce is the page's digest.
  /// Only the file's owner can make tags: pages with those of another key are hashed.
  private let tags: GMAC
  private var handle: OpaquePointer?
  private let path: String

  /// Throws ``StateFault/storeLost`` if the file is damaged.
  init(_ path: String, of owner: Ed25519.SecretKey? = nil, isReadOnly: Bool = false) throws {
    self.path = path
    let seed = owner?.seed ?? (0..<32).map { _ in .random(in: 0 ... .max) }
    tags = GMAC(secret: SHA256.hash(Array("witan/1P".utf8) + seed))
    // Even a reader writes to the lock. In a stranger's folder, it could be a link to the reader's key.
    if isReadOnly, case let lock = witan_lstat("\(path)-lock"), lock.exists,
      !lock.isRegular || lock.links > 1
    {
      throw Diagnostic("it isn't a plain file", remedy: "delete it", in: "\(path)-lock")
    }
    var opened: OpaquePointer?
    try check(witan_lmdb_open(path, isReadOnly, &opened), "open")
    handle = opened
    if !isReadOnly { try File.syncFolder(folder) }
  }

  deinit { mdb_env_close(handle) }

  var folder: String { path.lastIndex(of: "/").map { String(path[...$0]) } ?? "." }

  /// The bytes that are available on the file's disk.
  var room: UInt {
    let disk = witan_disk_space(folder)
    return disk.total > 0 ? UInt(disk.free) : .max
  }

  /// The number of pages, the bytes that they take, and the bytes of the whole file.
  var usage: witan_lmdb_usage { withExtendedLifetime(self) { witan_lmdb_measure(handle) } }

  private var file: (descriptor: Int32, status: witan_status)? {
    var descriptor: Int32 = -1
    mdb_env_get_fd(handle, &descriptor)
    let status = witan_fstat(descriptor)
    return status.exists ? (descriptor, status) : nil
  }

  /// Frees the space of a file that can't be closed. Returns false unless it was deleted.
  func releaseIfDeleted() -> Bool {
    file.map { $0.status.links == 0 && witan_truncate($0.descriptor, 0) == 0 } ?? false
  }

  /// Whether the file was deleted or replaced: a restart wouldn't find what is written to it.
  func isGone(from path: String) -> Bool {
    // The folder may have been renamed, with the file in it.
    file?.status.inode != witan_stat(path).inode
      && witan_exists(folder)
  }

  /// LMDB's own errors are negative. All but a full map mean that the file is damaged.
  private func check(_ code: Int32, _ step: String) throws {
    guard code != 0 else { return }
    // Without space, LMDB crashes on a new lock file, and reports a partial write as an I/O error.
    if room < 1 << 20, code == WITAN_EIO || handle == nil {
      throw File.failure(step, path, WITAN_ENOSPC)
    }
    if code > 0 || code == MDB_MAP_FULL {
      throw File.failure(step, path, code > 0 ? code : WITAN_EFBIG)
    }
    // LMDB may have stopped in the middle of a change, and can't even close the file then.
    if handle != nil { _ = Unmanaged.passRetained(self) }
    throw StateFault.storeLost
  }

  /// Writes a snapshot, while other processes continue to write.
  func copy(to target: File) throws {
    let code = withExtendedLifetime(self) { mdb_env_copyfd2(handle, target.descriptor, 0) }
    guard code == 0 else { throw File.failure("write", target.path, code > 0 ? code : WITAN_EIO) }
    try target.sync()
  }

  func page(_ digest: Digest) -> Page? {
    var transaction: OpaquePointer?
    var value = MDB_val()
    let code = digest.withBytes { witan_lmdb_find(handle, $0.baseAddress, &transaction, &value) }
    guard code == 0 else { return nil }
    defer { withExtendedLifetime(self) { mdb_txn_abort(transaction) } }
    guard (GMAC.tagSize...Page.byteLimit + GMAC.tagSize).contains(value.mv_size) else { return nil }
    var isOwn = false
    let bytes = [UInt8](unsafeUninitializedCapacity: value.mv_size) { stored, count in
      guard witan_lmdb_copy(value, stored.baseAddress) == 0 else { return }
      count = value.mv_size - GMAC.tagSize
      let tag = UnsafeRawBufferPointer(stored).loadUnaligned(
        fromByteOffset: count, as: UInt128.self)
      isOwn = tags.tag(of: .init(start: stored.baseAddress, count: count), nonce: digest) == tag
    }
    return Page(bytes, knownAs: isOwn ? digest : nil)
  }

  func digests(after digest: Digest, limit: Int) -> [Digest] {
    defer { withExtendedLifetime(self) {} }
    return [Digest](unsafeUninitializedCapacity: limit) { digests, count in
      count = limit
      _ = digest.withBytes { witan_lmdb_keys(handle, $0.baseAddress, digests.baseAddress, &count) }
    }
  }

  func write(_ pages: [Page], deleting deleted: [Digest]) throws {
    var transaction: OpaquePointer?
    func set(_ digest: Digest, to bytes: [UInt8]?, replacing: Bool = true) throws {
      let code = digest.withBytes {
        witan_lmdb_set(transaction, $0.baseAddress, bytes, bytes?.count ?? 0, replacing)
      }
      try check(code, "write")
    }
    try check(witan_lmdb_begin(handle, &transaction), "write")
    for digest in deleted { try set(digest, to: nil) }
    // Pages are collected in the same order, so that free space comes in runs.
    let pages = pages.sorted { $0.digest < $1.digest }
    // With placeholders first, LMDB's short-lived index pages don't interrupt those runs.
    for page in pages { try set(page.digest, to: Self.placeholder, replacing: false) }
    var tagged: [UInt8] = []
    for page in pages {
      tagged.replaceSubrange(tagged.indices, with: page.bytes)
      let tag = page.bytes.withUnsafeBytes { tags.tag(of: $0, nonce: page.digest) }
      withUnsafeBytes(of: tag ?? 0) { tagged.append(contentsOf: $0) }
      try set(page.digest, to: tagged)
    }
    try check(witan_lmdb_commit(transaction), "write")
  }
}
