/// Staggers the saving of a checkpoint, so that the members save in four successive groups.
///
/// A save delays the journal's syncs on the same disk. While only a quarter of the members save,
/// the others still form a quorum (Bessani et al., USENIX ATC '13, "sequential checkpointing").
struct SaveSchedule: Sendable {
  private var lastJob: (began: Micros, ended: Micros) = (0, 0)

  /// Records the start of a job, and returns how long to delay it. The member's index (`seat`)
  /// determines its group. The delay is only a small part of the time for which the worker was
  /// idle, or checkpoints would fall behind and the window would fill up.
  mutating func beginJobWithDelay(as seat: Seat?, at now: Micros) -> Micros {
    let (began, ended) = lastJob
    let step = min((ended - began) * 3, (now - ended) / 10, .milliseconds(50))
    lastJob.began = now + step * UInt64((seat?.index ?? 0) % 4)
    return lastJob.began - now
  }

  /// The earliest time for an optional checkpoint. Waiting nine times as long as the last job took
  /// keeps such checkpoints from occupying the worker for more than a tenth of the time.
  var dueAt: Micros { lastJob.ended + lastDuration * 9 }

  var lastDuration: Micros { lastJob.ended - lastJob.began }

  mutating func recordJobEnd(at now: Micros) { lastJob.ended = now }
}
