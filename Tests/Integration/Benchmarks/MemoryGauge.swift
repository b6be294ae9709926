import Foundation
import Witan
import WitanNode

/// The memory of this process, according to the kernel.
enum MemoryGauge {
  /// In bytes.
  struct Change: Hashable, Sendable {
    var peak: Int
    var growth: Int
  }

  /// The maximum resident memory since the start, or since ``resetPeak()``, in bytes.
  static var peak: Int {
    var usage = rusage()
    getrusage(RUSAGE_SELF.rawValue, &usage)
    return usage.ru_maxrss * 1024
  }

  /// The resident memory in bytes.
  static var resident: Int {
    let file = open("/proc/self/statm", O_RDONLY)
    guard file >= 0 else { return 0 }
    defer { close(file) }
    var buffer = [UInt8](repeating: 0, count: 256)
    let count = max(0, read(file, &buffer, buffer.count))
    // The second number is in pages.
    let fields = String(decoding: buffer.prefix(count), as: UTF8.self).split(separator: " ")
    return (fields.count > 1 ? Int(fields[1]) ?? 0 : 0) * sysconf(Int32(_SC_PAGESIZE))
  }

  /// Returns unused memory to the system, and resets the peak if the kernel permits it.
  static func resetPeak() {
    FreedMemory.giveBack()
    let file = open("/proc/self/clear_refs", O_WRONLY)
    guard file >= 0 else { return }
    _ = write(file, "5", 1)
    close(file)
  }

  static func measure(_ body: () throws -> Void) rethrows -> Change {
    resetPeak()
    let before = resident
    try body()
    return Change(peak: peak, growth: resident - before)
  }
}
