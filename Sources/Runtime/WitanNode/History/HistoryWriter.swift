import Witan
import WitanText

/// Keeps a node's history. It is used on the replica's thread, and writes on a thread of its own, so
/// that the journal's writes never wait behind it.
final class HistoryWriter {
  /// The memory of the unsynced records at which execution waits for the disk.
  static let byteLimit = 16 << 20
  /// Records are gathered for this long, or up to this size. Their syncs would otherwise compete with
  /// each of the journal's.
  private static let batch = (time: Micros.milliseconds(250), bytes: 2 << 20)

  private var backlog: HistoryBacklog
  private let folder: ConditionLock<HistoryFolder>
  private let storage: PatientStorage
  private let mailbox: Mailbox
  private let thread: WorkerPool
  /// Nothing may follow a write that has failed.
  private let hasFailed = ConditionLock(false)
  /// The number of records in the write that is in progress.
  private var writing = 0
  private var gatheringSince: Micros?

  /// `journal` has the records with which the node starts.
  init(
    in path: String, on system: any FileSystem, of genesis: Genesis, as replica: ReplicaID,
    journal: [Journal.Record], storage: PatientStorage, mailbox: Mailbox
  ) throws {
    let folder = try HistoryFolder(path, of: genesis, as: replica, on: system, log: storage.log)
    backlog = HistoryBacklog(after: folder.position)
    storage.published.update { [bytes = folder.bytes] in $0.historyBytes = bytes }
    self.folder = ConditionLock(folder)
    self.storage = storage
    self.mailbox = mailbox
    thread = try WorkerPool(named: "witan-history", threads: 1)
    change { $0.recover(from: journal) }
  }

  var isBehind: Bool { backlog.bytes > Self.byteLimit }
  var journalRecords: [Journal.Record] { backlog.journalRecords }
  var timerDue: Micros? { writing == 0 ? gatheringSince.map { $0 + Self.batch.time } : nil }

  /// Call this when the host asks to execute a block, whose lock is durable by then.
  func add(_ execution: Execution, of host: Host) {
    guard let decision = host.decision(at: execution.sequence) else { return }
    change { $0.add(decision) { host.lineage(after: $0, to: decision.certificate.epoch) } }
  }

  func add(_ certificate: CheckpointCertificate) { change { $0.add(certificate) } }

  private func change(_ body: (inout HistoryBacklog) -> Void) {
    var previous = backlog.position.block
    let count = backlog.unsynced.count
    body(&backlog)
    if backlog.unsynced.count > writing { gatheringSince = gatheringSince ?? SystemClock.uptime }
    for record in backlog.unsynced[count...] {
      if case .block = record { previous = record.sequence }
      guard case .gap(let end) = record else { continue }
      storage.published.update { [skipped = end.distance(after: previous)] in
        $0.skippedHistoryBlocks += skipped
      }
      storage.log(
        .warning,
        "the history lacks blocks \(previous.next) to \(end); an auditor needs them from another node"
      )
    }
  }

  /// Begins a write, if one is due.
  func advance() {
    guard let due = timerDue, due <= SystemClock.uptime || backlog.bytes >= Self.batch.bytes else {
      return
    }
    writing = backlog.unsynced.count
    gatheringSince = nil
    thread.submit { [folder, storage, mailbox, hasFailed, records = backlog.unsynced] in
      do {
        try storage.waitingForSpace { try Self.append(records, to: folder, storage.published) }
        mailbox.append(.historyWritten)
      } catch {
        hasFailed.enter { $0 = true }
        mailbox.append(.failed(error))
      }
    }
  }

  func recordWritten() { backlog.recordSynced(exchange(&writing, with: 0)) }

  /// Writes the rest, and finishes the open file. If that fails, the next start finds the rest in the
  /// journal.
  func finish() {
    thread.finish()
    guard !hasFailed.enter(\.self) else { return }
    do {
      try Self.append(Array(backlog.unsynced.dropFirst(writing)), to: folder, storage.published)
      try folder.enter { folder in Result { try folder.finish() } }.get()
    } catch { storage.log(.error, "can't finish the history: \(error)") }
  }

  private static func append(
    _ records: [HistoryRecord], to folder: ConditionLock<HistoryFolder>, _ published: PublishedState
  ) throws {
    guard !records.isEmpty else { return }
    let bytes = try folder.enter { folder in
      Result {
        try folder.append(records)
        return folder.bytes
      }
    }.get()
    published.update { $0.historyBytes = bytes }
  }
}
