/// A type of Foundation that is stored as a text or as bytes, whatever its own `Codable` methods
/// do. The module `WitanFoundation` has the conformances, since the engine can't import those
/// types.
package protocol StoredAsScalar: SendableMetatype {
  associatedtype Stored: Codable

  /// Nil if this value can't be stored.
  var stored: Stored? { get }
  init?(stored: Stored)
}

extension StoredAsScalar {
  /// Encodes a value whose type `Value` must be `Self`, because the cast is unchecked.
  static func append<Value>(_ value: Value, to bytes: inout [UInt8]) throws {
    guard let stored = unsafeBitCast(value, to: Self.self).stored, try bytes.append(scalar: stored)
    else { throw FormatError.invalid("a value beyond the range of its encoding") }
  }

  static func read<Value>(from decoder: CBORDecoder) throws -> Value {
    guard let value = try Self(stored: decoder.decode(Stored.self)) else {
      throw decoder.mismatch(self)
    }
    return unsafeBitCast(value, to: Value.self)
  }
}
