import Witan

/// A node's storage, whose writes wait while the disk is full. The host doesn't vote until a write
/// is reported.
struct PatientStorage: PageStore {
  let storage: any NodeStorage
  let published: PublishedState
  let log: LogFunction

  func page(_ digest: Digest) -> Page? { storage.page(digest) }

  func digests(after digest: Digest, limit: Int) -> [Digest] {
    storage.digests(after: digest, limit: limit)
  }

  func write(_ pages: [Page], deleting deleted: [Digest]) throws {
    var storage = storage
    try waitingForSpace { try storage.write(pages, deleting: deleted) }
    publishIndexSize()
  }

  func publishIndexSize() {
    guard let folder = storage as? DataFolder else { return }
    published.update { [bytes = folder.usage.memoryBytes] in $0.indexBytes = bytes }
  }

  /// Repeats a write until there is space for it, or the node stops.
  func waitingForSpace<Result>(_ write: () throws -> Result) throws -> Result {
    var isFull = false
    while true {
      do {
        let result = try write()
        guard isFull else { return result }
        published.update { $0.isDiskFull = false }
        log(.notice, "the disk has space again: the node continues")
        return result
      } catch let error as DiskFullError where published.status.isRunning {
        if !isFull { log(.error, "\(error); the node doesn't vote until there is space") }
        isFull = true
        published.update { $0.isDiskFull = true }
        SystemClock.sleep(for: .milliseconds(500))
      }
    }
  }
}
