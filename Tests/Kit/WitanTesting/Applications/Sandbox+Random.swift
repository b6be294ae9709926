import Foundation

extension Sandbox {
  /// A random command of a random client, sometimes after a time between a microsecond and years.
  public func randomStep(_ draw: inout Draw) throws -> Step<App> {
    let delay = draw.chance(0.85) ? .zero : draw.time(upTo: .days(3_650))
    return try Step(
      by: random(PublicKey.self, &draw), random(App.Command.self, &draw), after: delay)
  }

  /// A value of any `Decodable` type. Keys are those of the clients. Numbers are mostly small, and
  /// sometimes extreme. Values of earlier commands, replies and events recur, so that identifiers match.
  public func random<Value: Decodable>(_ type: Value.Type, _ draw: inout Draw) throws -> Value {
    let source = RandomDecoder.Source(draw, keys: clients.map(\.key), now: now, known: known)
    defer { draw = source.draw }
    for _ in 0..<50 {
      if let value = try? RandomDecoder(source: source, depth: 0).decode(type) { return value }
    }
    throw Failure(
      check: "random",
      "no random \(type) can be decoded; give `attack` a closure that chooses the steps")
  }
}

extension Draw {
  /// A duration. Microseconds, seconds, hours and years are about equally likely.
  public mutating func time(upTo limit: Duration) -> Duration {
    let units: [Duration] = [
      .microseconds(1), .seconds(1), .minutes(1), .hours(1), .days(1), .days(30), .days(365),
    ]
    return min(limit, (pick(units.filter { $0 <= limit }) ?? .zero) * integer(in: 1...10))
  }
}

/// The latest values that occurred in a run, by their type, and by that with the name of their field.
struct KnownValues: @unchecked Sendable {
  // Unchecked: they are parts of `Sendable` values.
  private var values: [ObjectIdentifier: [String?: [Any]]] = [:]

  mutating func add(_ value: Any, named name: String? = nil) {
    for name in Set([nil, name]) {
      let earlier = values[ObjectIdentifier(type(of: value))]?[name] ?? []
      values[ObjectIdentifier(type(of: value)), default: [:]][name] = earlier.suffix(5) + [value]
    }
    let mirror = Mirror(reflecting: value)
    guard !(value is any FixedBytes || value is Timestamp || value is Duration),
      mirror.displayStyle != .set,
      mirror.displayStyle != .dictionary
    else { return }
    for child in mirror.children.prefix(16) { add(child.value, named: child.label) }
  }

  subscript(type: Any.Type, name: String?) -> [Any] {
    values[ObjectIdentifier(type)].flatMap { $0[name] ?? $0[nil] } ?? []
  }
}

/// Answers each question of an `init(from:)` with a random value.
private struct RandomDecoder: Decoder, SingleValueDecodingContainer {
  final class Source {
    var draw: Draw
    let keys: [PublicKey]
    let now: Timestamp
    let known: KnownValues

    init(_ draw: Draw, keys: [PublicKey], now: Timestamp, known: KnownValues) {
      self.draw = draw
      self.keys = keys
      self.now = now
      self.known = known
    }
  }

  let source: Source
  let depth: Int
  var name: String?

  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  func decodeNil() -> Bool { source.draw.chance(depth > 6 ? 1 : 0.25) }

