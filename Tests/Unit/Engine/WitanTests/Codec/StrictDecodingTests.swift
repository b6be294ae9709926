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
    #expect(throws: Aborted.unexpected(name: name)) {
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

  @Test func `nothing is dropped from a list, or by a type without fields`() {
    #expect(throws: Malformed.self) {
      try CBOR.decodeStrictly(Range<Int>.self, from: CBOR.encode([1, 2, 3]))
    }
    #expect(throws: Aborted.unexpected(name: "a")) {
      try CBOR.decodeStrictly(Done.self, from: CBOR.encode(["a": 1]))
    }
  }
}
