import WitanEvents
import WitanText
import Glibc

final class EventTextWriter: EventTarget {
  private let path: String
  private var descriptor: Int32
  private let encoder: EventLineEncoder
  private var pending: [UInt8] = []

  init(_ path: String, isJSON: Bool) throws(Diagnostic) {
    self.path = path
    encoder = EventLineEncoder(isJSON: isJSON)
    descriptor = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o666)
    guard descriptor >= 0 else { throw Diagnostic(path, cannot: "create", code: errno) }
    if !isJSON { pending += Array("\(EventField.header)\n".utf8) }
  }

  deinit { if descriptor >= 0 { close(descriptor) } }

  func write(_ events: ArraySlice<Event>) throws(Diagnostic) {
    for event in events {
      encoder.append(event, to: &pending)
      if pending.count >= 1 << 16 { try flush() }
    }
  }

  func flush() throws(Diagnostic) {
    // Writes whole lines only, so that an interrupted run leaves no partial event.
    let code = pending.withUnsafeBytes { Descriptor.write($0, to: descriptor) }
    pending.removeAll(keepingCapacity: true)
    if let code { throw Diagnostic(path, cannot: "write", code: code) }
  }

  func finish() throws(Diagnostic) {
    try flush()
    let code = close(descriptor)
    descriptor = -1
    guard code == 0 else { throw Diagnostic(path, cannot: "close", code: errno) }
  }
}
