import WitanCrypto

/// Work on a replica's stored state that may take long. A ``StateWorker`` performs it.
public struct StateJob: Sendable {
  package enum Kind: Sendable {
    /// Hash and save the maps of a checkpoint, and collect some pages that neither they nor the
    /// kept roots contain. Nothing is collected without `kept`.
    case save([StateMap], kept: [Digest]?)
    /// Store fetched pages, and look for further missing ones: under the roots of a new target if
    /// there is one. `own` are the roots of an intact saved state. Collects when the target is complete.
    case fetch([Page], target: [Digest]?, own: [Digest], kept: [Digest])
  }

  /// The result of a job.
  public struct Done: Sendable {
    package let outcome: Outcome
    /// The store afterwards, because it may be a value.
    package let pages: any PageSource
  }

  package enum Outcome: Sendable {
    case saved(roots: [Digest])
    /// The pages to fetch in addition to earlier ones, and whether another job would find more.
    case missing([Digest], hasWork: Bool)
    case complete
    case damaged(StateFault)
  }

  package let kind: Kind

  package init(_ kind: Kind) { self.kind = kind }
}

/// Saves checkpoints, collects old pages and stores fetched ones. Use one for each run of a replica.
public struct StateWorker<Store: PageStore>: Sendable {
  /// The number of bytes that are written at once.
  private static var batchBytes: Int { 12 << 20 }

  public package(set) var store: Store
  private var collector = Collector()
  private var download = Download()
  /// The size of the pages that were written since the collector's last step, or were fetched since
  /// its last cycle.
  private var unswept = 0
  private let cache: PageCache?

  /// The host reads through a cache of `cacheBytes`. Jobs don't: they need to know what is on disk.
  public init(_ store: Store, cacheBytes: Int = 0) {
    (self.store, cache) = (store, cacheBytes > 0 ? PageCache(bytes: cacheBytes) : nil)
  }

  /// The pages with which the host starts.
  public var pages: any PageSource {
    cache.map { PageCache.Source(cache: $0, store: store) } ?? store
  }

  /// Returns when the job's writes are durable. Throws if the store does, unless it reports damage.
  public mutating func perform(_ job: StateJob) throws -> StateJob.Done {
    var outcome: StateJob.Outcome
    do {
      switch job.kind {
      case .save(let maps, let kept): outcome = .saved(roots: try save(maps, keeping: kept))
      case .fetch(let pages, let target, let own, let kept):
        outcome = try fetch(pages, target, own, keeping: kept)
      }
    } catch let fault as StateFault {
      (collector, download) = (Collector(), Download())
      outcome = .damaged(fault)
    }
    return StateJob.Done(outcome: outcome, pages: pages)
  }

  private mutating func save(_ maps: [StateMap], keeping kept: [Digest]?) throws -> [Digest] {
    var (batch, batchBytes): ([Page], Int) = ([], 0)
    var roots: [Digest] = []
    for var map in maps {
      map.reader = PageReader(store)
      let root = try map.save { page in
        collector.recordWritten(page)
        batch.append(page)
        batchBytes += page.bytes.count
        unswept += max(page.bytes.count, Page.capacity)
        guard batchBytes >= Self.batchBytes else { return }
        try store.write(batch, deleting: [])
        (batch, batchBytes) = ([], 0)
      }
      roots.append(root)
    }
    try store.write(batch, deleting: [])
    batch = []
    guard let kept else { return roots }
    download = Download()
    try collect(latest: roots, kept: kept)
    unswept = 0
    return roots
  }

  /// With 32 steps for each written page, garbage stays near an eighth of the kept pages.
  private mutating func collect(latest: [Digest], kept: [Digest]) throws {
    let budget = 1_024 + 32 * unswept / Page.capacity
    let garbage = try collector.step(latest: latest, kept: kept, budget: budget, in: store)
    for start in stride(from: 0, to: garbage.count, by: 6_144) {
      try store.write([], deleting: Array(garbage[start...].prefix(6_144)))
    }
  }

  private mutating func fetch(
    _ pages: [Page], _ target: [Digest]?, _ own: [Digest], keeping kept: [Digest]
  ) throws -> StateJob.Outcome {
    // The target may contain pages that the present cycle takes for garbage.
    collector = Collector()
    if !pages.isEmpty { try store.write(pages, deleting: []) }
    unswept += pages.reduce(0) { $0 + max($1.bytes.count, Page.capacity) }
    if let target { download.begin(target, own: own) }
    let missing = download.step(after: pages, own: own, in: store)
    guard download.isComplete else { return .missing(missing, hasWork: download.hasWork) }
    // A replica that chases the others may fetch many states without saving one.
    if !download.roots.isEmpty { try collect(latest: download.roots, kept: kept) }
    if !download.roots.isEmpty, collector.isIdle { unswept = 0 }
    download = Download()
    return .complete
  }
}
