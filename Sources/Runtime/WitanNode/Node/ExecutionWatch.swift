import CWitanSystem
import Synchronization
import Witan

/// Names the block, the sender and the command when an application hangs or traps. Budgets count
/// only what the application declares, so they can't prevent either.
final class ExecutionWatch: Sendable {
  static let period = Micros.seconds(1)
  static let remedy =
    "correct the application so that this command ends, and start all nodes with it"
  /// The number of looks after which a command is stuck. Unlike the time, it doesn't grow while the
  /// process is suspended.
  private static let patience = 5

  /// The activity, which is nil between blocks, and the number of looks that have found it.
  private let present = Mutex<(activity: Activity?, looks: Int)>((nil, 0))
  private let log: LogFunction
  /// The result of the last look.
  private let stuck = Mutex<SequenceNumber?>(nil)

  init(log: @escaping LogFunction) { self.log = log }

  func observe(_ activity: Activity?) { present.withLock { $0 = (activity, 0) } }

  /// Returns the block in which the application is stuck, or nil. Call it once in each period.
  ///
  /// A block with many commands may take long, but it isn't stuck while one follows the other.
  func look() -> SequenceNumber? {
    let (activity, looks) = present.withLock { present in
      present.looks += 1
      return present
    }
    let block = looks >= Self.patience ? activity?.block : nil
    if let before = stuck.withLock({ exchange(&$0, with: block) }), before != block {
      log(.notice, "the application has continued in block \(before)")
    }
    if let activity, looks == Self.patience {
      log(.critical, "the application is stuck in \(activity)")
    }
    return block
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
    guard let activity = present.withLock({ $0.activity }) else { return }
    log(.critical, "the application has trapped in \(activity)")
  }
}
