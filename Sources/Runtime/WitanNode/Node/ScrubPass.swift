import Witan
import WitanText

/// One slow walk of the ``Scrubber`` through a state.
struct ScrubPass {
  enum Outcome: Equatable {
    case whole(bytes: Int)
    /// A page is lost. The walk ends there, because the repair looks for all others.
    case damaged
    case abandoned
  }

  /// The walk works for about this long, and then pauses.
  private static let slice: Micros = .milliseconds(2)
  /// It takes a twentieth of the time of one processor and of the disk.
  private static let pausePerWork: UInt64 = 19

  private let storage: any NodeStorage
  /// Nil for a custom storage, which has no other way to read than `page`.
  private let segments: SegmentStore?
  private let published: PublishedState
  private let log: LogFunction
  /// Sleeps until an uptime. Returns false if the walk has to end.
  private let pause: (Micros) -> Bool
  private var cursor = SegmentStore.DiskCursor()
  private var resumed = SystemClock.uptime
  /// The files whose damage was logged.
  private var logged: Set<String> = []

  init(
    _ storage: any NodeStorage, published: PublishedState, log: @escaping LogFunction,
    pause: @escaping (Micros) -> Bool
  ) {
    self.storage = storage
    segments = (storage as? DataFolder)?.segments
    self.published = published
    self.log = log
    self.pause = pause
  }

  mutating func run(from roots: [Digest], readingLeaves: Bool) -> Outcome {
    var bytes = 0
    do {
      try Page.walk(from: roots) { digest, hasLinks in
        try pace()
        if !hasLinks, !readingLeaves, let size = segments?.size(of: digest) {
          bytes += size
          return nil
        }
        let page = try read(digest, isFromDisk: readingLeaves)
        bytes += page.bytes.count
        return page
      }
      return .whole(bytes: bytes)
    } catch is StateError {
      return .damaged
    } catch is CancellationError {
      return .abandoned
    } catch {
      log(.error, "can't check the stored state: \(error)")
      return .abandoned
    }
  }

  private mutating func pace() throws(CancellationError) {
    let now = SystemClock.uptime
    guard now - resumed >= Self.slice else { return }
    guard pause(now + (now - resumed) * Self.pausePerWork) else { throw CancellationError() }
    resumed = SystemClock.uptime
  }

  private mutating func read(_ digest: Digest, isFromDisk: Bool) throws -> Page {
    guard let segments, isFromDisk else {
      if let page = storage.page(digest), page.digest == digest { return page }
      throw recordLoss(of: digest)
    }
    if let page = try segments.pageOnDisk(digest, &cursor) { return page }
    guard let page = segments.page(digest) else { throw recordLoss(of: digest) }
    // The file cache still has the page. The repair would read that copy, and find nothing to do.
    if let file = segments.file(of: digest), logged.insert(file).inserted {
      log(.error, "\(file.quotedPath) is damaged: the node writes its pages again from memory")
    }
    published.update { $0.damagedPages += 1 }
    try segments.write([page], deleting: [])
    return page
  }

  private func recordLoss(of digest: Digest) -> StateError {
    let error = StateError.missing(digest)
    let place = segments.map {
      $0.file(of: digest).map { "; its file is \($0.quotedPath)" }
        ?? "; its file is missing, or has a damaged list of pages"
    }
    log(.error, "\(error)\(place ?? "")")
    return error
  }
}
