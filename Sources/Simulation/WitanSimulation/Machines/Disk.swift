import Witan
import WitanDraw

/// A machine's disk: the journal, and the pages of the state.
///
/// Writes take time. A crash during an append loses all of its records from some point on, and may
/// leave a torn record, which its checksum reveals. Only the replacement of the whole journal is
/// atomic.
package struct Disk: Sendable {
  /// The reason why a journal can't be read.
  enum DamageError: Error, Equatable, Sendable {
    /// The checksum of a record is wrong.
    case checksum(record: Int)
    /// There is no journal.
    case missing
  }

  /// A record as stored on the disk.
  private struct Line: Sendable {
    var bytes: [UInt8]
    let checksum: Digest

    init(_ record: Journal.Record) {
      bytes = record.encoded
      checksum = SHA256.hash(bytes)
    }
  }

  var owner: Journal.Owner?
  package var journal: [Journal.Record] = []
  /// The serial number of the last completed write to this journal. At a restart, the machine uses
  /// it to recognise an outdated copy of its disk.
  var end: UInt64 = 0
  /// The readable records of journals that a restart has set aside as damaged or outdated. They are
  /// kept as a source for recovering the network.
  private var aside: [Journal.Record] = []
  /// Whether the journal was lost, and no write has created it again.
  private var isMissing = false
  /// The journal as bytes with checksums. It is nil until a bit is flipped, because an undamaged
  /// journal needn't be kept in encoded form.
  private var lines: [Line]?
  /// The first part of a record whose write was interrupted.
  private var torn: Line?
  private(set) var writing: (records: [Journal.Record], isWhole: Bool)?
  /// The production `StateWorker`, which holds this disk's pages of the state in memory.
  package var worker = Self.worker(for: MemoryPages())
  package var job: StateJob?
  /// The latest records that were archived for audits.
  private var archived: [Journal.Record] = []
  /// The duration of a write.
  var syncTime: Micros = 0
  var isFull = false
  /// Whether the host is told the journal's true size after a write, rather than 0. A test turns
  /// this off to see every record that was written: the host doesn't compact a journal that doesn't
  /// seem to grow.
  package var reportsSize = true
  /// Whether archived records are kept.
  var keepsArchive = true
  /// The events that would have completed a write while the disk was full. They are scheduled again
  /// when space is freed.
  var stalled: [ScheduledEvent] = []

  /// Identifies this journal, so that the conformance checker can tell it from other journals that
  /// the machine has had and lost.
  var number: UInt32 = 0
  /// Whether this journal replaces a lost one, and the machine hasn't sent a commit since the loss.
  var awaitsFirstVote = false
  /// The host's traced steps that haven't been checked against the specification yet. A step is
  /// checked only once the journal records up to it are durable. `stepCounts` says how many steps,
  /// from the first, are covered by a completed write (`synced`), have survived a crash (`stored`),
  /// and will be covered by the write in progress (`writing`).
  var steps: [Tracer.Output] = []
  private var stepCounts = (synced: 0, stored: 0, writing: 0)

  package init(_ journal: [Journal.Record] = [], _ pages: MemoryPages = MemoryPages()) {
    self.journal = journal
    worker = Self.worker(for: pages)
  }

  /// Creates a worker with a tiny cache and tiny batches, so that even the few pages of a scenario
  /// overflow them, as the large state of a real node does.
  private static func worker(for pages: MemoryPages) -> StateWorker<MemoryPages> {
    var worker = StateWorker(pages, cacheBytes: 64 << 10)
    worker.batchBytes = 8 << 10
    return worker
  }

  static var missing: Disk {
    var disk = Disk()
    disk.isMissing = true
    return disk
  }

  /// Whether nothing was ever written.
  var isUnused: Bool { journal.isEmpty && writing == nil && !isMissing }

  // MARK: Writing

  /// The time until a write that begins after `delay` is complete. Returns nil if the write takes
  /// no time and the disk isn't full, so that it can be completed at once.
  func timeToWrite(after delay: Micros) -> Micros? {
    delay + syncTime == 0 && !isFull ? nil : delay + syncTime
  }

  /// Begins to append records, or to replace the journal.
  mutating func write(_ records: consuming [Journal.Record], isWhole: Bool) {
    writing = (records, isWhole)
    stepCounts.writing = steps.count
  }

  /// Completes the write in progress. Returns the journal's size in records, or 0 if `reportsSize`
  /// is off.
  mutating func finishWriting() -> Int {
    if let (records, isWhole) = writing.take() { settle(records, isWhole: isWhole) }
    stepCounts = (stepCounts.writing, 0, 0)
    return reportsSize ? journal.count : 0
  }

  /// Removes and returns the traced steps that are ready to be checked: those before the first
  /// journal record that isn't synced yet. Returns nil if there are none.
  mutating func takeDurableSteps() -> [Tracer.Output]? {
    guard writing == nil || stepCounts.writing == 0, !steps.isEmpty else { return nil }
    let count = end(ofSteps: exchange(&stepCounts.synced, with: 0), andRecords: 0)
    guard count > 0 else { return nil }
    defer { steps.removeFirst(count) }
    return Array(steps[..<count])
  }

  private func end(ofSteps start: Int, andRecords count: Int) -> Int {
    var left = count
    return steps[start...].firstIndex {
      if case .record = $0 { left -= 1 }
      return left < 0
    } ?? steps.count
  }

  private mutating func settle(_ records: [Journal.Record], isWhole: Bool) {
    if isWhole {
      journal = records
      if lines != nil { lines = records.map { Line($0) } }
    } else {
      journal += records
      if lines != nil { lines? += records.map { Line($0) } }
    }
    torn = nil
    isMissing = false
  }

  /// Performs the pending job on the state's pages, if there is one, and returns its result.
  package mutating func finishJob() -> StateJob.Done? {
    do { return try job.take().map { try worker.perform($0) } } catch {
      preconditionFailure("a job on pages in memory fails: \(error)")
    }
  }

  // MARK: Audits

  /// The number of archived records that are always kept. Older ones are dropped when the archive
  /// reaches twice this size.
  private static let archiveLimit = 8_192

  mutating func archive(_ records: [Journal.Record]) {
    guard keepsArchive else { return }
    if archived.count >= 2 * Self.archiveLimit { archived.removeFirst(Self.archiveLimit) }
    archived += records
  }

  /// The records that an operator could give to an audit.
  var recordsForAudits: [Journal.Record] { archived + journal.filter(\.isForAudits) }

  // MARK: Failures

  /// Interrupts the writes in progress, and keeps a random part of them. Returns whether nothing
  /// was lost.
  @discardableResult
  package mutating func losePower(_ draw: inout Draw) -> Bool {
    var store = worker.store
    if finishJob() != nil {
      let share = draw.pick([0, 0.5, 1]) ?? 0
      let before = store
      let after = worker.store
      let written = after.digests().filter {
        before.page($0) != after.page($0) && draw.chance(share)
      }
      let deleted = before.digests().filter { after.page($0) == nil && draw.chance(share) }
      store.write(written.compactMap(after.page), deleting: deleted)
    }
    worker = Self.worker(for: store)
    stalled = []
    defer { steps.removeLast(steps.count - stepCounts.stored) }
    guard let (records, isWhole) = writing.take(), !records.isEmpty else { return true }
    // Replacing the journal is atomic, and so is creating a missing one: either all records
    // survive, or none.
    if isWhole || isMissing {
      guard draw.chance(0.5) else { return false }
      settle(records, isWhole: true)
      stepCounts.stored = stepCounts.writing
      return true
    }
    let kept = draw.integer(in: 0...records.count)
    settle(Array(records.prefix(kept)), isWhole: false)
    stepCounts.stored = end(ofSteps: 0, andRecords: kept)
    guard kept < records.count else { return true }
    var half = Line(records[kept])
    half.bytes.removeLast(half.bytes.count - draw.integer(in: 0...half.bytes.count - 1))
    torn = half
    return false
  }

  mutating func moveJournalAside(for next: UInt32) {
    number = next
    awaitsFirstVote = true
    steps = []
    stepCounts = (0, 0, 0)
    aside = remains.records
    journal = []
    lines = nil
    torn = nil
    isMissing = true
  }

  /// Flips a bit of the journal; returns false if it is empty.
  mutating func flipBit(_ draw: inout Draw) -> Bool {
    var flipped = lines ?? journal.map { Line($0) }
    guard !flipped.isEmpty else { return false }
    let line = draw.integer(in: 0...flipped.count - 1)
    let byte = draw.integer(in: 0...flipped[line].bytes.count - 1)
    flipped[line].bytes[byte] ^= 1 << draw.integer(in: 0...UInt8(7))
    lines = flipped
    return true
  }

  /// Damages one, some or all pages: each is lost, or has the content of another.
  mutating func damagePages(_ draw: inout Draw) {
    let digests = draw.shuffled(worker.store.digests())
    let count = draw.pick([1, 1, 1 + digests.count / 4, digests.count]) ?? 0
    for digest in digests.prefix(count) {
      let other = digests.last.flatMap {
        $0 != digest && draw.chance(0.5) ? worker.store.page($0) : nil
      }
      worker.store.pages[digest] = other
    }
  }

  // MARK: Reading

  /// The records and pages from which operators could recover the network. A damaged journal is
  /// read up to its first bad checksum.
  var remains: Succession.Source {
    let count = lines?.firstIndex { SHA256.hash($0.bytes) != $0.checksum } ?? journal.count
    return Succession.Source(records: aside + journal.prefix(count), pages: worker.store)
  }

  /// The encoded journal as a restart reads it: a record that names the owner, then the others. A
  /// torn record at the end is ignored, but a bad checksum elsewhere throws.
  func stored() throws(DamageError) -> [[UInt8]] {
    guard !isMissing else { throw .missing }
    var records = owner.map { [$0.record] } ?? []
    let whole = lines ?? journal.map { Line($0) }
    for (index, line) in (whole + (torn.map { [$0] } ?? [])).enumerated() {
      guard SHA256.hash(line.bytes) == line.checksum else {
        if index == whole.count { break }
        throw .checksum(record: index)
      }
      records.append(line.bytes)
    }
    return records
  }
}
