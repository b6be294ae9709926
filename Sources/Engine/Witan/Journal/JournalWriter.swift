/// The order of writes to the journal.
///
/// One write is in progress at a time; records that are added meanwhile are written together
/// afterwards. The journal is rewritten when it has doubled in size, so that a checkpoint costs as
/// much as has changed since the last one.
struct JournalWriter: Sendable {
  /// The largest window so far.
  private var window: UInt64
  private var pending: [Journal.Record] = []
  /// The approximate memory of the pending records.
  private(set) var pendingBytes = 0
  /// False while only decisions are pending. They bind nothing, and ride on the next write.
  private var isDue = false
  private var isWriting = false
  /// The number of records that were added, and of those that are written or being written.
  private var appended: UInt64 = 0
  private var sent: UInt64 = 0
  private(set) var durable: UInt64 = 0

  /// The content of the journal once all records are written.
  private(set) var fold: Journal.Recovery
  /// Records for audits. They are archived with the next stable checkpoint, or when there are many.
  private var unarchived: [Journal.Record] = []
  /// The number of those that were sent to the journal. Only they may be archived: a certificate
  /// can contain this replica's own vote, which it would contradict if a crash lost the vote's
  /// record.
  private var archivable: Int
  private var isArchiveDue: Bool
  private var isRewriteDue: Bool
  private var size = 0
  /// The journal's size after it was last rewritten, if known.
  private var rewrittenSize: Int?
  /// The memory of the blocks in the last rewrite.
  private var rewrittenBlocks = 0
  private var isRewriting = false
  /// Whether the last write was to the archive, or rewrote the journal.
  private var wasUpkeep = false

  /// `records` are rewritten first: a crash may have left a partial record after them.
  init(_ records: [Journal.Record], window: UInt64) {
    self.window = window
    fold = Journal.Recovery(records)
    unarchived = records.filter(\.isForAudits)
    archivable = unarchived.count
    isArchiveDue = archivable > 0
    isRewriteDue = !records.isEmpty
    // Nothing may depend on these records until they are written again.
    if isRewriteDue { appended = 1 }
  }

  /// The number of sequences with separate records.
  var sequences: Int { fold.slots.count }
  /// Whether all added records are durable.
  var isDurable: Bool { durable == appended }
  /// Whether a write can begin.
  @inline(__always)
  var hasWork: Bool { !isWriting && (isDue || isRewriteDue || isArchiveDue) }
  /// The number of the last added record.
  var position: UInt64 { appended }

  mutating func append(_ record: Journal.Record) {
    if case .block(let block) = record, fold.contains(block) { return }
    pending.append(record)
    if case .decided = record {} else { isDue = true }
    if case .block(let block) = record { pendingBytes += block.footprint }
    pendingBytes += 1_024
    appended += 1
    if record.isForAudits { unarchived.append(record) }
    if archivable > 1_024 + 4 * window { isArchiveDue = true }
    fold.absorb(record)
    if case .epoch(let change) = record {
      window = max(window, change.members.parameters?.window ?? 0)
    }
    guard case .stable(let certificate) = record else { return }
    // While a replica fetches a state, its foundation stays behind. Only records within a window of
    // the certified checkpoint are needed.
    let stable = certificate.summary.sequence.rawValue
    fold.removeSlots(upTo: SequenceNumber(stable - min(stable, window)))
    isArchiveDue = archivable > 0
    if let rewrittenSize, size > 2 * rewrittenSize { isRewriteDue = true }
    // After a heavy load, a restart would read its blocks until the journal has doubled.
    if rewrittenBlocks > 1 << 20 + 8 * blockBytes { isRewriteDue = true }
  }

  /// Has all records written without waiting for a further one.
  mutating func flush() { isDue = !pending.isEmpty }

  private var blockBytes: Int { fold.slots.flatMap(\.blocks).reduce(0) { $0 + $1.footprint } }

  /// The next write, unless one is in progress. New records wait for at most one write to the
  /// archive or rewrite of the journal.
  mutating func next(archivingUntil end: Timestamp) -> HostAction? {
    guard hasWork else { return nil }
    let hasUpkeep = isRewriteDue || isArchiveDue
    // The journal from before a restart may end with a partial record, or may never have been
    // synced. Rewrite it before appending to it, and before archiving any of it.
    let isInherited = isRewriteDue && rewrittenSize == nil
    if hasUpkeep, !isDue || !wasUpkeep || isInherited {
      isWriting = true
      wasUpkeep = true
      guard !isArchiveDue || isInherited else {
        defer {
          unarchived.removeFirst(archivable)
          archivable = 0
          isArchiveDue = false
        }
        return .archive(Array(unarchived[..<archivable]), until: end)
      }
      // A further rewrite drops the inherited records once they are archived.
      isRewriteDue = isArchiveDue
      isRewriting = true
      rewrittenBlocks = blockBytes
      sent = appended
      archivable = unarchived.count
      pending = []
      isDue = false
      pendingBytes = 0
      // Audit records that aren't archived yet come first, so that later records still take
      // precedence.
      return .rewrite(unarchived + fold.compacted)
    }
    wasUpkeep = false
    guard !pending.isEmpty else { return nil }
    isWriting = true
    sent = appended
    archivable = unarchived.count
    defer {
      pending = []
      isDue = false
      pendingBytes = 0
    }
    return .write(pending)
  }

  mutating func recordArchived() { isWriting = false }

  mutating func recordWritten(journalSize: Int) {
    isWriting = false
    durable = sent
    size = journalSize
    if isRewriting || rewrittenSize == nil { rewrittenSize = journalSize }
    isRewriting = false
  }
}
