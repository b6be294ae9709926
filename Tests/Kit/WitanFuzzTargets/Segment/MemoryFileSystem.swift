import Synchronization
import Witan
import WitanDraw
import WitanNode

/// A disk in memory, which knows what a power failure could undo. Paths are relative to its root.
package final class MemoryFileSystem: FileSystem {
  /// The error of each call after the process has ended.
  package struct ProcessEndedError: Error {}

  private final class Inode: OpenFile, @unchecked Sendable {
    // Unchecked: tests use one thread.
    unowned let system: MemoryFileSystem
    var path: String
    var bytes: [UInt8] = []
    var durable: [UInt8] = []

    init(_ path: String, on system: MemoryFileSystem) {
      self.path = path
      self.system = system
    }

    var size: Int { bytes.count }
    var isDeleted: Bool { system.state.withLock { !$0.files.values.contains { $0 === self } } }

    func read(_ count: Int, at offset: Int) -> [UInt8]? {
      offset + count <= bytes.count ? Array(bytes[offset..<offset + count]) : nil
    }

    func contents() throws -> [UInt8] { try system.call { _ in bytes } }

    func write(_ added: [UInt8], at offset: Int) throws {
      let room = try system.call(\.room)
      bytes += [UInt8](repeating: 0, count: max(0, offset - bytes.count))
      let written = added.prefix(room + bytes.count - offset)
      bytes.replaceSubrange(offset..<min(bytes.count, offset + written.count), with: written)
      if written.count < added.count { throw DiskFullError("the disk is full") }
    }

    func reserve(_ range: Range<Int>) throws {
      let room = try system.call(\.room)
      let missing = max(0, range.upperBound - bytes.count)
      // A real disk keeps the blocks that it has allocated before it became full.
      bytes += [UInt8](repeating: 0, count: min(missing, room - room % system.sectorBytes))
      if bytes.count < range.upperBound { throw DiskFullError("the disk is full") }
    }

    func sync() throws { try system.call { _ in durable = bytes } }
    func closeInBackground() {}
  }

  private enum Entry {
    case folder
    case file(Inode)
  }

  private struct State {
    var entries: [String: Entry] = [:]
    var durableEntries: [String: Entry] = [:]
    var capacity = 1 << 40
    var callsLeft = Int.max

    var files: [String: Inode] {
      entries.compactMapValues { if case .file(let file) = $0 { file } else { nil } }
    }

    var room: Int { max(0, files.values.reduce(capacity) { $0 - $1.size }) }
  }

  private final class Lock {}

  /// The unit that the disk writes as a whole.
  private let sectorBytes: Int
  private let state = Mutex(State())

  package init(sectorBytes: Int = 64) { self.sectorBytes = sectorBytes }

  private func call<Value>(_ body: (State) throws -> Value) throws -> Value {
    try change { try body($0) }
  }

  private func change<Value>(_ body: (inout State) throws -> Value) throws -> Value {
    try state.withLock { state in
      guard state.callsLeft > 0 else { throw ProcessEndedError() }
      state.callsLeft -= 1
      return try body(&state)
    }
  }

  /// The folder that has a path's last name. The root's path is empty.
  private static func parent(of path: String) -> String {
    String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
  }

  // MARK: Faults

  /// Ends the process before a later system call, until this is called again.
  package func end(afterCalls count: Int) { state.withLock { $0.callsLeft = count } }

  package func limitCapacity(to bytes: Int) { state.withLock { $0.capacity = bytes } }

  /// Each change of a name, of a file's size and of a sector that wasn't synced may be undone.
  package func cutPower(_ draw: inout Draw) {
    state.withLock { state in
      var kept: [String: Entry] = [:]
      // A folder comes before the names in it, which are lost with it.
      for path in Set(state.entries.keys).union(state.durableEntries.keys).sorted()
      where Self.parent(of: path).isEmpty || kept[Self.parent(of: path)] != nil {
        kept[path] = draw.chance(0.5) ? state.entries[path] : state.durableEntries[path]
        if case .file(let file)? = kept[path] { loseUnsyncedData(of: file, &draw) }
      }
      state.entries = kept
      state.durableEntries = kept
    }
  }

  private func loseUnsyncedData(of file: Inode, _ draw: inout Draw) {
    guard file.bytes != file.durable else { return }
    var size = file.size
    if draw.chance(0.5) {
      let sectors = draw.integer(in: 0...file.size) / sectorBytes
      size = max(file.durable.count, sectors * sectorBytes)
    }
    let old = file.durable + [UInt8](repeating: 0, count: file.size - file.durable.count)
    let loss = draw.pick([0, 0.2, 1]) ?? 1
    for start in stride(from: 0, to: size, by: sectorBytes) {
      let sector = start..<min(size, start + sectorBytes)
      if file.bytes[sector] != old[sector], draw.chance(loss) { file.bytes[sector] = old[sector] }
    }
    file.bytes.removeLast(file.size - size)
    file.durable = file.bytes
  }

  /// The content of each file, by its path.
  package var files: [String: [UInt8]] { state.withLock { $0.files.mapValues(\.bytes) } }

  /// Changes or creates a file behind the store's back.
  package func replace(_ path: String, with bytes: [UInt8]) {
    state.withLock { state in
      let file = state.files[path] ?? Inode(path, on: self)
      file.bytes = bytes
      file.durable = bytes
      state.entries[Self.parent(of: path)] = .folder
      state.entries[path] = .file(file)
    }
  }

  /// Changes a file on the disk, while the file cache keeps its former content.
  package func damageDisk(under path: String, _ change: (inout [UInt8]) -> Void) {
    if let file = state.withLock({ $0.files[path] }) { change(&file.durable) }
  }

  // MARK: System calls

  package func makeFolder(_ path: String) throws { try change { $0.entries[path] = .folder } }

  package func syncFolder(_ path: String) throws {
    let folder = path.hasSuffix("/..") ? Self.parent(of: Self.parent(of: path)) : path
    try change { state in
      for name in Set(state.entries.keys).union(state.durableEntries.keys)
      where Self.parent(of: name) == folder {
        state.durableEntries[name] = state.entries[name]
      }
    }
  }

  package func names(in path: String) throws -> [String] {
    try call { state in
      guard state.entries[path] != nil else {
        throw FindingError("missing", "\(path) doesn't exist")
      }
      return state.entries.keys.filter { Self.parent(of: $0) == path }
        .map { String($0.dropFirst(path.count + 1)) }.sorted()
    }
  }

  package func status(of path: String) -> FileStatus? {
    state.withLock { state in
      state.entries[path].map { _ in FileStatus(size: state.files[path]?.size ?? 0) }
    }
  }

  package func create(_ path: String) throws -> any OpenFile {
    try change { state in
      guard state.entries[path] == nil else { throw FindingError("overwrite", "\(path) exists") }
      let file = Inode(path, on: self)
      state.entries[path] = .file(file)
      return file
    }
  }

  package func open(_ path: String, for access: FileAccess) throws -> (any OpenFile)? {
    try call { $0.files[path] }
  }

  package func openUncached(_ path: String) throws -> (any ReadableFile)? {
    try call { state in
      state.files[path].map { file in
        let copy = Inode(path, on: self)
        copy.bytes = file.durable
        return copy
      }
    }
  }

  package func rename(_ path: String, to target: String) throws {
    try change { $0.entries[target] = $0.entries.removeValue(forKey: path) }
  }

  package func delete(_ path: String) { try? change { $0.entries[path] = nil } }

  /// Only one process uses this disk at a time.
  package func lock(_ path: String) throws -> AnyObject? { Lock() }
  package func isLocked(_ path: String) -> Bool { false }
}

extension SegmentStore.Limits {
  /// Segments that are so small that few writes need many of them.
  package static var small: Self {
    var limits = Self()
    limits.segmentBytes = 1_000
    limits.openFiles = 4
    return limits
  }
}

extension SegmentStore {
  package convenience init(on system: MemoryFileSystem, isReadOnly: Bool = false) throws {
    try self.init("state", isReadOnly: isReadOnly, on: system, limits: .small)
  }
}