  func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
    guard depth < 16 else { throw Discard() }
    if depth > 0, source.draw.chance(0.5), let known = source.draw.pick(source.known[type, name]),
      let value = known as? Value
    {
      return value
    }
    if let special = try special(type), let value = special as? Value { return value }
    if let value = EnumCases<Value>()?.values.flatMap({ source.draw.pick($0) }) { return value }
    return try Value(from: RandomDecoder(source: source, depth: depth + 1))
  }

  private func special(_ type: Any.Type) throws -> Any? {
    func integer<Number: FixedWidthInteger>(_: Number.Type) -> Any {
      guard source.draw.chance(0.1) else {
        let usual: [Int] = [0, 1, 1, 1, 2, 2, 3, 5, 10, 100, 3_600, 1_000_000]
        return Number(clamping: source.draw.pick(usual) ?? 0)
      }
      let half: Number = Number.max / 2
      let extremes: [Number] = [.max, Number.max - 1, half + 1, .min, ~Number.zero]
      return source.draw.pick(extremes) ?? Number.zero
    }
    func fixed<Bytes: FixedBytes>(_: Bytes.Type) -> Any? {
      Bytes(bytes: Array(repeating: source.draw.integer(in: 0...3), count: Bytes.byteCount))
    }
    switch type {
    case let type as any FixedWidthInteger.Type: return integer(type)
    case is PublicKey.Type: return source.draw.pick(source.keys)
    case is Bool.Type: return source.draw.chance(0.5)
    case is String.Type where source.draw.chance(0.05):
      return String(
        repeating: source.draw.pick(["x", "漢"]) ?? "", count: source.draw.pick([64, 100, 300]) ?? 0)
    case is String.Type:
      return source.draw.pick(["", "a", "a", "b", "ab", "A", "é", "hello world"])
    case is Double.Type:
      return source.draw.pick([0, 1, 1, 2, 0.1, -1, 1e300, .infinity, Double.nan])
    case is Float.Type: return Float(try decode(Double.self))
    case is Timestamp.Type:
      return (source.draw.chance(0.2) ? 0 : source.now) + source.draw.time(upTo: .days(3_650))
    case is Date.Type:
      return Date(
        timeIntervalSince1970: Double((source.now + source.draw.time(upTo: .days(3_650))).rawValue)
          / 1e6)
    case is Duration.Type:
      return source.draw.time(upTo: .days(3_650)) * (source.draw.chance(0.05) ? -1 : 1)
    case is Decimal.Type: return Decimal(try decode(Int.self))
    case is UUID.Type:
      return UUID(
        uuidString: "00000000-0000-4000-8000-00000000000\(source.draw.integer(in: 0...3))")
    case is URL.Type: return URL(string: "https://example.org/\(source.draw.integer(in: 0...3))")
    case let type as any FixedBytes.Type: return fixed(type)
    case let type as any RandomCollection.Type: return try type.init(count: count, from: self)
    default: return nil
    }
  }

  private var count: Int { source.draw.integer(in: 0...(depth > 6 ? 0 : 3)) }

  func singleValueContainer() -> any SingleValueDecodingContainer { self }
  func unkeyedContainer() -> any UnkeyedDecodingContainer { Unkeyed(decoder: self, count: count) }

  /// An enumeration decodes the case of the only key.
  func container<Key>(keyedBy type: Key.Type) -> KeyedDecodingContainer<Key> {
    let key = source.draw.pick(EnumCases<Key>()?.values ?? [])
    return KeyedDecodingContainer(Keyed(decoder: self, allKeys: key.map { [$0] } ?? []))
  }

  private struct Keyed<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let decoder: RandomDecoder
    let allKeys: [Key]
    var codingPath: [any CodingKey] { [] }

    func contains(_ key: Key) -> Bool { true }
    func decodeNil(forKey key: Key) -> Bool { decoder.decodeNil() }

    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
      try RandomDecoder(source: decoder.source, depth: decoder.depth, name: key.stringValue).decode(
        type)
    }

    func nestedContainer<Inner>(keyedBy type: Inner.Type, forKey key: Key)
      -> KeyedDecodingContainer<Inner>
    {
      decoder.container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedDecodingContainer {
      decoder.unkeyedContainer()
    }
    func superDecoder() -> any Decoder { decoder }
    func superDecoder(forKey key: Key) -> any Decoder { decoder }
  }

  private struct Unkeyed: UnkeyedDecodingContainer {
    let decoder: RandomDecoder
    let count: Int?
    var currentIndex = 0
    var codingPath: [any CodingKey] { [] }
    var isAtEnd: Bool { currentIndex >= count ?? 0 }

    private mutating func next() -> RandomDecoder {
      currentIndex += 1
      return decoder
    }

    func decodeNil() -> Bool { false }
    mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
      try next().decode(type)
    }

    mutating func nestedContainer<Inner>(keyedBy type: Inner.Type) -> KeyedDecodingContainer<Inner>
    {
      next().container(keyedBy: type)
    }

    mutating func nestedUnkeyedContainer() -> any UnkeyedDecodingContainer {
      next().unkeyedContainer()
    }
    mutating func superDecoder() -> any Decoder { next() }
  }
}

private protocol RandomCollection { init(count: Int, from decoder: RandomDecoder) throws }

extension Dictionary: RandomCollection where Key: Decodable, Value: Decodable {
  fileprivate init(count: Int, from decoder: RandomDecoder) throws {
    self = [:]
    for _ in 0..<count {
      try updateValue(decoder.decode(Value.self), forKey: decoder.decode(Key.self))
    }
  }
}
