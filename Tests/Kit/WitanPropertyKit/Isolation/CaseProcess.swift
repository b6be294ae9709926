import Foundation
import WitanDraw

/// A second process of the same test that runs cases which may crash it.
///
/// ```
///   this process                                   the other: `… --filter <this test>`
///   CaseProcess.run ── {"source": …} ──▶ stdin ──▶ CaseServer ──▶ CaseThreadPool
///                ◀── {"ending": …} ── stdout ◀──┘
/// ```
///
/// If the process ends or doesn't respond, the case has failed, and the next case gets a new
/// process.
final class CaseProcess {
  struct Request: Codable {
    var source: CaseSource
    var isExplaining: Bool
    var limit: Int
    /// The limit of the ``Watchdog``.
    var timeLimit: Duration
  }

  /// The environment variable that names the property to run.
  static let variable = "WITAN_PROPERTY_SERVER"

  private let site: Site
  private var process: Process?
  private var input = Descriptor(number: -1)
  private var output = Descriptor(number: -1)
  private var pipes: [Pipe] = []
  private var buffer: [UInt8] = []

  /// Nil outside a test, and in a process that was started by another one.
  init?(_ site: Site) {
    guard site.test != nil, CaseServer.wanted == nil else { return nil }
    self.site = site
    // A write to a process that has ended should fail instead of ending this one.
    signal(SIGPIPE, SIG_IGN)
  }

  deinit { stop() }

  func run(_ source: CaseSource, isExplaining: Bool, limit: Int, timeLimit: Duration) -> CaseResult
  {
    let milliseconds = Int32(
      clamping: Int(timeLimit * Watchdog.waitingFactor / .milliseconds(1)) + 10_000)
    let request = Request(
      source: source, isExplaining: isExplaining, limit: limit, timeLimit: timeLimit)
    guard let line = try? JSONEncoder().encode(request) else {
      return lost(source, "the request can't be encoded")
    }
    for _ in 0..<2 {
      guard process?.isRunning == true || start() else { return lost(source, "it doesn't start") }
      guard input.send(line + [UInt8(ascii: "\n")]) else {
        // The process ended after the previous case.
        stop()
        continue
      }
      // The process reports a case that hangs itself, with its choices, if it still can.
      let deadline = ContinuousClock.now + .milliseconds(milliseconds)
      if let response = output.line(from: &buffer, timeLimit: milliseconds) {
        let result = try? JSONDecoder().decode(CaseResult.self, from: Data(response))
        if result?.failure?.kind == .hang { stop() }
        return result ?? lost(source, "its response can't be decoded")
      }
      // On a busy machine, a process may end long after it has closed its output.
      while process?.isRunning == true {
        guard .now < deadline else {
          stop()
          return .lost(source, PropertyError(hangingFor: timeLimit))
        }
        usleep(2000)
      }
      let status = process?.terminationStatus ?? 0
      let reason = process?.terminationReason
      stop()
      // A process that lost too many threads exits after its last response and is replaced.
      if reason == .uncaughtSignal { return .lost(source, PropertyError(signal: status)) }
    }
    return lost(source, "it ends without a response")
  }

  private func lost(_ source: CaseSource, _ why: String) -> CaseResult {
    let message = "can't run the case in another process: \(why)"
    return .lost(source, PropertyError(kind: .trap, identity: "no process", message: message))
  }

  private func start() -> Bool {
    guard let test = site.test else { return false }
    let process = Process()
    let arguments = CommandLine.arguments
    #if os(Linux)
      process.executableURL = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath()
    #else
      process.executableURL = URL(filePath: arguments[0])
    #endif
    process.arguments = ["--testing-library", "swift-testing", "--filter", Self.pattern(test)]
    if let bundle = arguments.firstIndex(of: "--test-bundle-path"), bundle + 1 < arguments.count {
      process.arguments?.insert(contentsOf: arguments[bundle...(bundle + 1)], at: 0)
    }
    process.environment = ProcessInfo.processInfo.environment.merging([
      Self.variable: site.description, "SWIFT_BACKTRACE": "enable=no",
    ]) { _, new in new }
    // The process must have its own hash seed.
    process.environment?["SWIFT_DETERMINISTIC_HASHING"] = nil
    // It also gets another time zone, in which hours begin at other times and the date often differs.
    process.environment?["TZ"] =
      TimeZone.current.secondsFromGMT() > 6 * 3_600 ? "Pacific/Marquesas" : "Pacific/Chatham"
    let pipes = [Pipe(), Pipe()]
    process.standardInput = pipes[0]
    process.standardOutput = pipes[1]
    process.standardError = FileHandle.nullDevice
    guard (try? process.run()) != nil else { return false }
    self.process = process
    self.pipes = pipes
    buffer = []
    input = Descriptor(number: pipes[0].fileHandleForWriting.fileDescriptor)
    output = Descriptor(number: pipes[1].fileHandleForReading.fileDescriptor)
    // Skips the output of the test runner.
    while let line = output.line(from: &buffer, timeLimit: 60_000) {
      if line == Array(CaseServer.greeting.utf8) { return true }
    }
    stop()
    return false
  }

  private func stop() {
    if let process, process.isRunning { kill(process.processIdentifier, SIGKILL) }
    process?.waitUntilExit()
    process = nil
    pipes = []
  }

  /// A regular expression that matches only this test.
  private static func pattern(_ test: String) -> String {
    let escaped = test.map { $0.isLetter || $0.isNumber || $0 == " " ? "\($0)" : "\\\($0)" }
    return "^\(escaped.joined())/"
  }
}
