import Glibc
import Witan
import WitanNode

/// Messages of a node on standard error, one line each.
enum Log {
  static func print(_ level: LogLevel, _ text: String) {
    var now = time(nil)
    var parts = tm()
    gmtime_r(&now, &parts)
    var stamp = [CChar](repeating: 0, count: 32)
    let count = strftime(&stamp, stamp.count, "%Y-%m-%dT%H:%M:%SZ", &parts)
    let date = String(decoding: stamp[..<count].map { UInt8(bitPattern: $0) }, as: UTF8.self)
    let line = Array("\(date) \(level.rawValue) \(text.harmless)\n".utf8)
    // A single call, so that lines of several threads don't mix.
    _ = write(STDERR_FILENO, line, line.count)
  }
}
