import CWitanSystem
import WitanEvents
import WitanSystem
import WitanText

/// A destination of text.
protocol TextSink: AnyObject {
  /// May keep the text until it is flushed.
  func write(_ text: String)
  func flush()
  /// The first failed write.
  var failure: WitanError? { get }
}

/// A sink that keeps the text in memory.
final class MemorySink: TextSink {
  private(set) var text = ""
  let failure: WitanError? = nil

  func write(_ text: String) { self.text += text }
  func flush() {}
}

/// A buffered sink for an open file descriptor.
package final class DescriptorSink: TextSink {
  private let descriptor: Int32
  /// The name in error messages.
  private let name: String
  private var pending: [UInt8] = []
  /// The first failed write, after which nothing is written.
  package private(set) var failure: WitanError?

  package init(_ descriptor: Int32, named name: String) {
    self.descriptor = descriptor
    self.name = name
  }

  package func write(_ text: String) {
    pending.append(contentsOf: text.utf8)
    if pending.count >= 1 << 16 { flush() }
  }

  package func flush() {
    defer { pending.removeAll(keepingCapacity: true) }
    guard failure == nil,
      let code = pending.withUnsafeBytes({ Descriptor.write($0, to: descriptor) })
    else { return }
    failure = WitanError.environment(
      "can't write to \(name): \(String(cString: witan_strerror(code)))",
      remedy: "check the disk or pipe, and try again")
  }
}
