import CWitanSystem
import Witan
import WitanText

/// Reads the history that nodes have kept, offline. It needs the genesis, and trusts no folder.
///
/// ```swift
/// let history = try History(Bank(administrator: admin), genesis: genesis, folders: paths)
/// print(try history.verify())
/// for entry in try history.entries() { print(try entry.get().kind) }
/// ```
///
/// Each call executes the blocks from the beginning, and blocks its thread until it is done.
/// `Documentation/Operate/History.md` explains what is verified.
public struct History: Sendable {
  /// A backup or a data folder whose certified state is the beginning, instead of the genesis.
  public var backup: String?
  /// A checkpoint that the history must contain. It excludes a forgery with the keys of former members.
  public var trusted: TrustedCheckpoint?
  /// The block at which to stop. By default the last one.
  public var lastBlock: SequenceNumber?
  /// Whether `verify` and `entries` check only the order and the signatures of the blocks. They then
  /// execute nothing, and so need no former revision.
  public var checksOnlyOrder = false
  /// The folder below which the state is stored meanwhile. By default that of temporary files.
  public var scratchFolder = witan_getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp"
  /// Gets the number of each block. An error that it throws ends the call.
  public var progress: @Sendable (SequenceNumber) throws -> Void = { _ in }
  package var system: any FileSystem = RealFileSystem()
  package var scheme = SignatureScheme.remembered(VerificationCache(capacity: 1 << 16))

  private let application: Deployment
  private let genesis: Genesis
  private let folders: [String]

  /// No node finishes a larger file, even with the largest blocks.
  private static let fileLimit = 256 << 20
  /// The number of files in one folder. That many hold a terabyte, or the days of 179 years.
  private static let nameLimit = 1 << 16

  /// `folders` have files of history. A data folder or a backup adds the blocks of its journal.
  public init<App: ReplicatedApplication>(_ application: App, genesis: Genesis, folders: [String])
    throws
  {
    try genesis.require(application: App.settings.name)
    self.init(
      from: try Deployment(application, revision: Int(genesis.parameters.revision)),
      genesis: genesis, folders: folders)
  }

  package init(from application: Deployment, genesis: Genesis, folders: [String]) {
    keepFoundationConformances()
    self.application = application
    self.genesis = genesis
    self.folders = folders
  }

  /// Checks all signatures, executes the blocks, and compares each state with the certified one. Only
  /// the verdict `.verified` means that all of that has succeeded. Throws if a folder can't be used.
  public func verify() throws -> HistoryReport {
    var report = try read(listing: false) { _ in }.report
    report.requireBlocks()
    return report
  }

  /// What each block did, in order. Unless the history is verified, the last element is a
  /// `HistoryError`. Rely on the entries only once the sequence has ended without one: a trusted
  /// checkpoint reveals a forgery only at its own block.
  public func entries() throws -> some Sequence<Result<HistoryEntry, any Error>> {
    var verifier: HistoryVerifier? = try makeVerifier(executing: !checksOnlyOrder)
    verifier?.isListing = true
    var entries: ArraySlice<HistoryEntry> = []
    return AnyIterator { [progress] in
      do {
        while entries.isEmpty, let next = try verifier?.next() {
          entries = next[...]
          try progress(verifier?.report.lastBlock ?? 0)
        }
        if let entry = entries.popFirst() { return .success(entry) }
        guard var report = verifier.take()?.report else { return nil }
        report.requireBlocks()
        try Self.requireVerified(report)
        return nil
      } catch {
        verifier = nil
        return .failure(error)
      }
    }
  }

  /// The state after the last block, for reading it or for a `Sandbox`. Throws a `HistoryError` unless
  /// the history is verified.
  public func state() throws -> RecordedState { try verifiedState().state }

  package func verifiedState() throws -> (state: RecordedState, report: HistoryReport) {
    var history = self
    history.checksOnlyOrder = false
    let verifier = try history.read(listing: false) { _ in }
    guard let state = verifier.state, verifier.report.verdict == .verified else {
      throw HistoryError(verifier.report)
    }
    return (state, verifier.report)
  }

