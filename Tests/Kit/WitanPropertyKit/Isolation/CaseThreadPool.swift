import Dispatch
import Foundation
import Synchronization
import Testing

/// Threads that run cases in this process. A thread that traps runs no further case.
final class CaseThreadPool: @unchecked Sendable {
  private struct Work {
    var waiting: ArraySlice<Attempt> = []
    var isClosed = false
    var stopsAtFailure = false
  }

  private let work = Mutex(Work())
  private let start = DispatchSemaphore(value: 0)
  private let threads: [CaseThread]
  private let wake: (reading: Int32, writing: Int32)

  /// Each thread has a task that inherits the current test, so that issues recorded by a case can
  /// be attributed to it and kept from the test.
  init(threads count: Int, body: @escaping Body) {
    var ends: [Int32] = [-1, -1]
    _ = pipe(&ends)
    wake = (ends[0], ends[1])
    let writing = ends[1]
    threads = (0..<count).map { _ in CaseThread(wake: writing) }
    let test = Test.current
    let testCase = Test.Case.current
    for thread in threads {
      Task(executorPreference: thread) { [self] in
        guard let test else { return await serveOutsideTest(thread, body) }
        let trait = IssueHandlingTrait.compactMapIssues { issue in
          guard let attempt = thread.current else { return issue }
          if issue.isFailure { attempt.log.record(issue) }
          return nil
        }
        try? await trait.provideScope(for: test, testCase: testCase) { await serve(thread, body) }
      }
    }
  }

  var threadsLeft: Int { threads.count { $0.trap == nil } }

  /// The first signal that stopped a thread.
  var signal: Int32? { threads.lazy.compactMap(\.trap).first }

  /// Runs cases and waits for them. A case has no result if no thread was left. Returns a case that
  /// hangs; the pool is then unusable.
  func run(_ attempts: [Attempt], watchdog: Watchdog, stopsAtFailure: Bool = false) -> Attempt? {
    work.withLock {
      $0.waiting = attempts[...]
      $0.stopsAtFailure = stopsAtFailure
    }
    // A thread that trapped earlier doesn't report the end of the round.
    let present = threads.filter { $0.trap == nil }
    for _ in present { start.signal() }
    let ended = Descriptor(number: wake.reading)
    var watchdog = watchdog
    for _ in present {
      while !ended.readByte(timeLimit: 50) {
        guard let hanging = watchdog.hanging(among: present) else { continue }
        work.withLock { $0.waiting = [] }
        // A server exits instead, for which each of its threads needs a processor.
        for thread in present where CaseServer.wanted == nil { thread.abandon() }
        return hanging
      }
    }
    for thread in present {
      guard let signal = thread.trap else { continue }
      thread.current?.end(.failed(PropertyError(signal: signal)), stack: thread.stack)
    }
    return nil
  }

  func stop() {
    work.withLock { $0.isClosed = true }
    for _ in threads { start.signal() }
    for thread in threads { thread.finish() }
  }

  private func serve(_ thread: CaseThread, _ body: Body) async {
    while true {
      start.wait()
      if work.withLock({ $0.isClosed }) { return }
      while let attempt = work.withLock({ $0.waiting.popFirst() }) {
        thread.current = attempt
        await attempt.run(body)
        thread.current = nil
        guard let result = attempt.result, result.failure != nil else { continue }
        attempt.log.announcer?.announce(result)
        work.withLock { if $0.stopsAtFailure || result.endsSearch { $0.waiting = [] } }
      }
      endRound()
    }
  }

  /// Without a current test, as in an `XCTestCase`, Swift Testing would drop a failed `#expect`.
  private func serveOutsideTest(_ thread: CaseThread, _ body: Body) async {
    await withKnownIssue(isIntermittent: true) {
      await serve(thread, body)
    } matching: { issue in
      thread.current?.log.record(issue)
      return true
    }
  }

  private func endRound() {
    var byte: UInt8 = 0
    _ = write(wake.writing, &byte, 1)
  }

  // Tasks retain the pool until they end. A thread that trapped retains it forever.
  deinit {
    close(wake.reading)
    close(wake.writing)
  }
}
