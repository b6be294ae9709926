import WitanEvents

/// A public key or a hash of 32 bytes. An event has room for eight of them, so four events carry a
/// fingerprint.
public struct Fingerprint: Hashable, Sendable, CustomStringConvertible {
  private var words = SIMD4<UInt64>()

  /// An unknown fingerprint.
  public init() {}

  /// Returns nil unless there are 32 bytes.
  public init?(_ bytes: [UInt8]) {
    guard bytes.count == 32 else { return nil }
    for (index, byte) in bytes.enumerated() {
      words[index / 8] = words[index / 8] << 8 | UInt64(byte)
    }
  }

  public var isKnown: Bool { words != SIMD4() }

  /// Four events that carry the fingerprint, otherwise equal to `event`.
  public func events(like event: Event) -> [Event] {
    (0..<4).map { part in
      var event = event
      event.value = words[part]
      event.detail = UInt8(part)
      return event
    }
  }

  /// Sets the part that an event carries.
  public mutating func add(_ event: Event) {
    guard event.detail < 4 else { return }
    words[Int(event.detail)] = event.value
  }

  public var description: String {
    (0..<4).reduce(into: "0x") { text, part in
      let digits = String(words[part], radix: 16)
      text += String(repeating: "0", count: 16 - digits.count) + digits
    }
  }
}
