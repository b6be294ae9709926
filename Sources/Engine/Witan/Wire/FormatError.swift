/// The reason why bytes can't be decoded.
public enum FormatError: Error, Hashable, Sendable, CustomStringConvertible {
  case truncated
  case trailingBytes(Int)
  /// The version of the format isn't supported.
  case unknownVersion(UInt8)
  case unknownTag(UInt8, of: StaticName)
  /// A count or length exceeds its limit.
  case tooLong(StaticName, count: Int, limit: Int)
  /// The bytes aren't the one canonical encoding of the named value.
  case notCanonical(StaticName)
  /// The value isn't valid.
  case invalid(StaticName)
  /// The genesis or its members aren't valid.
  case impossible(GenesisError)

  public var description: String {
    switch self {
    case .truncated: "the data ends too early"
    case .trailingBytes(let count): "\(count) unexpected bytes at the end"
    case .unknownVersion(let version):
      "format version \(version) isn't supported; expected version \(ByteWriter.formatVersion)"
    case .unknownTag(let tag, let name): "unknown kind of \(name): \(tag)"
    case .tooLong(let name, let count, let limit): "\(count) \(name) exceed the limit of \(limit)"
    case .notCanonical(let name): "\(name) isn't in canonical form"
    case .invalid(let name): "\(name) isn't valid"
    case .impossible(let error): error.description
    }
  }
}

/// A string literal that names a field or a reason. Errors use this type instead of `String`, so
/// that they never contain text received from the network.
@_documentation(visibility: internal)
public struct StaticName: Hashable, Sendable, ExpressibleByStringLiteral, CustomStringConvertible {
  /// A `StaticString` costs less to create than a `String`. That matters because decoding passes a
  /// name for every list, but uses it only in an error.
  private let text: StaticString

  public init(stringLiteral text: StaticString) { self.text = text }

  public var description: String { text.description }

  public static func == (a: StaticName, b: StaticName) -> Bool { a.description == b.description }

  public func hash(into hasher: inout Hasher) { hasher.combine(description) }
}
