import WitanText

/// A progress bar on standard error, if that is a terminal.
package final class Progress {
  private let environment: Environment
  private let title: String
  private var lastDrawn: UInt64?
  private var isDrawn = false

  /// The shortest time between two updates, in nanoseconds.
  private static let interval: UInt64 = 100_000_000
  private static let barWidth = 24

  init(_ title: String, in environment: Environment) {
    self.title = title
    self.environment = environment
  }

  deinit { finish() }

  package func update(_ done: Int, of total: Int? = nil, detail: String = "") {
    guard environment.errorsAreTerminal else { return }
    let time = environment.now()
    if let lastDrawn, time < lastDrawn + Self.interval, done != total { return }
    lastDrawn = time
    isDrawn = true
    // Returns to the first column, and erases the rest of the previous line.
    environment.errors.write("\r\(line(done, of: total, detail: detail))\u{1B}[K")
    environment.errors.flush()
  }

  /// Erases the bar.
  package func finish() {
    guard isDrawn else { return }
    isDrawn = false
    environment.errors.write("\r\u{1B}[K")
    environment.errors.flush()
  }

  private func line(_ done: Int, of total: Int?, detail: String) -> String {
    let tail = detail.isEmpty ? "" : "  \(detail)"
    guard let total, total > 0 else { return "\(title)  \(Human.count(done))\(tail)" }
    let filled = min(Self.barWidth, max(0, done * Self.barWidth / total))
    let bar =
      String(repeating: "█", count: filled) + String(repeating: "░", count: Self.barWidth - filled)
    return "\(title)  \(bar)  \(Human.count(done)) of \(Human.count(total))\(tail)"
  }
}
