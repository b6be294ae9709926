import CWitanSystem
import Witan
import WitanCampaigns
import WitanSimulation
import WitanSystem
import WitanText

/// A process that runs one trial after the other. It is this program under another name.
///
/// Scenarios and results travel over a socket, as lines of JSON. The message of a crash arrives on
/// the same socket.
package final class TrialWorker: Sendable {
  private static let name = "witan-trials"

  private let id: Int32
  private let socket: Int32

  // MARK: In the parent

  init(executable: String) throws {
    func failure() -> WitanError {
      .environment(
        "can't start a worker: \(String(cString: witan_strerror(witan_errno())))",
        remedy: "end other programs, or give fewer --jobs")
    }
    var ends: [Int32] = [-1, -1]
    guard witan_socketpair(&ends) == 0 else { throw failure() }
    defer { witan_close(ends[1]) }
    let id = witan_spawn(executable, Self.name, 1, nil, 0, ends[1], "/dev/null", nil)
    guard id > 0 else {
      defer { witan_close(ends[0]) }
      throw failure()
    }
    self.id = id
    socket = ends[0]
  }

  deinit {
    witan_close(socket)
    witan_kill(id, WITAN_SIGKILL)
    witan_reap(id, true)
  }

  /// Runs a scenario for at most some seconds of processor time.
  func run(_ scenario: Scenario, seeking kind: Violation.Kind?, isMeasured: Bool, seconds: UInt64)
    -> (
      result: TrialResult, isAlive: Bool
    )
  {
    let task: JSON = [
      "scenario": .string(scenario.description), "seeking": .optional(kind?.rawValue, JSON.string),
      "seconds": .unsigned(seconds), "measured": .bool(isMeasured),
    ]
    Self.send(task, to: socket)
    let (answer, message) = Self.receive(from: socket)
    if let result = answer.flatMap({ TrialResult($0) }) { return (result, true) }
    let signal = witan_fatal_signal(id)
    guard signal == WITAN_SIGXCPU else {
      return (TrialResult(endedBy: .trap, message ?? "signal \(signal) has ended the run"), false)
    }
    let detail = "the run didn't end in \(seconds) s of processor time (see --processor-time)"
    return (TrialResult(endedBy: .hang, detail), false)
  }

  // MARK: In the worker

  /// Doesn't return if this process was started as a worker.
  package static func serveIfAsked(in laboratory: @autoclosure () -> Laboratory) {
    guard CommandLine.arguments == [name] else { return }
    let catalogue = laboratory().catalogue
    let socket = witan_take_standard_input()
    witan_report_crashes_to(socket)
    witan_end_with_parent()
    while let task = receive(from: socket).value, let text = task["scenario"]?.string,
      let seconds = task["seconds"]?.unsigned
    {
      witan_limit_processor(UInt(seconds))
      let kind = task["seeking"]?.string.flatMap(Violation.Kind.init(rawValue:))
      do {
        let scenario = try Scenario(parsing: text, in: catalogue)
        guard task["measured"] != .bool(true) else {
          send(try TrialResult(StrategySearch.Result(of: scenario)).json, to: socket)
          continue
        }
        let trial = try Trial(
          of: scenario, seeking: kind, endsIfUnsafe: scenario.isWithinFaultBound)
        send(TrialResult(trial).json, to: socket)
      } catch {
        // Every drawn scenario must be valid, but a simplified one needn't be.
        let invalid = TrialResult(endedBy: .invariant, "the cluster can't start: \(error)")
        send((kind == .invariant ? TrialResult(violations: []) : invalid).json, to: socket)
      }
    }
    witan_exit(0)
  }

  // MARK: Lines

  /// If the other process has ended, the next `receive` notices.
  private static func send(_ value: JSON, to socket: Int32) {
    let bytes = Array("\(value.text)\n".utf8)
    _ = transfer(bytes.count) { offset in
      bytes[offset...].withUnsafeBytes { witan_send(socket, $0.baseAddress, $0.count) }
    }
  }

  /// The next line of JSON, or nil if the other process has ended, and the first other line.
  private static func receive(from socket: Int32) -> (value: JSON?, message: String?) {
    var message: String?
    var line: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 4_096)
    while true {
      let count = witan_read(socket, &buffer, buffer.count)
      if count < 0, witan_errno() == WITAN_EINTR { continue }
      guard count > 0 else { return (nil, message) }
      for byte in buffer[..<count] {
        guard byte == UInt8(ascii: "\n") else {
          line.append(byte)
          continue
        }
        let text = String(decoding: exchange(&line, with: []), as: UTF8.self)
        if text.hasPrefix("{"), let value = try? JSON(parsing: text) { return (value, message) }
        message = message ?? text
      }
    }
  }
}
