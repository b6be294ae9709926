import CWitanSystem
import Witan
import WitanText

/// Checks, copies and repairs the latest certified state of a folder.
extension DataFolder {
  /// The result of reading each page of a state.
  package struct StateCheck: Sendable {
    /// The block after which the state was saved.
    package let sequence: SequenceNumber
    /// The size of the intact pages.
    package var bytes = 0
    /// The number of missing or damaged pages. The pages below them aren't counted.
    package var lostPages = 0
    /// Empty if the lost pages were in a file that is missing.
    package var damagedFiles: [String] = []

    /// Nil if the state is whole.
    package var problem: String? {
      guard lostPages > 0 else { return nil }
      let place =
        damagedFiles.isEmpty
        ? "a file is missing"
        : "the damage is in \(damagedFiles.map(\.quotedPath).listed(by: "and"))"
      let pages = lostPages == 1 ? "1 page" : "\(Human.count(lostPages)) pages"
      return "\(pages) of the state after block \(sequence) can't be read: \(place)"
    }
  }

  private struct CertifiedState {
    let summary: CheckpointSummary
    let owner: [UInt8]?
    let journal: Journal.Recovery
    let pages: SegmentStore
  }

  /// The records of the journal of a node or a backup, or nil if there is none. Throws if it is
  /// damaged. Another process may run the node.
  package func readWholeJournal() throws -> [[UInt8]]? {
    let names = ["journal", Self.backupName]
    guard let name = names.first(where: { system.status(of: file($0)) != nil }) else { return nil }
    // A write in progress can look like damage.
    for _ in 0..<8 {
      if case (let records, isWhole: true) = try journal(name) { return records }
    }
    throw Self.damage(
      "\(file(name).quotedPath) is damaged",
      remedy: "check the disk; after a restart, the node joins again without its journal")
  }

  /// Opens the latest certified state, or returns nil if there is none. Throws if the journal is
  /// damaged.
  ///
  /// Another process may run the node, and delete segments. So all of them are held open, which
  /// keeps them readable for as long as a walk takes. The node can still delete one between the
  /// reading of the journal and the opening of the segments, and then this begins again.
  private func openCertifiedState() throws -> CertifiedState? {
    var limits = limits.segments
    limits.openFiles = .max
    _ = witan_raise_file_limit()
    var missingBefore: Set<Digest> = []
    for _ in 0..<8 {
      guard let records = try readWholeJournal() else {
        throw WitanError("it has no journal", remedy: "give a node's data folder", in: path)
      }
      let journal = Journal.Recovery(records.compactMap { try? Journal.Record(decoding: $0) })
      guard let summary = journal.foundation?.summary else { return nil }
      let pages = try SegmentStore(file("state"), isReadOnly: true, on: system, limits: limits)
      let missing = pages.missingPages(under: summary.roots)
      guard !missing.isEmpty, missing.isDisjoint(with: missingBefore) else {
        let owner = records.first.flatMap { $0.starts(with: Journal.Owner.tag) ? $0 : nil }
        return CertifiedState(summary: summary, owner: owner, journal: journal, pages: pages)
      }
      missingBefore = missing
    }
    throw WitanError.environment(
      "the state in \(path.quotedPath) changes too quickly", remedy: "stop its node for a moment")
  }

  private static func damage(_ problem: String, remedy: String) -> WitanError {
    var damage = WitanError.environment(problem, remedy: remedy)
    damage.cause = .damage
    return damage
  }

  // MARK: Checking

  /// Reads each page of the latest certified state from the disk. Another process may run the node.
  /// Nil if there is no such state. `progress` gets the bytes read, and those of all segments.
  package func checkState(progress: (_ done: Int, _ total: Int) -> Void = { _, _ in }) throws
    -> StateCheck?
  {
    guard let state = try openCertifiedState() else { return nil }
    let total = state.pages.usage.diskBytes
    return try check(state) { progress($0, total) }
  }

  private func check(_ state: CertifiedState, progress: (Int) -> Void = { _ in }) throws
    -> StateCheck
  {
    var check = StateCheck(sequence: state.summary.sequence)
    var cursor = SegmentStore.DiskCursor()
    var files: Set<String> = []
    var isAnyUnlisted = false
    try Page.walk(from: state.summary.roots) { digest, _ in
      guard let page = try state.pages.pageOnDisk(digest, &cursor) else {
        check.lostPages += 1
        if let file = state.pages.file(of: digest) {
          files.insert(file)
        } else {
          isAnyUnlisted = true
        }
        return nil
      }
      check.bytes += page.bytes.count
      progress(check.bytes)
      return page
    }
    if isAnyUnlisted { files.formUnion(state.pages.filesWithDamagedLists()) }
    check.damagedFiles = files.sorted()
    return check
  }

