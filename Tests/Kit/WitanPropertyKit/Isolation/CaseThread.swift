import Dispatch
import Foundation
import Synchronization

/// A thread that runs cases and everything that they await.
final class CaseThread: TaskExecutor, @unchecked Sendable {
  private let jobs = Mutex<(queue: [UnownedJob], isClosed: Bool)>(([], false))
  private let arrival = DispatchSemaphore(value: 0)
  private let mark: UnsafeMutablePointer<TrapGuard.Mark>
  private let attempt = Mutex<Attempt?>(nil)
  /// The thread's folder in `/proc`.
  private let folder = Mutex("")
  private let id = Mutex<pthread_t?>(nil)

  /// - Parameter wake: The file descriptor to which a byte is written when the thread traps.
  init(wake: Int32) {
    mark = .allocate(capacity: 1)
    mark.initialize(to: .init(wake: wake))
    let thread = Thread { [self] in
      TrapGuard.protectThread(self.mark)
      id.withLock { $0 = pthread_self() }
      let link = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/thread-self")
      folder.withLock { $0 = link ?? "" }
      work()
    }
    thread.stackSize = 8 << 20
    thread.start()
  }

  deinit {
    mark.pointee.frames.deallocate()
    mark.deallocate()
  }

  var stack: CallStack {
    CallStack(
      inHandler: UnsafeBufferPointer(
        start: mark.pointee.frames, count: Int(mark.pointee.frameCount)))
  }

  /// The processor time that the thread has used.
  var processorTime: Duration {
    guard let id = id.withLock({ $0 }) else { return .zero }
    #if canImport(Darwin)
      var info = thread_basic_info()
      var count = mach_msg_type_number_t(
        MemoryLayout<thread_basic_info>.size / MemoryLayout<integer_t>.size)
      _ = withUnsafeMutablePointer(to: &info) {
        $0.withMemoryRebound(to: integer_t.self, capacity: Int(count)) {
          thread_info(pthread_mach_thread_np(id), thread_flavor_t(THREAD_BASIC_INFO), $0, &count)
        }
      }
      return [info.user_time, info.system_time].reduce(.zero) {
        $0 + .seconds($1.seconds) + .microseconds($1.microseconds)
      }
    #else
      var clock = clockid_t()
      var time = timespec()
      guard pthread_getcpuclockid(id, &clock) == 0, clock_gettime(clock, &time) == 0 else {
        return .zero
      }
      return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
    #endif
  }

  /// The time that the thread has waited for a free processor. Only Linux reports it.
  var queueingTime: Duration {
    let file = Descriptor(
      number: open("/proc/\(folder.withLock { $0 })/schedstat", O_RDONLY | O_CLOEXEC))
    guard file.number >= 0 else { return .zero }
    defer { close(file.number) }
    var buffer: [UInt8] = []
    let fields = String(decoding: file.line(from: &buffer) ?? [], as: UTF8.self).split(
      separator: " ")
    return .nanoseconds(fields.dropFirst().first.flatMap { Int64($0) } ?? 0)
  }

  /// Leaves only idle processors to a thread that hangs. Stopping it could leave `malloc` locked.
  func abandon() {
    #if os(Linux)
      let idlePolicy: Int32 = 5
      var parameters = sched_param()
      if let id = id.withLock({ $0 }) { pthread_setschedparam(id, idlePolicy, &parameters) }
    #endif
  }

  /// The signal that stopped this thread.
  var trap: Int32? { mark.pointee.signal == 0 ? nil : mark.pointee.signal }

  var current: Attempt? {
    get { attempt.withLock { $0 } }
    set { attempt.withLock { $0 = newValue } }
  }

  func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    jobs.withLock { $0.queue.append(job) }
    arrival.signal()
  }

  /// Ends the thread after its remaining jobs.
  func finish() {
    jobs.withLock { $0.isClosed = true }
    arrival.signal()
  }

  private func work() {
    while true {
      arrival.wait()
      let (job, isClosed) = jobs.withLock { jobs in
        (jobs.queue.isEmpty ? nil : jobs.queue.removeFirst(), jobs.isClosed)
      }
      if let job {
        job.runSynchronously(on: asUnownedTaskExecutor())
      } else if isClosed {
        return
      }
    }
  }
}
