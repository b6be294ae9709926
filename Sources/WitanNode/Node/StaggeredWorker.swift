import Synchronization

/// A node's state worker, which lets the members save a checkpoint in four successive groups.
///
/// A save delays the journal's syncs on the same disk. While only a quarter of the members save, the
/// others still form a quorum (Bessani et al., USENIX ATC '13, "sequential checkpointing").
final class StaggeredWorker: Sendable {
  private struct State {
    var worker: StateWorker<PatientStorage>
    var lastJob: (began: Micros, ended: Micros) = (0, 0)
  }

  private let state: Mutex<State>

  init(_ worker: StateWorker<PatientStorage>) { state = Mutex(State(worker: worker)) }

  func perform(_ job: StateJob, at seat: Seat?) throws -> StateJob.Done {
    try state.withLock { state in
      if case .save = job.kind, let seat {
        // Only a small part of the worker's idle time is used, so that the window doesn't fill.
        let (began, ended) = state.lastJob
        let step = min((ended - began) * 3, (SystemClock.uptime - ended) / 10, .milliseconds(50))
        SystemClock.sleep(for: step * UInt64(seat.index % 4))
      }
      let began = SystemClock.uptime
      defer { state.lastJob = (began, SystemClock.uptime) }
      return try state.worker.perform(job)
    }
  }
}
