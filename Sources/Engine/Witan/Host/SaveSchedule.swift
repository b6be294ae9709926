/// Lets the members save a checkpoint in four successive groups.
///
/// A save delays the journal's syncs on the same disk. While only a quarter of the members save,
/// the others still form a quorum (Bessani et al., USENIX ATC '13, "sequential checkpointing").
struct SaveSchedule: Sendable {
  private var lastJob: (began: Micros, ended: Micros) = (0, 0)

  /// Returns the delay of a job. Only a small part of the worker's idle time is used, so that the
  /// window doesn't fill.
  mutating func begin(as seat: Seat?, at now: Micros) -> Micros {
    let (began, ended) = lastJob
    let step = min((ended - began) * 3, (now - ended) / 10, .milliseconds(50))
    lastJob.began = now + step * UInt64((seat?.index ?? 0) % 4)
    return lastJob.began - now
  }

  /// The time from which a checkpoint that isn't required keeps the worker busy for at most a tenth
  /// of the time.
  var dueAt: Micros { lastJob.ended + lastDuration * 9 }

  var lastDuration: Micros { lastJob.ended - lastJob.began }

  mutating func end(at now: Micros) { lastJob.ended = now }
}
