/// The write to the journal or the archive that is in progress.
struct JournalDisk: Sendable {
  private var write: (began: Micros, isAppend: Bool, isFull: Bool)?

  var isFull: Bool { write?.isFull ?? false }

  func isHanging(at now: Micros) -> Bool { write.map { now - $0.began > .seconds(5) } ?? false }

  mutating func recordWriteStart(of action: HostAction, at now: Micros) {
    let isAppend = if case .write = action { true } else { false }
    write = (now, isAppend, isFull: false)
  }

  mutating func recordFull() { write?.isFull = true }

  /// Records the end of the write. Returns its duration if it was an append to the journal, and nil
  /// for a rewrite or a write to the archive.
  @discardableResult
  mutating func recordWriteEnd(at now: Micros) -> Micros? {
    write.take().flatMap { $0.isAppend ? now - $0.began : nil }
  }
}
