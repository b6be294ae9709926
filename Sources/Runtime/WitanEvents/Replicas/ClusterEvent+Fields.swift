import Witan
import WitanText

/// A cluster's event as one flat JSON object, which is how files store it.
///
/// The compiler derives the fields from the cases of `ClusterEvent`. The two coders below only
/// flatten them: the case's name is left out, and the fields of a `MessageSummary` or a `Conviction`
/// join those of the case, so that each field is one step away in SQL.
extension ClusterEvent {
  package var fields: [JSON.Member] {
    let encoder = FieldEncoder()
    try? encode(to: encoder)
    return encoder.fields
  }

  /// Nil if the kind isn't a cluster's, or a field is missing or invalid.
  package init?(_ kind: EventKind, fields: JSON) {
    guard let name = Self.caseNames[kind], case .object = fields,
      let event = try? Self(from: FieldDecoder(caseName: name, fields: fields))
    else { return nil }
    self = event
  }

  /// The case of each kind: `viewEntered` for `VIEW_ENTERED`.
  private static let caseNames = Dictionary(
    uniqueKeysWithValues: EventCatalogue.replicas.kinds.map { kind in
      let words = EventCatalogue.replicas[kind].name.split(separator: "_")
      let rest = words.dropFirst().map { $0.prefix(1) + $0.dropFirst().lowercased() }
      return (kind, words[0].lowercased() + rest.joined())
    })
}

// MARK: - Values

/// A value that is a single field of an event.
protocol EventField {
  var field: JSON { get }
  init?(field: JSON)
}

extension EventField where Self: RawRepresentable, RawValue: EventField {
  var field: JSON { rawValue.field }

  init?(field: JSON) {
    guard let raw = RawValue(field: field) else { return nil }
    self.init(rawValue: raw)
  }
}

extension ReplicaID: EventField {}
extension View: EventField {}
extension SequenceNumber: EventField {}
extension Epoch: EventField {}
extension VotingPower: EventField {}
extension Micros: EventField {}
extension AskingOutcome: EventField {}
extension ByzantineAct: EventField {}
extension DownCause: EventField {}
extension Guarantee: EventField {}
extension PlannedFaultKind: EventField {}
extension ReadKind: EventField {}
extension RefusalReason: EventField {}
extension SuspicionReason: EventField {}

extension EventField where Self: FixedWidthInteger {
  var field: JSON { .count(self) }

  init?(field: JSON) {
    guard let number = field.unsigned else { return nil }
    self.init(exactly: number)
  }
}

extension UInt32: EventField {}
extension UInt64: EventField {}

extension Int: EventField {
  /// A count is limited to 32 bits, so that sums over a hostile file can't overflow.
  init?(field: JSON) {
    guard let count = UInt32(field: field) else { return nil }
    self.init(count)
  }
}

extension Bool: EventField {
  var field: JSON { .bool(self) }

  init?(field: JSON) {
    guard let truth = field.bool else { return nil }
    self = truth
  }
}

extension String: EventField {
  var field: JSON { .string(self) }

  init?(field: JSON) {
    guard let text = field.string else { return nil }
    self = text
  }
}

extension NodeID: EventField {
  var field: JSON { self == .noNode ? .null : rawValue.field }

  init?(field: JSON) {
    guard let number = field == .null ? UInt32.max : UInt32(field: field) else { return nil }
    self.init(Int(number))
  }
}

extension ShortDigest: EventField {
  var field: JSON { .string(description) }

  init?(field: JSON) {
    guard let number = field.string.flatMap({ UInt64($0, radix: 16) }) else { return nil }
    self.init(rawValue: number)
  }
}

extension StatementKind: Codable, EventField {
  var field: JSON { .string(name) }

  init?(field: JSON) {
    guard let kind = field.string.flatMap({ Self.byName[$0] }) else { return nil }
    self = kind
  }

  private static let byName = Dictionary(uniqueKeysWithValues: allCases.map { ($0.name, $0) })
}

