/// The system calls for all files of a ``DataFolder``. Tests replace them, so that they can cut the
/// power at each one.
package protocol FileSystem: Sendable {
  /// Does nothing if the folder exists.
  func makeFolder(_ path: String) throws
  /// Makes the names in a folder durable.
  func syncFolder(_ path: String) throws
  /// The sorted names in a folder. Throws if it doesn't exist.
  func names(in path: String) throws -> [String]
  /// Nil if the path leads to nothing.
  func status(of path: String) -> FileStatus?

  /// Throws if the file exists.
  func create(_ path: String) throws -> any OpenFile
  /// Nil if the path doesn't lead to a plain file. A folder may come from a stranger, and opening a
  /// pipe or a device could hang.
  func open(_ path: String, for access: FileAccess) throws -> (any OpenFile)?
  /// Like `open`, for reads that bypass the system's file cache.
  func openUncached(_ path: String) throws -> (any ReadableFile)?
  /// Replaces the target, if it exists.
  func rename(_ path: String, to target: String) throws
  /// Deletes a file or an empty folder, if it can.
  func delete(_ path: String)

  /// Locks a file, which is created if necessary, for as long as the result exists. Nil if it is
  /// already locked.
  func lock(_ path: String) throws -> AnyObject?
  func isLocked(_ path: String) -> Bool
}

package enum FileAccess: Sendable { case reading, writing }

package struct FileStatus: Sendable {
  package var size = 0
  /// Whether the path's last name is a symbolic link. The other properties are those of its target.
  package var isLink = false
  package var isWritableByOthers = false

  package init(size: Int = 0) { self.size = size }
}

package protocol ReadableFile: AnyObject {
  /// Nil unless all bytes can be read.
  func read(_ count: Int, at offset: Int) -> [UInt8]?
}

/// An open file. Several threads may read it while one writes.
package protocol OpenFile: ReadableFile, Sendable {
  /// The name that errors mention.
  var path: String { get set }
  var size: Int { get }
  /// Whether the file has lost its name, so that a restart wouldn't find it.
  var isDeleted: Bool { get }
  func contents() throws -> [UInt8]
  func write(_ bytes: [UInt8], at offset: Int) throws
  /// Allocates space, and extends the file with zeros if necessary.
  func reserve(_ range: Range<Int>) throws
  /// Makes the bytes and the size durable. Don't try again after an error.
  func sync() throws
  /// Closing a deleted file frees its space, which can take longer than a view timeout.
  func closeInBackground()
}

extension FileSystem {
  /// Writes a new file, and gives it its name only when it is complete and durable.
  @discardableResult
  package func replace<Result>(
    _ name: String, in folder: String, _ write: (any OpenFile) throws -> Result
  ) throws -> Result {
    let path = "\(folder)/\(name)"
    let unfinished = "\(path).new"
    delete(unfinished)
    let file = try create(unfinished)
    let result: Result
    do {
      result = try write(file)
      try file.sync()
    } catch {
      delete(unfinished)
      throw error
    }
    try rename(unfinished, to: path)
    file.path = path
    try syncFolder(folder)
    return result
  }

  /// Renames a file, if it exists, to `PATH.REASON-1` or the next number that is free.
  func moveAside(_ path: String, as reason: String) throws {
    guard status(of: path) != nil else { return }
    let free = (1...).lazy.map { "\(path).\(reason)-\($0)" }.first { status(of: $0) == nil }
    try rename(path, to: free ?? path)
  }

  /// The contents of a file. Nil if it is missing, unreadable, or larger than the limit.
  func contents(of path: String, limit: Int) -> [UInt8]? {
    guard let file = try? open(path, for: .reading), file.size <= limit else { return nil }
    return try? file.contents()
  }
}