  // MARK: Backups

  /// Copies the latest certified state and the blocks after it to a new folder, and returns the
  /// sequence of that state. Another process may run the node.
  public func backUp(to target: String) throws -> SequenceNumber {
    guard let state = try openCertifiedState() else {
      throw WitanError.environment(
        "\(path.quotedPath) has no certified state",
        remedy: "try again some seconds after the first request, or back up another node")
    }
    let backup = DataFolder(target, on: system, limits: limits)
    try backup.prepareEmpty()
    do {
      try copy(state, to: backup)
    } catch {
      // An incomplete copy would only keep the folder from being used again.
      let pages = backup.file("state")
      for name in (try? system.names(in: pages)) ?? [] { system.delete("\(pages)/\(name)") }
      system.delete(pages)
      guard error is StateError else { throw error }
      throw Self.damage(
        try check(state).problem ?? "\(error)",
        remedy: "back up another node, and check this one with witan node doctor")
    }
    if let genesis { try backup.remember(genesis) }
    return state.summary.sequence
  }

  private func copy(_ state: CertifiedState, to backup: DataFolder) throws {
    let pages = try backup.openSegments()
    var batch = SegmentStore.Batch(for: pages)
    func copy(_ roots: [Digest]) throws {
      try Page.walk(from: roots) { digest, _ in
        guard pages.size(of: digest) == nil else { return nil }
        guard let page = state.pages.page(digest) else { throw StateError.missing(digest) }
        try batch.add(page)
        return page
      }
      try batch.write()
    }
    try copy(state.summary.roots)
    // The states that no quorum has certified show where members differ. The node may already have
    // deleted one, if it has replaced it.
    for roots in state.journal.uncertifiedRoots {
      do { try copy(roots) } catch is StateError {}
    }
    // Earlier blocks are left out, because they have the content of rows that were deleted since.
    let records = state.journal.compacted.map(\.encoded)
    try backup.writeRecordFile(Self.backupName, with: [state.owner].compactMap(\.self) + records)
  }

  // MARK: Repairs

  /// Adds the pages that the latest certified state has lost, as far as the sources have them.
  /// Returns their number, and the check of the state afterwards. The node must be stopped.
  package func repairState(from sources: [DataFolder]) throws -> (added: Int, check: StateCheck) {
    let others = try sources.map { try $0.readSource().pages }
    guard try system.names(in: path).contains("journal") else {
      throw WitanError("it has no journal", remedy: "give a node's data folder first", in: path)
    }
    guard let lock = try system.lock(file("lock")) else {
      throw WitanError("its node is running", remedy: "stop it first", in: path)
    }
    defer { withExtendedLifetime(lock) {} }
    guard let state = try openCertifiedState() else {
      throw WitanError("it has no certified state", remedy: "repair another node", in: path)
    }
    // The pages go into new segments, so no file is overwritten.
    let pages = try openSegments()
    var batch = SegmentStore.Batch(for: pages)
    var cursor = SegmentStore.DiskCursor()
    var added = 0
    try Page.walk(from: state.summary.roots) { digest, _ in
      if let page = try state.pages.pageOnDisk(digest, &cursor) { return page }
      guard let page = others.lazy.compactMap({ $0.page(digest) }).first else { return nil }
      try batch.add(page)
      added += 1
      return page
    }
    try batch.write()
    let repaired = CertifiedState(
      summary: state.summary, owner: state.owner, journal: state.journal, pages: pages)
    return (added, try check(repaired))
  }
}

extension SegmentStore {
  /// Gathers pages, and writes about one segment at a time.
  struct Batch {
    private let store: SegmentStore
    private var pages: [Page] = []
    private var bytes = 0

    init(for store: SegmentStore) { self.store = store }

    mutating func add(_ page: Page) throws {
      pages.append(page)
      bytes += page.bytes.count
      if bytes >= store.limits.segmentBytes { try write() }
    }

    mutating func write() throws {
      bytes = 0
      try store.write(exchange(&pages, with: []), deleting: [])
    }
  }

  /// The pages under some roots that no segment lists. Only pages with links are read.
  fileprivate func missingPages(under roots: [Digest]) -> Set<Digest> {
    var missing: Set<Digest> = []
    Page.walk(from: roots) { digest, hasLinks in
      if size(of: digest) == nil { missing.insert(digest) }
      return hasLinks ? page(digest) : nil
    }
    return missing
  }
}
