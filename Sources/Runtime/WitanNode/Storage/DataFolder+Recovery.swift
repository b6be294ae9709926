import Witan
import WitanText

/// The sources and the data of a successor network.
extension DataFolder {
  /// The name of a backup's journal.
  static let backupName = "journal.backup"

  /// The blocks and pages in the folder or backup, as far as they can be read. Another process may
  /// run the node. A node moves a journal aside when it distrusts it; such journals are read, too,
  /// unless you exclude them.
  public func readSource(includingDistrusted: Bool = true) throws -> Succession.Source {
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
      throw WitanError(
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
    } catch let error as WitanError where error.cause == .damage { return (records, false) }
    return (records, true)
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
    return try write(
      succession, with: application, members: members, adjusting: adjust, to: openSegments())
  }

  /// Adds the successor's pages to the state, and then replaces the journal.
  func write(
    _ succession: Succession, with application: Deployment, members: [Member]? = nil,
    adjusting adjust: (inout Parameters) -> Void = { _ in }, to store: SegmentStore
  ) throws -> Genesis {
    var batch = SegmentStore.Batch(for: store)
    let (genesis, journal) = try succession.perform(
      with: application, members: members, adjusting: adjust
    ) { try batch.add($0) }
    try batch.write()
    try writeRecordFile(
      "journal", with: [Journal.Owner(successor: genesis.digest).record] + journal.map(\.encoded))
    try remember(genesis)
    return genesis
  }

  func prepareEmpty() throws {
    try prepare()
    guard try system.names(in: path).allSatisfy({ $0 == "lost+found" }) else {
      throw WitanError("\(path.quotedPath) isn't empty", remedy: "give a new folder")
    }
  }
}