  /// Tries the application's latest revision, which the network doesn't run yet. It migrates the last
  /// state, executes the recorded commands under both revisions, and compares their results and the
  /// rows in which they end. Throws a `HistoryError` unless the history is verified.
  ///
  /// - Parameters:
  ///   - first: The first block to compare. By default the first that ran under the present revision.
  ///   - names: The tables and fields that may differ, like `"log"` and `"items.since"`.
  public func rehearse(
    from first: SequenceNumber? = nil, expectingDifferencesIn names: [String] = []
  ) throws -> Rehearsal {
    try rehearse(comparing: .init(from: first, expectingDifferencesIn: names))
  }

  /// Only migrates the last state to the application's latest revision. A backup is enough for that.
  public func rehearseMigration() throws -> Rehearsal { try rehearse(comparing: nil) }

  private func rehearse(comparing comparison: HistoryVerifier.Comparison?) throws -> Rehearsal {
    var verifier = try makeVerifier(executing: true)
    let rehearsal = try verifier.rehearse(
      comparison, scratch: ScratchPages(below: scratchFolder), uptime: { SystemClock.uptime },
      progress: progress)
    try Self.requireVerified(verifier.report)
    if let rehearsal { return rehearsal }
    throw WitanError(
      "this program has no revision after the one that the network runs",
      remedy: "use the program with the next revision")
  }

  /// Verifies all blocks, and returns the verifier at their end.
  package func read(listing: Bool, _ take: (HistoryEntry) throws -> Void) throws -> HistoryVerifier
  {
    var verifier = try makeVerifier(executing: !checksOnlyOrder)
    verifier.isListing = listing
    while let entries = try verifier.next() {
      try entries.forEach(take)
      try progress(verifier.report.lastBlock)
    }
    return verifier
  }

  private static func requireVerified(_ report: HistoryReport) throws {
    guard report.verdict == .verified else { throw HistoryError(report) }
  }

  // MARK: Sources

  private func makeVerifier(executing: Bool) throws -> HistoryVerifier {
    let start = try backup.map { path in
      let source = try DataFolder(path, on: system, limits: .init()).readSource(
        includingDistrusted: false)
      guard let start = HistoryStart(source, of: genesis, trusted: trusted, scheme: scheme)
      else {
        throw WitanError(
          "it has no whole state that this network has certified"
            + (trusted == nil ? "" : ", before the trusted checkpoint or following from it"),
          remedy: "check it with witan node doctor, and that the genesis is its network's", in: path
        )
      }
      return start
    }
    guard start != nil || genesis.predecessor == nil else {
      throw WitanError(
        "the genesis continues another network, and has only the digest of its first state",
        remedy: "begin with a backup of that state, or of a later one")
    }
    guard
      start != nil || genesis.mayLackFirstState(application)
        || application.root == genesis.applicationRoot
    else {
      throw WitanError(
        "the application's first state isn't the one that the genesis names",
        remedy: "start it as the members do")
    }
    return HistoryVerifier(
      try folders.flatMap(files), of: genesis, application: application, from: start,
      trusted: trusted, upTo: lastBlock,
      scratch: executing ? try ScratchPages(below: scratchFolder) : nil, scheme: scheme,
      inParallel: Self.inParallel)
  }

  /// The files that look like history, but aren't read, because their names aren't those of this
  /// network's files. A folder may also have the history of a predecessor.
  package func skippedFiles() throws -> [String] {
    try folders.flatMap { path in
      let all = try system.names(in: path).sorted()
      let read = Set(chosen(among: all).map(\.description))
      return all.filter {
        ($0.hasSuffix(".history") || $0.hasSuffix(".open")) && !read.contains($0)
      }.map { "\(path)/\($0)" }
    }
  }