extension EvidenceKind: EventField {
  var field: JSON { .string(conflict.map { "conflicting \($0.name)" } ?? "\(self)") }

  init?(field: JSON) {
    let all =
      [.omission, .falseVote, .overstay, .falseEndorsement]
      + StatementKind.allCases.map { Self.conflicting($0) }
    guard let fault = all.first(where: { $0.field == field }) else { return nil }
    self = fault
  }
}

// MARK: - Coders

private final class FieldEncoder: Encoder {
  var fields: [JSON.Member] = []
  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  func container<Key>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
    KeyedEncodingContainer(Fields(encoder: self))
  }

  func unkeyedContainer() -> any UnkeyedEncodingContainer { preconditionFailure(Self.rule) }
  func singleValueContainer() -> any SingleValueEncodingContainer { preconditionFailure(Self.rule) }

  private static let rule = "each value in a ClusterEvent must be an EventField, or consist of them"

  private struct Fields<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let encoder: FieldEncoder
    var codingPath: [any CodingKey] { [] }

    func encode<Value: Encodable>(_ value: Value, forKey key: Key) throws {
      let field: JSON
      // The type decides, because any empty array can be cast to bytes.
      if Value.self == [UInt8].self, let bytes = value as? [UInt8] {
        field = .string(Hex.encode(bytes))
      } else if let value = value as? any EventField {
        field = value.field
      } else if let counts = value as? [Int] {
        field = .list(counts, \.field)
      } else {
        return try value.encode(to: encoder)
      }
      encoder.fields.append(.init(key: key.stringValue, value: field))
    }

    func nestedContainer<Inner>(keyedBy type: Inner.Type, forKey key: Key)
      -> KeyedEncodingContainer<Inner>
    { encoder.container(keyedBy: type) }

    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
      encoder.unkeyedContainer()
    }

    func encodeNil(forKey key: Key) {}
    func superEncoder() -> any Encoder { encoder }
    func superEncoder(forKey key: Key) -> any Encoder { encoder }
  }
}

private struct FieldDecoder: Decoder {
  private struct InvalidFieldError: Error {}

  let caseName: String
  let fields: JSON
  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  func container<Key>(keyedBy type: Key.Type) -> KeyedDecodingContainer<Key> {
    KeyedDecodingContainer(Fields(decoder: self))
  }

  func unkeyedContainer() throws -> any UnkeyedDecodingContainer { throw InvalidFieldError() }
  func singleValueContainer() throws -> any SingleValueDecodingContainer {
    throw InvalidFieldError()
  }

  private struct Fields<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let decoder: FieldDecoder
    var codingPath: [any CodingKey] { [] }
    /// An enumeration reads this to find its case.
    var allKeys: [Key] { Key(stringValue: decoder.caseName).map { [$0] } ?? [] }

    func contains(_ key: Key) -> Bool { decoder.fields[key.stringValue] != nil }
    func decodeNil(forKey key: Key) -> Bool { decoder.fields[key.stringValue] == .null }

    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
      let field = decoder.fields[key.stringValue] ?? .null
      let value: Any?
      if let type = type as? any EventField.Type {
        value = type.init(field: field)
      } else if type == [UInt8].self {
        value = field.string.flatMap(Hex.decode)
      } else if type == [Int].self {
        value = try field.array?.map { try Int(field: $0) ?? { throw InvalidFieldError() }() }
      } else {
        return try Value(from: decoder)
      }
      guard let value = value as? Value else { throw InvalidFieldError() }
      return value
    }

    func nestedContainer<Inner>(keyedBy type: Inner.Type, forKey key: Key)
      -> KeyedDecodingContainer<Inner>
    { decoder.container(keyedBy: type) }

    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
      throw InvalidFieldError()
    }

    func superDecoder() -> any Decoder { decoder }
    func superDecoder(forKey key: Key) -> any Decoder { decoder }
  }
}
