/// Decides what is written to the journal and to the audit archive, and when.
///
/// One write is in progress at a time. Records that are added meanwhile are written together
/// afterwards (group commit). The journal is compacted by a rewrite once it has doubled in size,
/// rather than at every checkpoint, so that the cost of rewrites stays proportional to what was
/// appended.
struct JournalWriter: Sendable {
  /// The largest value that the parameter `window` has had in any epoch seen so far.
  private var window: UInt64
  private var pending: [Journal.Record] = []
  /// The approximate memory of the pending records.
  private(set) var pendingBytes = 0
  /// Whether the pending records need a write of their own. It stays false while only decisions are
  /// pending: commits and execution don't wait for those, so they go out with the next write.
  private var isDue = false
  private var isWriting = false
  /// Counts of records, which serve as positions in the journal: those added so far (`appended`),
  /// those handed to a write (`sent`), and those whose write has completed (`durable`).
  private var appended: UInt64 = 0
  private var sent: UInt64 = 0
  private(set) var durable: UInt64 = 0

  /// All records added so far, reduced to what a restart would restore from them. A rewrite takes
  /// its content from here.
  private(set) var fold: Journal.Recovery
  /// The records that audits need and that aren't in the archive yet. They are archived at the next
  /// stable checkpoint, or when many have gathered.
  private var unarchived: [Journal.Record] = []
  /// The number of records at the front of `unarchived` that have been handed to a journal write.
  /// Only these may be archived. A certificate can contain this replica's own vote, and if the
  /// archive kept that vote while a crash lost it from the journal, the replica could contradict
  /// it.
  private var archivable: Int
  private var isArchiveDue: Bool
  private var isRewriteDue: Bool
  private var size = 0
  /// The journal's size after it was last rewritten, if known.
  private var rewrittenSize: Int?
  /// The total size in bytes of the blocks that the last rewrite contained.
  private var rewrittenBlocks = 0
  private var isRewriting = false
  /// Whether the last write was maintenance: a write to the archive, or a rewrite of the journal.
  /// If it was, due records go before further maintenance.
  private var wasUpkeep = false

  /// `records` are those found in the journal at the start. The first write replaces the whole
  /// journal instead of appending, because a crash may have left a partial record at its end.
  init(_ records: [Journal.Record], window: UInt64) {
    self.window = window
    fold = Journal.Recovery(records)
    unarchived = records.filter(\.isForAudits)
    archivable = unarchived.count
    isArchiveDue = archivable > 0
    isRewriteDue = !records.isEmpty
    // Count the recovered records as one record that isn't durable. The last process may not have
    // synced them, so steps that depend on them must wait for the first rewrite.
    if isRewriteDue { appended = 1 }
  }

  /// The number of sequences for which a block, lock or decision is kept.
  var sequences: Int { fold.slots.count }
  /// Whether all added records are durable.
  var isDurable: Bool { durable == appended }
  /// Whether a write can begin.
  @inline(__always)
  var hasWork: Bool { !isWriting && (isDue || isRewriteDue || isArchiveDue) }
  /// The number of records added so far. The last of them is durable once `durable` reaches this
  /// value.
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
    fold.replay(record)
    if case .epoch(let change) = record {
      window = max(window, change.members.parameters?.window ?? 0)
    }
    guard case .stable(let certificate) = record else { return }
    // Discard the records that lie more than a window below the stable checkpoint. Normally a
    // certified own state removes them, but a replica that is fetching a state has no recent one,
    // and its records would pile up.
    let stable = certificate.summary.sequence.rawValue
    fold.removeSlots(upTo: SequenceNumber(stable - min(stable, window)))
    isArchiveDue = archivable > 0
    if let rewrittenSize, size > 2 * rewrittenSize { isRewriteDue = true }
    // Also rewrite if the last rewrite contained far more bytes of blocks than are still needed.
    // After a burst of load, the journal would otherwise keep those blocks, and every restart would
    // read them, until it had doubled in size.
    if rewrittenBlocks > 1 << 20 + 8 * blockBytes { isRewriteDue = true }
  }

  /// Makes the pending records due for writing, even if they are only decisions, which would
  /// otherwise wait for the next record.
  mutating func flush() { isDue = !pending.isEmpty }

  private var blockBytes: Int { fold.slots.flatMap(\.blocks).reduce(0) { $0 + $1.footprint } }

  /// The next write, or nil if none is due or one is in progress. Appends alternate with
  /// maintenance, so new records wait for at most one write to the archive or one rewrite of the
  /// journal.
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
      // If this first rewrite after a restart precedes a due write to the archive, it has to keep
      // the unarchived records. Schedule another rewrite to drop them once they are archived.
      isRewriteDue = isArchiveDue
      isRewriting = true
      rewrittenBlocks = blockBytes
      sent = appended
      archivable = unarchived.count
      pending = []
      isDue = false
      pendingBytes = 0
      // Keep the audit records that aren't archived yet. They go first, so that at a restart the
      // compacted records after them take precedence.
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
