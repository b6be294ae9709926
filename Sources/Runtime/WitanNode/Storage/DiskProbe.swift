import CWitanSystem
import Witan
import WitanText

/// Measures how long a disk takes to store something safely.
package enum DiskProbe {
  /// The times in nanoseconds of `count` writes of 1 KiB, each with a sync. They go to a file that
  /// already has its size, as a journal does.
  package static func syncTimes(in folder: String, count: Int) throws -> [Double] {
    var name = Array("\(folder)/witan-probe-XXXXXX".utf8CString)
    let file = witan_mkstemp(&name)
    guard file >= 0 else {
      throw WitanError.environment(
        "can't write to \(folder.quotedPath)", remedy: "check its permissions")
    }
    defer { witan_close(file) }
    witan_unlink(name)
    let block = [UInt8](repeating: 1, count: count * 1_024)
    witan_write(file, block, block.count)
    witan_fsync(file)
    return (0..<count).map { round in
      Stopwatch.wall.seconds {
        _ = witan_pwrite(file, block, 1_024, round * 1_024)
        witan_fdatasync(file)
      } * 1e9
    }
  }
}