  /// This network's files. If there are none, the first file of another network, so that it is reported.
  private func chosen(among all: [String]) -> [HistoryFileName] {
    let names = all.sorted().compactMap { HistoryFileName($0) }
    let own = names.filter { $0.network == HistoryFileName.tag(of: genesis.digest) }
    return own.isEmpty ? Array(names.prefix(1)) : own
  }

  private func files(in path: String) throws -> [HistoryFile] {
    let folder = DataFolder(path, on: system, limits: .init())
    let all = try system.names(in: path)
    guard all.count <= Self.nameLimit else {
      throw WitanError(
        "it has more than \(Human.count(Self.nameLimit)) files",
        remedy: "spread them over several folders, or leave this one out", in: path)
    }
    var files = chosen(among: all).map { name in
      let isOwn = name.network == HistoryFileName.tag(of: genesis.digest)
      return HistoryFile(
        folder.file("\(name)"), from: isOwn ? name.first : genesis.firstHeight.next,
        to: isOwn ? name.last : nil
      ) {
        let content = try Self.content(of: "\(name)", in: folder)
        // A file can look damaged while its node writes to it.
        return content.isWhole ? content : try Self.content(of: "\(name)", in: folder)
      }
    }
    if let name = ["journal", DataFolder.backupName].first(where: all.contains) {
      files.append(try journal(name, in: folder))
    } else if files.isEmpty {
      throw WitanError(
        "it has no files of history", remedy: "give the folder of a node's --history", in: path)
    }
    return files
  }

  private static func content(of name: String, in folder: DataFolder) throws -> HistoryFile.Content
  {
    // A running node may just have finished the file under another name.
    guard let size = folder.system.status(of: folder.file(name))?.size else { return ([], true) }
    guard size <= fileLimit else { return ([], false) }
    var records: [[UInt8]] = []
    // Tiny records take much more room in memory than in the file.
    var footprint = 0
    do {
      try folder.readRecordFile(name) { batch in
        footprint += batch.reduce(0) { $0 + HistoryFile.footprint(ofRecord: $1.count) }
        if footprint <= 2 * fileLimit { records += batch }
      }
    } catch is WitanError { return (records, false) }
    return (records, footprint <= 2 * fileLimit)
  }

  /// The blocks of a journal. A node that was killed may not have written them to its history.
  private func journal(_ name: String, in folder: DataFolder) throws -> HistoryFile {
    let journal = try Self.content(of: name, in: folder).records.compactMap {
      try? Journal.Record(decoding: $0)
    }
    let records = HistoryRecord.all(in: journal, of: genesis)
    guard let first = records.first(where: { $0.decision != nil }) else {
      return HistoryFile(folder.file(name), from: 1, to: nil) { ([], true) }
    }
    return HistoryFile(folder.file(name), from: first.sequence, to: nil) {
      (records.map(\.encoded), true)
    }
  }

  private static func inParallel(_ work: [@Sendable () -> Void]) {
    let shared = ConditionLock(work[...])
    let run: @Sendable () -> Void = { while let job = shared.enter({ $0.popFirst() }) { job() } }
    let helpers = (1..<SystemThread.processors).compactMap { _ in try? SystemThread(run) }
    run()
    for helper in helpers { helper.join() }
  }
}

/// Segments in a temporary folder, which is deleted with the last state that reads them.
private final class ScratchPages: PageStore {
  private let path: String
  private let segments: SegmentStore

  init(below parent: String) throws {
    path = try TextFile.makeFolder(below: parent)
    segments = try SegmentStore("\(path)/state", of: Ed25519.SecretKey.generate())
  }

  deinit {
    segments.close()
    TextFile.deleteFolder(path)
  }

  func page(_ digest: Digest) -> Page? { segments.page(digest) }

  func write(_ pages: [Page], deleting deleted: [Digest]) throws {
    try segments.write(pages, deleting: deleted)
  }

  func digests(after digest: Digest, limit: Int) -> [Digest] {
    segments.digests(after: digest, limit: limit)
  }
}
