import Testing
import Witan

struct StrictDecodingTests {
  private enum Command: Codable, Equatable {
    case propose(id: Int, embargo: Int?)
    case close
    case tag(names: Set<String>, by: [String: Done], counts: [Int: [Int?]])
  }

  @Test(
    arguments: [
      (["propose": ["id": 1, "embargoFor": 2]], "embargoFor"), (["close": ["now": 1]], "now"),
      (["propose": ["id": 1], "other": [:]], "other"),
      (["propose": ["id": 1], "close": [:]], "propose"),
      (["open": [:]], "open"),
    ] as [([String: [String: Int]], String)])
  func `an unknown field or a second case is refused with its name`(
    command: [String: [String: Int]], name: String
  ) {
    #expect(throws: AbortError.unexpected(name: name)) {
      try CBOR.decodeStrictly(Command.self, from: CBOR.encode(command))
    }
  }

  @Test func `whatever a type has encoded is accepted`() throws {
    for command: Command in [
      .propose(id: 1, embargo: nil), .propose(id: 1, embargo: 2), .close,
      .tag(names: ["a", "b"], by: ["c": Done(), "d": Done()], counts: [1: [nil, 2], 3: []]),
    ] {
      #expect(try CBOR.decodeStrictly(from: CBOR.encode(command)) == command)
    }
    let explicitNull = try CBOR.encode(["propose": ["id": 1, "embargo": nil]])
    #expect(try CBOR.decodeStrictly(from: explicitNull) == Command.propose(id: 1, embargo: nil))
  }

  /// Has one number for each way in which a container can hold a value.
  private struct Nest: Codable, Equatable {
    enum Key: CodingKey { case value, keyed, unkeyed, named }
    var numbers = Array(1...8)

    init() {}

    func encode(to encoder: any Encoder) throws {
      var map = encoder.container(keyedBy: Key.self)
      try map.encode(numbers[0], forKey: .value)
      try numbers[1].encode(to: map.superEncoder())
      try numbers[2].encode(to: map.superEncoder(forKey: .named))
      var innerMap = map.nestedContainer(keyedBy: Key.self, forKey: .keyed)
      try innerMap.encode(numbers[3], forKey: .value)
      var list = map.nestedUnkeyedContainer(forKey: .unkeyed)
      try list.encode(numbers[4])
      try numbers[5].encode(to: list.superEncoder())
      var listedMap = list.nestedContainer(keyedBy: Key.self)
      try listedMap.encode(numbers[6], forKey: .value)
      var innerList = list.nestedUnkeyedContainer()
      try innerList.encode(numbers[7])
    }

    init(from decoder: any Decoder) throws {
      let map = try decoder.container(keyedBy: Key.self)
      var list = try map.nestedUnkeyedContainer(forKey: .unkeyed)
      numbers = try [
        map.decode(Int.self, forKey: .value), Int(from: map.superDecoder()),
        Int(from: map.superDecoder(forKey: .named)),
        map.nestedContainer(keyedBy: Key.self, forKey: .keyed).decode(Int.self, forKey: .value),
        list.decode(Int.self), Int(from: list.superDecoder()),
        list.nestedContainer(keyedBy: Key.self).decode(Int.self, forKey: .value),
      ]
      var innerList = try list.nestedUnkeyedContainer()
      try numbers.append(innerList.decode(Int.self))
    }
  }

  @Test func `each kind of container counts as read`() throws {
    #expect(try CBOR.decodeStrictly(from: CBOR.encode(Nest())) == Nest())
  }

  @Test func `nothing is dropped from a list, or by a type without fields`() {
    #expect(throws: FormatError.self) {
      try CBOR.decodeStrictly(Range<Int>.self, from: CBOR.encode([1, 2, 3]))
    }
    #expect(throws: AbortError.unexpected(name: "a")) {
      try CBOR.decodeStrictly(Done.self, from: CBOR.encode(["a": 1]))
    }
  }
}
