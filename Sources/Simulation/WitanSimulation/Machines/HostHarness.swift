import Witan

/// A host with a simulated disk. The simulator, the fuzz targets and the engine's tests all perform
/// a host's work through this protocol. They differ only in when they do it, and in where messages
/// go.
package protocol HostHarness {
  var host: Host { get set }
  var disk: Disk { get set }

  /// Runs the solver on a claim. The default implementation runs it in this process.
  func ruling(on claim: any Provable) -> Ruling
}

extension HostHarness {
  package func ruling(on claim: any Provable) -> Ruling { claim.solveInThisProcess() }

  /// Hands a journal write or a job on the state to the disk. If the power fails before `complete`
  /// is called, only a part of the work may reach the disk.
  package mutating func begin(_ action: HostAction) {
    switch action {
    case .write(let records): disk.write(records, isWhole: false)
    case .rewrite(let records): disk.write(records, isWhole: true)
    case .work(let job, _): disk.job = job
    default: break
    }
  }

  /// Does the work of an action that has begun, and reports the result to the host. Actions that
  /// send or report something are left to the caller.
  package mutating func complete(_ action: HostAction, at now: Moment) {
    switch action {
    case .write, .rewrite: host.handle(.written(journalSize: disk.finishWriting()), at: now)
    case .archive(let records, _):
      disk.archive(records)
      host.handle(.archived, at: now)
    case .work: if let done = disk.finishJob() { host.handle(.worked(done), at: now) }
    case .read(let request): host.handle(request.read(), at: now)
    case .check(let frame): host.handle(.checked(frame.checked()), at: now)
    case .checkInBackground(let frames):
      for frame in frames { host.handle(.checked(frame.checked()), at: now) }
    case .query(let job): host.handle(job.answer(), at: now)
    case .solve(let job): host.handle(job.finished(with: ruling(on: job.claim)), at: now)
    case .ask(let question):
      if let response = host.respond(to: question) { host.handle(.response(response), at: now) }
    case .send, .reply, .answer, .report: break
    }
  }

  /// Completes all of the host's actions without delay, and returns them.
  @discardableResult
  package mutating func run(at now: Moment) -> [HostAction] {
    var actions: [HostAction] = []
    while let action = host.next() {
      begin(action)
      complete(action, at: now)
      actions.append(action)
    }
    return actions
  }
}
