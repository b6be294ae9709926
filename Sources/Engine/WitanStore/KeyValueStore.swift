import Witan

/// The application of `witan node` and of the simulator: values by key, which all clients can read
/// and write.
public struct KeyValueStore: ReplicatedApplication {
  public static let settings = Settings(name: "store", tables: [values])

  public enum Command: Hashable, Sendable {
    /// Sets a value, or deletes it if `value` is nil. The command doesn't read the previous value,
    /// and so needn't wait for the disk.
    case put(key: [UInt8], value: [UInt8]?)
    /// Sets or deletes a value like `put`, and replies with the previous value.
    case swap(key: [UInt8], value: [UInt8]?)

    /// The key, and its new value.
    public var entry: (key: [UInt8], value: [UInt8]?) {
      switch self {
      case .put(let key, let value), .swap(let key, let value): (key, value)
      }
    }
  }

  public static let values = Table<[UInt8], [UInt8]>("v", .public)
  /// The maximum size of a key in bytes. Each byte with the value 0 or 1 counts twice, because it
  /// is escaped in the stored key.
  public static let keyLimit = StateMap.keyLimit - 3

  public init() {}

  public func apply(_ command: Command, in tx: inout Transaction) throws -> [UInt8]? {
    let (key, value) = command.entry
    let previous: [UInt8]? = if case .swap = command { try tx[Self.values[key]] } else { nil }
    try tx.set(Self.values[key], to: value)
    try tx.emit(key)
    return previous
  }

  /// Each write emits its key as an event, and every client may receive these events.
  public func mayReceive(_ key: [UInt8], by reader: PublicKey, in state: Snapshot) -> Bool { true }
}

/// Commands have a hand-written binary encoding, because synthesised `Codable` would take longer
/// than all the rest of a write.
extension KeyValueStore.Command: CodableAsBytes {
  public func encode(to writer: inout ByteWriter) {
    switch self {
    case .put(let key, let value), .swap(let key, let value):
      if case .put = self { writer.write(UInt8(0)) } else { writer.write(UInt8(1)) }
      writer.write(bytes: key)
      writer.write(value != nil)
      if let value { writer.write(bytes: value) }
    }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    switch try reader.readUInt8() {
    case let tag where tag < 2:
      let key = try reader.readBytes("key", limit: .max)
      let value = try reader.readFlag("value") ? reader.readBytes("value", limit: .max) : nil
      self = tag == 0 ? .put(key: key, value: value) : .swap(key: key, value: value)
    case let tag: throw .unknownTag(tag, of: "command")
    }
  }
}

/// In formats other than CBOR, such as JSON, a command appears with its case and its named fields,
/// instead of as hexadecimal bytes.
extension KeyValueStore.Command {
  private enum Fields: Codable {
    case put(key: [UInt8], value: [UInt8]?)
    case swap(key: [UInt8], value: [UInt8]?)
  }

  public func encode(to encoder: any Encoder) throws {
    switch self {
    case .put(let key, let value): try Fields.put(key: key, value: value).encode(to: encoder)
    case .swap(let key, let value): try Fields.swap(key: key, value: value).encode(to: encoder)
    }
  }

  public init(from decoder: any Decoder) throws {
    switch try Fields(from: decoder) {
    case .put(let key, let value): self = .put(key: key, value: value)
    case .swap(let key, let value): self = .swap(key: key, value: value)
    }
  }
}
