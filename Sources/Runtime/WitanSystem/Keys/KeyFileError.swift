import CWitanSystem
import Witan

extension KeyFile {
  /// The reason why a key file wasn't written or read. Descriptions contain a remedy and never the
  /// secret.
  public enum KeyFileError: Error, Equatable, Sendable {
    case exists(path: String)
    /// The path isn't a regular file.
    case notRegular(path: String)
    /// Other users may access the file.
    case exposed(path: String, mode: UInt32)
    case notAKey(path: String)
    case otherVersion(path: String)
    case wrongLength(path: String, found: Int)
    /// The line isn't its name, a space, and 64 hexadecimal digits.
    case wrongLine(path: String, line: Int, name: String)
    /// The checksum doesn't match.
    case damaged(path: String)
    /// The public key doesn't belong to the seed.
    case mismatched(path: String)
    /// A system call failed with an `errno`.
    case system(_ step: String, path: String, code: Int32)
  }
}

extension KeyFile.KeyFileError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .exists(let path):
      "\(path) already exists and a key is never overwritten; choose another name, or move it away"
    case .notRegular(let path):
      "\(path) isn't a regular file; give the path of a key file"
    case .exposed(let path, let mode):
      "\(path) can be \(Self.exposure(mode)) by others (mode \(Self.octal(mode))); "
        + "run chmod 600 \(Self.quoted(path))"
    case .notAKey(let path):
      "\(path) isn't a key file: its first line should be \"\(KeyFile.header)\"; "
        + "make one with witan keygen"
    case .otherVersion(let path):
      "\(path) is a key file of another version: its first line should be \"\(KeyFile.header)\"; "
        + "use the witan that wrote it"
    case .wrongLength(let path, let found):
      "\(path) has \(Self.amount(found)) where a key file has \(KeyFile.byteCount); "
        + "restore it from a copy"
    case .wrongLine(let path, let line, let name):
      "\(path), line \(line): should be \"\(name)\", a space and 64 hexadecimal digits; "
        + "restore it from a copy"
    case .damaged(let path):
      "\(path) is damaged: its checksum isn't that of its contents; restore it from a copy"
    case .mismatched(let path):
      "\(path) holds a seed and a public key that don't belong together; restore it from a copy"
    case .system(let step, let path, let code):
      "can't \(step) \(path): \(String(cString: witan_strerror(code)))\(Self.advice(code, step, path))"
    }
  }

  private static func advice(_ code: Int32, _ step: String, _ path: String) -> String {
    switch code {
    case WITAN_ENOENT where step == "create": "; create its folder first"
    case WITAN_ENOENT: "; make one with witan keygen --out \(quoted(path))"
    case WITAN_EACCES: "; run as the user whose key it is"
    case WITAN_ENOSPC: "; free some space on its disk"
    default: ""
    }
  }

  private static func exposure(_ mode: UInt32) -> String {
    switch (mode & 0o004 != 0, mode & 0o022 != 0) {
    case (true, true): "read and changed"
    case (_, true): "changed"
    case (true, _): "read"
    default: "executed"
    }
  }

  private static func octal(_ mode: UInt32) -> String {
    let digits = String(mode, radix: 8)
    return String(repeating: "0", count: max(0, 4 - digits.count)) + digits
  }

  private static func amount(_ bytes: Int) -> String {
    switch bytes {
    case 1: "1 byte"
    case ..<4096: "\(bytes) bytes"
    default: "4096 bytes or more"
    }
  }

  /// The path, quoted for a shell.
  private static func quoted(_ path: String) -> String {
    let path = path.hasPrefix("-") ? "./" + path : path
    let plain = path.allSatisfy {
      $0.isASCII && ($0.isLetter || $0.isNumber || "-./_".contains($0))
    }
    if plain, !path.isEmpty { return path }
    let parts = path.split(separator: "'", omittingEmptySubsequences: false)
    return "'" + parts.joined(separator: "'\\''") + "'"
  }
}
