import CWitanSystem
import Synchronization
import Witan

/// Names the block, the sender and the command when an application hangs or traps. Budgets count
/// only rows and bytes, so they can't prevent either.
final class ExecutionWatch: Sendable {
  static let period = Micros.seconds(1)
  static let remedy =
    "correct the application so that this command ends, and start all nodes with it"
  /// The number of looks after which a block is stuck. Unlike the time, it doesn't grow while the
  /// process is suspended.
  private static let patience = 5

  /// Nil between blocks.
  private let present = Mutex<Activity?>(nil)
  private let log: LogFunction
  /// The block of the last look, and the number of successive looks that found it.
  private let latest = Mutex<(block: SequenceNumber?, looks: Int)>((nil, 0))

  init(log: @escaping LogFunction) { self.log = log }

  func observe(_ activity: Activity?) { present.withLock { $0 = activity } }

  /// Returns the block in which the application is stuck, or nil. Call it once in each period.
  func look() -> SequenceNumber? {
    let activity = present.withLock { $0 }
    let (before, looks) = latest.withLock { latest in
      let before = latest
      latest = (activity?.block, activity?.block == before.block ? before.looks + 1 : 1)
      return (before, latest.looks)
    }
    if let block = before.block, before.looks >= Self.patience, block != activity?.block {
      log(.notice, "the application has finished block \(block)")
    }
    guard let activity, looks >= Self.patience else { return nil }
    if looks == Self.patience { log(.critical, "the application is stuck in \(activity)") }
    return activity.block
  }

  /// The process still ends as it would without this. The watch must outlive the thread's
  /// executions.
  func reportTrapsOfThisThread() {
    witan_report_traps(
      { context in Unmanaged<ExecutionWatch>.fromOpaque(context).takeUnretainedValue().reportTrap()
      },
      Unmanaged.passUnretained(self).toOpaque())
  }

  private func reportTrap() {
    guard let activity = present.withLock({ $0 }) else { return }
    log(.critical, "the application has trapped in \(activity)")
  }
}
