import CWitanSystem
import Witan
import WitanClient

/// The output streams of a command, and what they can display.
struct Environment {
  var output: any TextSink
  var errors: any TextSink
  var outputIsTerminal = false
  var errorsAreTerminal = false
  /// Whether `NO_COLOR` is set, or the terminal is dumb.
  var refusesColor = false
  /// The width of the terminal; nil if there is no limit.
  var columns: Int?
  /// The file of this program, for commands that start it again.
  var executable = String(cString: witan_executable())
  /// Whether the user has asked the command to stop.
  var isInterrupted: @Sendable () -> Bool = { false }
  /// A monotonic clock in nanoseconds.
  var now: () -> UInt64 = { 0 }

  /// The environment of this process.
  static func ofProcess() -> Environment {
    func variable(_ name: String) -> String? { witan_getenv(name).map { String(cString: $0) } }
    return Environment(
      output: DescriptorSink(WITAN_STDOUT, named: "standard output"),
      errors: DescriptorSink(WITAN_STDERR, named: "standard error"),
      outputIsTerminal: witan_is_terminal(WITAN_STDOUT),
      errorsAreTerminal: witan_is_terminal(WITAN_STDERR),
      refusesColor: variable("NO_COLOR")?.isEmpty == false || variable("TERM") == "dumb",
      columns: variable("COLUMNS").flatMap { Int($0) } ?? terminalWidth,
      isInterrupted: { Interrupt.poll() }, now: { Stopwatch.wall.nanoseconds })
  }

  private static var terminalWidth: Int? {
    let width = witan_terminal_width(WITAN_STDOUT)
    return width > 0 ? width : nil
  }

  var prefersColor: Bool { outputIsTerminal && !refusesColor }
}
