import Witan
import WitanDraw

/// The actions of a host that take virtual time. They end in any order, as on a node's threads.
struct Tasks: Sendable {
  private var actions: [UInt32: HostAction] = [:]
  /// For the actions that execute a block, the job that does so, by task number.
  private var jobs: [UInt32: ExecutionJob] = [:]
  /// The number of the last task. A crash doesn't reset it, because an event that was scheduled
  /// before the crash could then complete a new task with the same number.
  private var last: UInt32 = 0
  private var draw: Draw

  init(draw: Draw) { self.draw = draw }

  var isEmpty: Bool { actions.isEmpty }

  subscript(number: UInt32) -> HostAction? { actions[number] }

  /// Adds a task, and returns its number.
  mutating func add(_ action: HostAction, job: ExecutionJob?) -> UInt32 {
    last &+= 1
    actions[last] = action
    jobs[last] = job
    return last
  }

  /// Removes a task. Returns its job if the task executes a block.
  @discardableResult
  mutating func remove(_ number: UInt32) -> ExecutionJob? {
    actions[number] = nil
    return jobs.removeValue(forKey: number)
  }

  /// Removes the questions about requests or blocks whose answers the host no longer needs.
  mutating func withdraw(_ digests: [Digest]) {
    actions = actions.filter {
      guard case .ask(let question) = $0.value, let subject = question.subject else { return true }
      return !digests.contains(subject)
    }
  }

  mutating func removeAll() {
    actions = [:]
    jobs = [:]
  }

  /// Draws the duration of an action. Returns nil for one that is complete at once.
  mutating func duration(
    of action: HostAction, at replica: ReplicaID, on disk: borrowing Disk,
    in configuration: borrowing Cluster.Configuration
  ) -> Micros? {
    switch action {
    case .write, .rewrite: return disk.timeToWrite(after: 0)
    case .work(_, let delay):
      return disk.timeToWrite(after: Micros(delay) + (sample(configuration.saveTime) ?? 0))
    // Add a random delay of up to 150 µs, which is about the time to verify two signatures.
    case .checkInBackground(let frames):
      let work = Stranger.timeToCheck(frames, at: configuration.costs)
      return sample(.uniform(low: 0, high: 150)).map { $0 + work }
    case .query: return sample(configuration.queryTime)
    case .ask(.execute(let execution)):
      let commands = execution.requests.reduce(0) { $0 + $1.commands.count }
      let work = configuration.commandTime * UInt64(commands)
      if let time = sample(configuration.executionTime) { return time + work }
      return configuration.unitTimes.isEmpty ? nil : work
    case .solve(let job):
      let time = configuration.solverTime(for: job.claim, at: replica)
      return time.map { min($0, Micros(job.timeLimit)) }
    // Validating a block takes time even if its requests were validated before. An immediate
    // response would exercise fewer orders of events.
    case .ask(.offer), .ask(.validate): return sample(configuration.validationTime)
    default: return nil
    }
  }

  private mutating func sample(_ time: Distribution?) -> Micros? {
    time.map { Micros(draw.sample($0)) }
  }
}
