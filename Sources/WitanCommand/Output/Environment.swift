import Glibc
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
  /// Whether the user has asked the command to stop.
  var isInterrupted: @Sendable () -> Bool = { false }
  /// A monotonic clock in nanoseconds.
  var now: () -> UInt64 = { 0 }

  /// The environment of this process.
  static func ofProcess() -> Environment {
    func variable(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }
    return Environment(
      output: DescriptorSink(STDOUT_FILENO, named: "standard output"),
      errors: DescriptorSink(STDERR_FILENO, named: "standard error"),
      outputIsTerminal: isatty(STDOUT_FILENO) == 1, errorsAreTerminal: isatty(STDERR_FILENO) == 1,
      refusesColor: variable("NO_COLOR")?.isEmpty == false || variable("TERM") == "dumb",
      columns: variable("COLUMNS").flatMap { Int($0) } ?? terminalWidth,
      isInterrupted: { Interrupt.poll() }, now: { Stopwatch.wall.nanoseconds })
  }

  private static var terminalWidth: Int? {
    var size = winsize()
    return ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0 && size.ws_col > 0
      ? Int(size.ws_col) : nil
  }

  var prefersColor: Bool { outputIsTerminal && !refusesColor }
}
