import CWitanSystem
import Witan
import WitanEvents
import WitanNode

/// Messages of a node on standard error, one line each.
package enum Log {
  package static func print(_ level: LogLevel, _ text: String) {
    let line = Array(
      "\(Micros(SystemClock.timeOfDay).date) \(level.rawValue) \(text.harmless)\n".utf8)
    // A single call, so that lines of several threads don't mix.
    witan_write(WITAN_STDERR, line, line.count)
  }
}
