import CWitanSystem
import WitanEvents
import WitanSystem
import WitanText

final class EventTextWriter: EventTarget {
  private let file: ClaimedFile
  private let lines: EventLines
  private var pending: [UInt8] = []

  init(_ file: ClaimedFile, as format: EventFormat, of catalogue: EventCatalogue) {
    self.file = file
    lines = EventLines(format, of: catalogue)
    pending = Array((lines.header ?? "").utf8)
  }

  func write(_ events: ArraySlice<Event>) throws(WitanError) {
    pending += lines.text(of: events).utf8
    if pending.count >= 1 << 16 { try flush() }
  }

  func flush() throws(WitanError) {
    // Writes whole lines only, so that an interrupted run leaves no partial event.
    let code = pending.withUnsafeBytes { Descriptor.write($0, to: file.descriptor) }
    pending.removeAll(keepingCapacity: true)
    if let code { throw WitanError(file.path, cannot: "write", code: code) }
  }

  func finish() throws(WitanError) {
    try flush()
    // Network file systems report failed writes when any copy of a descriptor is closed.
    guard witan_close(witan_dup(file.descriptor)) == 0 else {
      throw WitanError(file.path, cannot: "close", code: witan_errno())
    }
  }
}
