/// A message from a client to a replica.
@_documentation(visibility: internal)
public enum Call: Equatable, Sendable, Canonical {
  case request(Request)
  case query(Query)

  private static let queryTag: UInt8 = 33

  /// Whether a frame has the tag of a query. The rest of the frame isn't decoded or checked.
  static func isQuery(_ frame: [UInt8]) -> Bool { frame.count > 1 && frame[1] == queryTag }

  /// Whether a frame is no call, but a question that a node answers by itself, or the answer to one.
  /// These are JSON, and so begin with a brace, which no other frame does.
  package static func isQuestion(_ frame: [UInt8]) -> Bool { frame.first == UInt8(ascii: "{") }

  /// The maximum size of such a question.
  package static let questionBytes = 1_024

  /// Encodes the call. A request gets the same bytes as the `Message.request` with which a replica
  /// forwards it.
  public func encode(to writer: inout ByteWriter) {
    writer.write(ByteWriter.formatVersion)
    switch self {
    case .request(let request): writer.write(tag: Message.requestTag, request)
    case .query(let query): writer.write(tag: Self.queryTag, query)
    }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    try reader.readVersion()
    switch try reader.readUInt8() {
    case Message.requestTag: self = .request(try Request(from: &reader))
    case Self.queryTag: self = .query(try Query(from: &reader))
    case let tag: throw .unknownTag(tag, of: "call")
    }
  }
}
