// Only Linux lets a test observe the syncs of libraries.
#if os(Linux)
  import CWitanInterception
  import Foundation
  import Synchronization

  /// A real folder, with a record of the contents that would survive a power failure.
  ///
  /// The model is that of POSIX: a file's bytes are durable after a sync of the file, and its name
  /// after a sync of its folder. Until then each sector and each name may be old or new. A write with
  /// `O_DSYNC` syncs only its own bytes.
  final class WatchedFolder: Sendable {
    struct Contents {
      var files: [ino_t: Data] = [:]
      var folders: [ino_t: [String: ino_t]] = [:]
    }

    /// The state at an instant at which the power may fail.
    struct Instant {
      var root: ino_t = 0
      var durable = Contents()
      var current = Contents()
    }

    private struct State {
      var now = Instant()
      var beforeSyncs: [Instant] = []
      /// Open descriptors keep the system from reusing the numbers of deleted files.
      var descriptors: [ino_t: Int32] = [:]
    }

    private static let all = Mutex<[WatchedFolder]>([])
    private let state = Mutex(State())
    private let base =
      URL(filePath: NSTemporaryDirectory()).resolvingSymlinksInPath().path + "/witan-\(UUID())"

    var path: String { base + "/data" }
    /// The place for the contents after a power failure.
    var recoveryPath: String { base + "/recovered" }

    init() throws {
      try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
      Self.all.withLock { $0.append(self) }
      witan_observe_syncs {
        WatchedFolder.observeSync(of: $0, in: $2 < 0 ? nil : Int($1)..<Int($1 + $2))
      }
    }

    func remove() {
      Self.all.withLock { $0.removeAll { $0 === self } }
      state.withLock { for descriptor in $0.descriptors.values { close(descriptor) } }
      try? FileManager.default.removeItem(atPath: base)
    }

    /// The present, and the instants before each sync since the last call.
    func takeInstants() -> (now: Instant, beforeSyncs: [Instant]) {
      state.withLock { state in
        defer { state.beforeSyncs = [] }
        state.now.root = Self.scan(path, into: &state) ?? 0
        return (state.now, state.beforeSyncs)
      }
    }

    /// `range` is nil for the whole file.
    private static func observeSync(of descriptor: Int32, in range: Range<Int>?) -> Bool {
      let folders = all.withLock { $0 }
      var status = stat()
      guard !folders.isEmpty, fstat(descriptor, &status) == 0,
        let path = try? FileManager.default.destinationOfSymbolicLink(
          atPath: "/proc/self/fd/\(descriptor)"),
        let folder = folders.first(where: { path.hasPrefix($0.base) })
      else { return false }
      guard path.hasPrefix(folder.path) else { return true }
      let number = status.st_ino
      folder.state.withLock { state in
        state.now.root = scan(folder.path, into: &state) ?? 0
        state.beforeSyncs.append(state.now)
        var synced = state.now.current.files[number]
        if let range, let bytes = synced?[range] {
          var durable = state.now.durable.files[number] ?? Data()
          durable.count = max(durable.count, range.upperBound)
          durable[range] = bytes
          synced = durable
        }
        state.now.durable.files[number] = synced
        state.now.durable.folders[number] = state.now.current.folders[number]
      }
      return true
    }

    private static func scan(_ path: String, into state: inout State) -> ino_t? {
      var status = stat()
      guard lstat(path, &status) == 0, [S_IFDIR, S_IFREG].contains(status.st_mode & S_IFMT) else {
        return nil
      }
      let number = status.st_ino
      if state.descriptors[number] == nil {
        state.descriptors[number] = open(path, O_RDONLY | O_CLOEXEC)
      }
      guard status.st_mode & S_IFMT == S_IFDIR else {
        state.now.current.files[number] = FileManager.default.contents(atPath: path)
        return number
      }
      var entries: [String: ino_t] = [:]
      for name in (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? [] {
        entries[name] = scan("\(path)/\(name)", into: &state)
      }
      state.now.current.folders[number] = entries
      return number
    }
  }

  extension WatchedFolder.Instant {
    /// Files by their path in the folder; nil is a subfolder.
    typealias Image = [String: Data?]

    /// The contents after a power failure. The closures decide which unsynced changes survive.
    func image(keepsName: () -> Bool, keepsSector: () -> Bool) -> Image {
      var image = Image()
      var waiting = [(path: "", number: root)]
      while let (path, number) = waiting.popLast() {
        guard let new = current.folders[number] else {
          image[path] = .some(contents(of: number, keepsSector))
          continue
        }
        image[path] = .some(nil)
        let old = durable.folders[number] ?? [:]
        for name in Set(old.keys).union(new.keys).sorted() {
          if let entry = (keepsName() ? new : old)[name] {
            waiting.append(("\(path)/\(name)", entry))
          }
        }
      }
      return image
    }

    private func contents(of number: ino_t, _ keepsSector: () -> Bool) -> Data {
      var data = durable.files[number] ?? Data()
      let new = current.files[number] ?? Data()
      guard data != new else { return data }
      if keepsSector() { data.count = new.count }
      let size = min(data.count, new.count)
      for start in stride(from: 0, to: size, by: 512) where keepsSector() {
        let sector = start..<min(start + 512, size)
        data[sector] = new[sector]
      }
      return data
    }
  }
#endif
