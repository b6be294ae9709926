import Witan
import WitanText

/// Backups, and the data of a successor network.
extension DataFolder {
  /// The name of a backup's journal.
  static let backupName = "journal.backup"

  /// The blocks and pages in the folder or backup, as far as they can be read. Another process may
  /// run the node. A node moves a journal aside when it distrusts it; such journals are read, too,
  /// unless you exclude them.
  public func readHistory(includingDistrusted: Bool = true) throws -> Succession.Source {
    let names = try system.names(in: path)
    var records: [Journal.Record] = []
    for name in names.reversed()
    where name == "journal" || name == Self.backupName
      || includingDistrusted && name.hasPrefix("journal.distrusted")
    {
      records += try journal(name).records.compactMap { try? Journal.Record(decoding: $0) }
    }
    let pages = names.contains("state") ? try? openSegments(isReadOnly: true) : nil
    guard !records.isEmpty || pages != nil else {
      throw Diagnostic(
        "it has neither a journal nor a state", remedy: "give a node's data folder, or a backup",
        in: path)
    }
    return Succession.Source(records: records, pages: pages ?? MemoryPages())
  }

  /// Whether a node runs on the folder.
  package var isInUse: Bool { system.isLocked(file("lock")) }

  /// The records up to the first damage, or a write in progress.
  package func journal(_ name: String) throws -> (records: [[UInt8]], isWhole: Bool) {
    var records: [[UInt8]] = []
    do {
      try readRecordFile(name) { records += $0 }
    } catch let error as Diagnostic where error.cause == .damage { return (records, false) }
    return (records, true)
  }

  /// Copies the latest certified state and the blocks after it to a new folder, and returns the
  /// sequence of that state. Another process may run the node.
  public func backUp(to target: String) throws -> SequenceNumber {
    guard try system.names(in: path).contains("journal") else {
      throw Diagnostic("it has no journal", remedy: "give a node's data folder", in: path)
    }
    let backup = DataFolder(target, on: system, limits: limits)
    var copy: SegmentStore?
    // A running node deletes segments meanwhile, so the first round may lack pages of its state. Each
    // further one takes the latest state, and is short, because it copies only the new pages.
    for _ in 0..<8 {
      let (records, isWhole) = try journal("journal")
      let state = Journal.Recovery(records.compactMap { try? Journal.Record(decoding: $0) })
        .foundation?.summary
      guard isWhole, let state else { continue }
      if copy == nil { try backup.prepareEmpty() }
      let pages = try copy ?? backup.openSegments()
      copy = pages
      try openSegments(isReadOnly: true).copyMissingPages(to: pages)
      let roots = [state.applicationRoot, state.systemRoot]
      guard roots.allSatisfy({ (try? StateMap.visit($0, in: pages) { _ in }) != nil }) else {
        continue
      }
      try backup.writeRecordFile(Self.backupName, with: records)
      if let genesis { try backup.remember(genesis) }
      return state.sequence
    }
    // Without its journal, the copy is no backup, and would only keep the folder from being used again.
    if copy != nil { TextFile.deleteFolder("\(target)/state") }
    throw Diagnostic.environment(
      "\(path.quotedPath) is damaged, or has no certified state",
      remedy: "try again some seconds after the first request, or back up another node")
  }

  /// Fills this folder, which must be new, for a member of a successor network, and returns that
  /// network's genesis. Each member does this once, from the same sources, and gets the same
  /// genesis.
  public func recover(
    _ succession: Succession, with application: Deployment, members: [Member]? = nil,
    adjusting adjust: (inout Parameters) -> Void = { _ in }
  ) throws -> Genesis {
    try succession.check(application)
    try prepareEmpty()
    let store = try openSegments()
    return try write(succession, with: application, members: members, adjusting: adjust) {
      try store.write($0, deleting: [])
    }
  }

  /// Adds the successor's pages to the state, and then replaces the journal.
  func write(
    _ succession: Succession, with application: Deployment, members: [Member]? = nil,
    adjusting adjust: (inout Parameters) -> Void = { _ in }, storing store: ([Page]) throws -> Void
  ) throws -> Genesis {
    var batch: [Page] = []
    var bytes: Int = 0
    let (genesis, journal) = try succession.perform(
      with: application, members: members, adjusting: adjust
    ) { page in
      batch.append(page)
      bytes += page.bytes.count
      guard bytes > 32 << 20 else { return }
      try store(exchange(&batch, with: []))
      bytes = 0
    }
    try store(batch)
    try writeRecordFile(
      "journal", with: [Journal.Owner(successor: genesis.digest).record] + journal.map(\.encoded))
    try remember(genesis)
    return genesis
  }

  func prepareEmpty() throws {
    try prepare()
    guard try system.names(in: path).allSatisfy({ $0 == "lost+found" }) else {
      throw Diagnostic("\(path.quotedPath) isn't empty", remedy: "give a new folder")
    }
  }
}
