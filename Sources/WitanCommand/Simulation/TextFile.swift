import Glibc
import WitanEvents
import WitanText

/// Reads and writes whole files that the user named.
enum TextFile {
  /// Reads UTF-8 text of at most `limit` bytes.
  static func read(_ path: String, limit: Int) throws -> String {
    if let text = String(validating: try readBytes(path, limit: limit), as: UTF8.self) {
      return text
    }
    throw Diagnostic("it isn't UTF-8 text", remedy: "give a text file", in: path)
  }

  static func readBytes(_ path: String, limit: Int) throws -> [UInt8] {
    let file = open(path, O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { throw failure("open", path) }
    defer { close(file) }
    var bytes: [UInt8] = []
    var piece = [UInt8](repeating: 0, count: 1 << 16)
    while true {
      let count = piece.withUnsafeMutableBytes { Glibc.read(file, $0.baseAddress, $0.count) }
      if count == 0 { return bytes }
      if count > 0 {
        bytes += piece[..<count]
      } else if errno != EINTR {
        throw failure("read", path)
      }
      guard bytes.count <= limit else {
        throw Diagnostic(
          "it is larger than \(Human.bytes(limit))", remedy: "give a smaller file", in: path)
      }
    }
  }

  static func write(_ text: String, to path: String) throws {
    try write(Array(text.utf8), to: path)
  }

  /// Replaces the contents of a file. If that fails, the old contents stay.
  static func write(_ bytes: [UInt8], to path: String) throws {
    var status = stat()
    let exists = stat(path, &status) == 0
    if exists, status.st_mode & S_IFMT == S_IFREG {
      return try replace(path, status, with: bytes)
    }
    // A new file, a device or a pipe.
    let file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o666)
    guard file >= 0 else { throw failure("create", path) }
    do { try fill(file, with: bytes, path) } catch {
      if !exists { unlink(path) }
      throw error
    }
  }

  /// Creates an empty file. Throws if there is one already.
  static func create(_ path: String) throws {
    let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o666)
    guard file >= 0 else { throw failure("create", path) }
    close(file)
  }

  /// Writes a temporary file in the same folder, and renames it.
  private static func replace(_ path: String, _ old: stat, with bytes: [UInt8]) throws {
    // Replaces the target of a symbolic link, and respects a read-only file.
    guard access(path, W_OK) == 0, let target = realpath(path, nil) else {
      throw failure("write", path)
    }
    defer { free(target) }
    var name = Array((String(cString: target) + ".XXXXXX").utf8CString)
    let file = mkstemp(&name)
    guard file >= 0 else { throw failure("create a file beside", path) }
    do {
      // Changing the owner may clear bits of the mode, and fails unless root does it.
      fchown(file, old.st_uid, old.st_gid)
      fchmod(file, old.st_mode & 0o7777)
      try fill(file, with: bytes, path, isSynced: true)
      guard rename(name, target) == 0 else { throw failure("replace", path) }
    } catch {
      unlink(name)
      throw error
    }
  }

  /// Writes to an open file, and closes it.
  private static func fill(
    _ file: Int32, with bytes: [UInt8], _ path: String, isSynced: Bool = false
  ) throws {
    var code = bytes.withUnsafeBytes { Descriptor.write($0, to: file) }
    if code == nil, isSynced, fsync(file) != 0 { code = errno }
    if close(file) != 0 { code = code ?? errno }
    if let code { throw Diagnostic(path, cannot: "write", code: code) }
  }

  /// Creates a folder unless it exists, and checks that it is writable.
  static func makeFolder(_ path: String) throws {
    guard mkdir(path, 0o777) == 0 || errno == EEXIST else { throw failure("create", path) }
    guard access("\(path)/", W_OK | X_OK) == 0 else { throw failure("write to", path) }
  }

  /// Creates a folder with a new name below `parent`, and returns its path.
  static func makeFolder(below parent: String) throws -> String {
    var template = Array("\(parent)/witan-XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else {
      throw Diagnostic.environment(
        "can't create a folder in \(parent)", remedy: "check its permissions")
    }
    return String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }

  /// Deletes a folder with everything in it.
  static func deleteFolder(_ path: String) {
    try? ChildProcess(["-rf", path], executable: "/bin/rm", log: "/dev/null").wait()
  }

  static func isFolder(_ path: String) -> Bool {
    var status = stat()
    return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
  }

  /// Whether a path names the standard output, like /dev/stdout.
  static func isStandardOutput(_ path: String) -> Bool {
    var (named, own) = (stat(), stat())
    return stat(path, &named) == 0 && fstat(STDOUT_FILENO, &own) == 0
      && (named.st_dev, named.st_ino) == (own.st_dev, own.st_ino)
  }

  private static func failure(_ verb: String, _ path: String) -> Diagnostic {
    Diagnostic(path, cannot: verb, code: errno)
  }
}
