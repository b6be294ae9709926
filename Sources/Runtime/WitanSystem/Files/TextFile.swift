import CWitanSystem
import WitanText

/// Reads and writes whole files that the user named.
package enum TextFile {
  /// Reads UTF-8 text of at most `limit` bytes.
  package static func read(_ path: String, limit: Int) throws -> String {
    try text(readBytes(path, limit: limit), of: path)
  }

  /// The content of a file as text. Throws unless it is UTF-8 that is safe to compare.
  package static func text(_ bytes: [UInt8], of path: String) throws -> String {
    guard let text = String(validating: bytes, as: UTF8.self) else {
      throw WitanError("it isn't UTF-8 text", remedy: "give a text file", in: path)
    }
    guard !text.hasTooManyMarks else {
      throw WitanError(
        "it has more than \(String.markLimit) successive combining marks", remedy: "remove them",
        in: path)
    }
    return text
  }

  package static func readBytes(_ path: String, limit: Int) throws -> [UInt8] {
    let file = witan_open(path, WITAN_O_RDONLY, 0)
    guard file >= 0 else { throw failure("open", path) }
    defer { witan_close(file) }
    var bytes: [UInt8] = []
    var piece = [UInt8](repeating: 0, count: 1 << 16)
    while true {
      let count = piece.withUnsafeMutableBytes { witan_read(file, $0.baseAddress, $0.count) }
      if count == 0 { return bytes }
      if count > 0 {
        bytes += piece[..<count]
      } else if witan_errno() != WITAN_EINTR {
        throw failure("read", path)
      }
      guard bytes.count <= limit else {
        throw WitanError(
          "it is larger than \(Human.bytes(limit))", remedy: "give a smaller file", in: path)
      }
    }
  }

  package static func write(_ text: String, to path: String) throws {
    try write(Array(text.utf8), to: path)
  }

  /// Replaces the contents of a file, and returns when they would survive a power failure. If that fails,
  /// the old contents stay.
  package static func write(_ bytes: [UInt8], to path: String) throws {
    let status = witan_stat(path)
    if status.isRegular { return try replace(path, status, with: bytes) }
    // A new file, a device or a pipe.
    let file = witan_open(path, WITAN_O_WRONLY | WITAN_O_CREAT | WITAN_O_TRUNC, 0o666)
    guard file >= 0 else { throw failure("create", path) }
    guard !status.exists else { return try fill(file, with: bytes, path, isSynced: false) }
    do {
      try fill(file, with: bytes, path, isSynced: true)
      try syncName(path)
    } catch {
      witan_unlink(path)
      throw error
    }
  }

  /// Creates an empty file. Throws if there is one already.
  package static func create(_ path: String) throws {
    let file = witan_open(path, WITAN_O_WRONLY | WITAN_O_CREAT | WITAN_O_EXCL, 0o666)
    guard file >= 0 else { throw failure("create", path) }
    witan_close(file)
  }

  /// Writes a temporary file in the same folder, and renames it.
  private static func replace(_ path: String, _ old: witan_status, with bytes: [UInt8]) throws {
    // Replaces the target of a symbolic link, and respects a read-only file.
    guard witan_is_writable(path), let target = witan_realpath(path) else {
      throw failure("write", path)
    }
    defer { witan_free(target) }
    var name = Array((String(cString: target) + ".XXXXXX").utf8CString)
    let file = witan_mkstemp(&name)
    guard file >= 0 else { throw failure("create a file beside", path) }
    do {
      // Changing the owner may clear bits of the mode, and fails unless root does it.
      witan_fchown(file, old.user, old.group)
      witan_fchmod(file, old.mode)
      try fill(file, with: bytes, path, isSynced: true)
      guard witan_rename(name, target) == 0 else { throw failure("replace", path) }
    } catch {
      witan_unlink(name)
      throw error
    }
    try syncName(String(cString: target))
  }

  private static func syncName(_ path: String) throws {
    // A folder that may be written but not read can't be synced, and some shared file systems sync none.
    guard let code = Descriptor.syncFolder(containing: path), code != WITAN_EACCES,
      code != WITAN_EINVAL
    else { return }
    throw WitanError(path, cannot: "sync the folder of", code: code)
  }

  /// Writes to an open file, and closes it.
  private static func fill(
    _ file: Int32, with bytes: [UInt8], _ path: String, isSynced: Bool
  ) throws {
    var code = bytes.withUnsafeBytes { Descriptor.write($0, to: file) }
    if code == nil, isSynced, witan_fsync(file) != 0 { code = witan_errno() }
    if witan_close(file) != 0 { code = code ?? witan_errno() }
    if let code { throw WitanError(path, cannot: "write", code: code) }
  }

  /// Creates a folder unless it exists, and checks that it is writable.
  package static func makeFolder(_ path: String) throws {
    guard witan_mkdir(path, 0o777) == 0 || witan_errno() == WITAN_EEXIST else {
      throw failure("create", path)
    }
    guard witan_is_writable("\(path)/.") else { throw failure("write to", path) }
    try syncName(path)
  }

  /// Creates a folder with a new name below `parent`, and returns its path.
  package static func makeFolder(below parent: String) throws -> String {
    var template = Array("\(parent)/witan-XXXXXX".utf8CString)
    guard witan_mkdtemp(&template) != nil else {
      throw WitanError.environment(
        "can't create a folder in \(parent)", remedy: "check its permissions")
    }
    return String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }

  /// Deletes a folder with everything in it.
  package static func deleteFolder(_ path: String) {
    try? ChildProcess(["-rf", path], executable: "/bin/rm", log: "/dev/null").wait()
  }

  /// The path without links. Nil if there is no such file.
  package static func absolutePath(of path: String) -> String? {
    let target = witan_realpath(path)
    defer { witan_free(target) }
    return target.map { String(cString: $0) }
  }

  package static func isFolder(_ path: String) -> Bool { witan_stat(path).isFolder }

  /// Whether a path names the standard output, like /dev/stdout.
  package static func isStandardOutput(_ path: String) -> Bool {
    let named = witan_stat(path)
    let own = witan_fstat(WITAN_STDOUT)
    return named.exists && (named.device, named.inode) == (own.device, own.inode)
  }

  private static func failure(_ verb: String, _ path: String) -> WitanError {
    WitanError(path, cannot: verb, code: witan_errno())
  }
}
