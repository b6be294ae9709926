import Witan
import WitanText

/// Reads a node's certified state in the background, so that damage is found while other members
/// still have a copy. Otherwise, a page that no request reads could decay on all of them.
///
/// A *scrub* reads each page from the disk. It runs after the start, and then at an interval. A
/// *survey* reads only the pages with links, and looks the others up in the index. It finds a lost
/// segment soon after the start, and measures the state once a minute.
///
/// Only the replica's thread calls this class.
final class Scrubber {
  private struct Shared {
    var isCancelled = false
    var outcome: ScrubPass.Outcome?
  }

  private static let surveyInterval: Micros = .minutes(1)
  /// The time without a further page after which a repair counts as stuck.
  private static let repairLimit: Micros = .seconds(30)

  private let storage: any NodeStorage
  private let interval: Micros
  private let published: PublishedState
  private let log: LogFunction
  private let thread: WorkerPool
  private let shared = ConditionLock(Shared())
  /// The pass in progress. The host keeps the pages under its roots.
  private var running: (roots: [Digest], isScrub: Bool, began: Micros)?
  private var scrubDue: Micros = 0
  private var surveyDue: Micros = 0
  private var surveyedRoots: [Digest]?
  /// The last time at which the state was trusted, or its repair advanced.
  private var repair = (steps: 0, advanced: SystemClock.uptime)
  private var nextLook: Micros = 0

  init(_ configuration: NodeConfiguration, published: PublishedState) throws(WitanError) {
    storage = configuration.storage
    interval = Micros(configuration.scrubInterval)
    log = configuration.log
    self.published = published
    thread = try WorkerPool(named: "witan-scrub", threads: 1)
  }

  func stop() {
    shared.enter { $0.isCancelled = true }
    thread.finish()
  }

  /// Reports the result of a pass to the host, and begins the next one when it is due.
  func advance(_ host: inout Host) {
    let now = SystemClock.uptime
    guard now >= nextLook else { return }
    nextLook = now + .milliseconds(100)
    watchRepair(of: host, at: now)
    guard let running else { return beginPass(on: &host, at: now) }
    // A repair checks each page itself, and may replace the state.
    let outcome = shared.enter { [isTrusted = host.replica.isTrusted] shared in
      if !isTrusted { shared.isCancelled = true }
      return shared.outcome.take()
    }
    guard let outcome else { return }
    self.running = nil
    for root in running.roots { host.release(root, isDamaged: outcome == .damaged) }
    guard case .whole(let bytes) = outcome else {
      // The pass stays due, but must not keep a disk busy that fails each time.
      nextLook = now + .seconds(1)
      return
    }
    surveyDue = now + Self.surveyInterval
    surveyedRoots = running.roots
    if running.isScrub { scrubDue = running.began + interval }
    published.update { status in
      status.liveStateBytes = bytes
      if running.isScrub { status.lastScrub = SystemClock.timeOfDay }
    }
  }

  private func beginPass(on host: inout Host, at now: Micros) {
    guard let roots = host.certifiedRoots else { return }
    let isSurveyDue = storage is DataFolder && now >= surveyDue && roots != surveyedRoots
    let isScrub = now >= scrubDue && !(isSurveyDue && surveyedRoots == nil)
    guard isScrub || isSurveyDue else { return }
    host.retain(roots)
    running = (roots, isScrub, now)
    shared.enter { $0 = Shared() }
    thread.submit { [storage, published, log, shared] in
      var pass = ScrubPass(storage, published: published, log: log) { end in
        shared.wait(until: end) { $0.isCancelled ? true : nil } == nil
      }
      let outcome = pass.run(from: roots, readingLeaves: isScrub)
      shared.enter { $0.outcome = outcome }
    }
  }

  private func watchRepair(of host: borrowing Host, at now: Micros) {
    let steps = host.transferSteps
    let replica = host.replica
    if replica.isTrusted || replica.split != nil || steps != repair.steps { repair = (steps, now) }
    let problem = now - repair.advanced < Self.repairLimit ? nil : NodeStatus.lackOfPages
    guard problem != published.status.stateProblem else { return }
    published.update { $0.stateProblem = problem }
    if let problem { log(.critical, problem) }
  }
}
