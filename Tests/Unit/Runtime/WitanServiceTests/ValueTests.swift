import Foundation
import Testing
import WitanService
import WitanSystem
import WitanTesting

/// Its commands have each form that `Codable` types take.
private struct Forms: ReplicatedApplication {
  enum Colour: String, Codable { case red, green }

  indirect enum Rule: Codable, Sendable {
    case both(Rule, Rule)
    case leaf(Colour)
  }

  struct Note: Codable, Sendable {
    let id: UUID
    let replies: [Note]
    let author: PublicKey?
  }

  /// Written by hand, as a list of a number or null, and a number of 128 bits.
  struct Range: Codable, Sendable {
    let start: Int?
    let length: UInt128

    init(from decoder: any Decoder) throws {
      var list = try decoder.unkeyedContainer()
      start = try list.decodeNil() ? nil : list.decode(Int.self)
      length = try list.decode(UInt128.self)
    }

    func encode(to encoder: any Encoder) throws {
      var list = encoder.unkeyedContainer()
      if let start { try list.encode(start) } else { try list.encodeNil() }
      try list.encode(length)
    }
  }

  /// Its name is also that of another type.
  enum Ink: Codable, Sendable {
    enum Colour: String, Codable { case black, blue }

    case fill(colour: Colour)
  }

  enum Command: Codable, Sendable {
    case reset
    case paint(colour: Colour, coats: UInt8, drying: Duration?)
    case post(note: Note, at: Timestamp, attachment: [UInt8])
    case require(rule: Rule)
    case print(ink: Ink)
    case bill(amount: Decimal, due: Date, scan: Data, total: UInt128)
    case count(names: [String: Int], keys: [PublicKey: Bool], tags: Set<String>, gaps: [Int?])
  }

  static let settings = Settings(name: "forms")

  func apply(_ command: Command, in tx: inout Transaction) -> Done { Done() }
}

extension JSON {
  /// Validates a value by the keywords that derived schemas use. A schema that allows everything counts as a failure.
  fileprivate func allows(_ value: JSON, in root: JSON) -> Bool {
    if let name = self["$ref"]?.string?.split(separator: "/").last {
      return root["$defs"]?[String(name)]?.allows(value, in: root) == true
    }
    if let values = self["enum"]?.array { return values.contains(value) }
    if let cases = self["oneOf"]?.array { return cases.count { $0.allows(value, in: root) } == 1 }
    if let cases = self["anyOf"]?.array { return cases.contains { $0.allows(value, in: root) } }
    let types = self["type"]?.array?.compactMap(\.string)
    switch (
      types?.first { ($0 == "string") == (value.string != nil) } ?? self["type"]?.string, value
    ) {
    case ("object", .object(let members)):
      return (self["required"]?.array ?? []).allSatisfy {
        members.map(\.key).contains($0.string ?? "")
      }
        && members.allSatisfy {
          (self["properties"]?[$0.key] ?? self["additionalProperties"])?.allows($0.value, in: root)
            == true
        }
    case ("array", .array(let elements)):
      return elements.allSatisfy { self["items"]?.allows($0, in: root) == true }
    case ("string", .string(let text)):
      return self["pattern"]?.string.map { (try? text.contains(Regex($0))) == true } ?? true
    case ("integer", _), ("number", _):
      return value.real.map { $0 <= self["maximum"]?.real ?? .infinity } == true
    case ("boolean", .bool), ("null", .null): return true
    default: return false
    }
  }
}

struct ValueTests {
  private let schema = JSON(schemaOf: Forms.self)

  @Test func `any command fits the schema, and survives its text`() {
    property { draw in
      let command = try Sandbox(Forms(), clients: ["ada", "bob"]).random(Forms.Command.self, &draw)
      let json = try JSON(parsing: JSON(encoding: command).text)
      try expect(schema.allows(json, in: schema), "\(json.text)")
      try expect(try CBOR.encode(json.decode(Forms.Command.self)) == CBOR.encode(command))
    }
  }

  @Test func `each structure and enumeration has its own name`() {
    #expect(
      schema["$defs"]?.members.map(\.key).sorted()
        == ["Colour", "Colour2", "Ink", "Note", "Rule", "command", "reply"])
  }

  @Test(arguments: [#"[null,"1"]"#, #"[-2,"340282366920938463463374607431768211455"]"#])
  func `a list that a type reads by hand survives`(text: String) throws {
    #expect(try JSON(encoding: JSON(parsing: text).decode(Forms.Range.self)).text == text)
  }

  /// `#` stands for a member or an element, which is repeated with another number each time.
  @Test(arguments: [
    (#"{"count":{"names":{#},"keys":[],"tags":[],"gaps":[]}}"#, #""n#":1"#),
    (#"{"count":{"names":{},"keys":[],"tags":[#],"gaps":[]}}"#, #""n#""#),
    (#"{"count":{"names":{},"keys":[],"tags":[],"gaps":[#]}}"#, "#"),
    (#"{"reset":{#}}"#, #""n#":1"#), ("{#}", #""n#":{}"#),
  ])
  func `decoding takes linear time`(form: String, part: String) throws {
    func time(for count: Int) throws -> Micros {
      let parts = (0..<count).map { part.replacing("#", with: "\($0)") }
      let text = form.replacing("#", with: parts.joined(separator: ","))
      let began = SystemClock.threadTime
      _ = try? JSON(parsing: text).decode(Forms.Command.self)
      return SystemClock.threadTime - began
    }
    // Quadratic time would make the factor 256.
    #expect(try time(for: 8_000) < time(for: 500) * 64)
  }

  @Test(arguments: [
    (#"{"pant": {}}"#, "has no case 'pant'; did you mean paint?"),
    (#"{"reset": {}, "undo": {}}"#, "has no case 'undo'"),
    (#"{"reset": {}, "paint": {}}"#, "give exactly one of reset, paint"),
    (#""reset""#, #"like {"reset": {}}"#),
    (#"{"reset": {"now": true}}"#, "'reset' has no field 'now'"),
    (#"{"paint": {"colour": "red"}}"#, "'paint.coats' is missing"),
    (#"{"paint": {"color": "red", "coats": 1}}"#, "has no field 'color'; did you mean colour?"),
    (#"{"paint": {"colour": "red", "coats": 1, "dryng": 5}}"#, "did you mean drying?"),
    (
      #"{"paint": {"colour": "blue", "coats": 1}}"#,
      #"'paint.colour' can't be "blue"; give "red" or "green""#
    ),
    (
      #"{"paint": {"colour": "red", "coats": 256}}"#,
      "'paint.coats' can't be 256; give a whole number from 0 to 255"
    ),
    (#"{"post": {"note": {"id": "x"}}}"#, #"'post.note.id' can't be "x"; give a UUID"#),
    (
      #"{"count": {"names": {}, "keys": ["ab", true], "tags": [], "gaps": []}}"#,
      "'count.keys.0' can't be"
    ),
  ])
  func `a wrong field is named`(text: String, message: String) throws {
    let json = try JSON(parsing: text)
    let error = #expect(throws: WitanError.self) { try json.decode(Forms.Command.self) }
    #expect(error?.description.contains(message) == true, "\(String(describing: error))")
    #expect(!schema.allows(json, in: schema))
  }
}
