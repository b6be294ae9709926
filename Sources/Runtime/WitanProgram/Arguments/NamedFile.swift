import CWitanSystem
import WitanSystem
import WitanText

/// A file or folder named on the command line.
struct NamedFile: Hashable, Sendable {
  let parameter: ParameterSyntax
  let path: String

  /// Throws if a command would overwrite a key, or a file that it reads, under whatever path.
  static func check(_ files: [NamedFile]) throws(WitanError) {
    let read = Set(
      files.filter { !$0.parameter.isWritten }.flatMap { file in
        // Claims named "-" come from standard input, which may be a file.
        [file.path == "-" ? "/dev/stdin" : file.path]
          + file.parameter.filesInFolder.map { "\(file.path)/\($0)" }
      }.compactMap(identity))
    for file in files where file.parameter.isWritten {
      guard let identity = identity(of: file.path) else { continue }
      let isKey = (try? TextFile.read(file.path, limit: 1 << 10))?.hasPrefix("witan-key ") == true
      guard isKey || read.contains(identity) else { continue }
      throw WitanError(
        "--\(file.parameter.name) \(file.path.quotedPath) would overwrite \(isKey ? "a key" : "a file that is read")",
        remedy: "give another name")
    }
  }

  /// The device and inode of a regular file. Devices such as a terminal can be read and written.
  private static func identity(of path: String) -> [UInt64]? {
    let status = witan_stat(path)
    return status.isRegular ? [status.device, status.inode] : nil
  }
}
