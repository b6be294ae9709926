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

  /// Checks all signatures, executes the blocks, and compares each state with the certified one.
  /// What is wrong with the history is in the report. Throws if a folder can't be used.
  public func verify() throws -> HistoryReport { try read(listing: false) { _ in }.report }

  /// What each block did, in order. If the history has any problem, the last element is a
  /// `HistoryError`. The commands before it were still decided, and signed by their senders.
  public func entries() throws -> some Sequence<Result<HistoryEntry, any Error>> {
    var verifier: HistoryVerifier? = try makeVerifier()
    verifier?.isListing = true
    var entries: ArraySlice<HistoryEntry> = []
    return AnyIterator { [progress] in
      do {
        while entries.isEmpty, let next = try verifier?.next() {
          entries = next[...]
          try progress(verifier?.report.lastBlock ?? 0)
        }
        if let entry = entries.popFirst() { return .success(entry) }
        try verifier.take().map(Self.requireNoProblem)
        return nil
      } catch {
        verifier = nil
        return .failure(error)
      }
    }
  }

  /// The state after the last block, for reading it or for a `Sandbox`. Throws a `HistoryError` if
  /// the history has a problem.
  public func state() throws -> RecordedState {
    let verifier = try read(listing: false) { _ in }
    try Self.requireNoProblem(verifier)
    guard let state = verifier.state else { throw Self.lackOfRevision(verifier.report) }
    return state
  }

  /// Tries the application's latest revision, which the network doesn't run yet. It migrates the last
  /// state, and executes the recorded commands from block `first` on under both revisions.
  public func rehearse(from first: SequenceNumber = 0) throws -> Rehearsal {
    var verifier = try makeVerifier()
    let rehearsal = try verifier.rehearse(
      from: first, scratch: ScratchPages(below: scratchFolder), uptime: { SystemClock.uptime },
      progress: progress)
    try Self.requireNoProblem(verifier)
    if let rehearsal { return rehearsal }
    guard verifier.state != nil else { throw Self.lackOfRevision(verifier.report) }
    throw WitanError(
      "this program has no revision after the one that the network runs",
      remedy: "use the program with the next revision")
  }

  /// Verifies all blocks, and returns the verifier at their end.
  package func read(listing: Bool, _ take: (HistoryEntry) throws -> Void) throws -> HistoryVerifier
  {
    var verifier = try makeVerifier()
    verifier.isListing = listing
    while let entries = try verifier.next() {
      try entries.forEach(take)
      try progress(verifier.report.lastBlock)
    }
    return verifier
  }

  private static func requireNoProblem(_ verifier: HistoryVerifier) throws {
    guard verifier.report.problems.isEmpty else { throw HistoryError(verifier.report) }
  }

  private static func lackOfRevision(_ report: HistoryReport) -> WitanError {
    WitanError(
      "this program lacks \(report.missingRevision.map { "revision \($0)" } ?? "the state's revision")",
      remedy: "use a program that has it, or begin with a backup from after its end")
  }

  // MARK: Sources

  private func makeVerifier() throws -> HistoryVerifier {
    let start = try backup.map { path in
      let source = try DataFolder(path, on: system, limits: .init()).readSource(
        includingDistrusted: false)
      guard let start = HistoryVerifier.Start(source, of: genesis, trusted: trusted, scheme: scheme)
      else {
        throw WitanError(
          "it has no whole state that this network has certified",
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
    let verifier = HistoryVerifier(
      try folders.flatMap(files), of: genesis, application: application, from: start,
      trusted: trusted,
      upTo: lastBlock, scratch: try ScratchPages(below: scratchFolder), scheme: scheme,
      inParallel: Self.inParallel)
    if let lastBlock, lastBlock < verifier.report.lastBlock {
      throw WitanError(
        "block \(lastBlock) is before the first state, which follows block \(verifier.report.lastBlock)",
        remedy: "begin with an earlier backup, or with the genesis")
    }
    return verifier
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
      files += try journal(name, in: folder)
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
    do { try folder.readRecordFile(name) { records += $0 } } catch is WitanError {
      return (records, false)
    }
    return (records, true)
  }

  /// The blocks of a journal. A node that was killed may not have written them to its history.
  private func journal(_ name: String, in folder: DataFolder) throws -> [HistoryFile] {
    let journal = try Self.content(of: name, in: folder).records.compactMap {
      try? Journal.Record(decoding: $0)
    }
    let records = HistoryRecord.all(in: journal, of: genesis)
    guard let first = records.first(where: { $0.decision != nil }) else { return [] }
    return [
      HistoryFile(folder.file(name), from: first.sequence, to: nil) {
        (records.map(\.encoded), true)
      }
    ]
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
