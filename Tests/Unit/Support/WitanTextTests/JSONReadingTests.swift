import Testing

@testable import WitanEvents
@testable import WitanText

struct JSONReadingTests {
  @Test func `text that would take quadratic time to compare is refused`() throws {
    func text(marks: Int) -> String {
      "{\"" + String(repeating: "\\u0301", count: marks) + "\": 1}"
    }
    _ = try JSON(parsing: text(marks: 64))
    #expect(throws: JSON.SyntaxError.self) { try JSON(parsing: text(marks: 65)) }
  }

  @Test func `written JSON is parsed to the same value`() throws {
    let value: JSON = [
      "nothing": nil, "truth": true, "count": -7, "large": .unsigned(.max), "share": 0.125,
      "text": "a \"b\" \\ \n\t\u{1} ü 🪙", "list": [1, [2, []], [:]], "empty": "",
    ]
    #expect(try JSON(parsing: value.text) == value)
    #expect(try JSON(parsing: " [ 1 ,\n 2 ] ") == [1, 2])
    #expect(try JSON(parsing: #""\u00fc\ud83e\ude99\/""#) == .string("ü🪙/"))
    #expect(try JSON(parsing: "1.5e3") == 1500.0)
  }

  @Test(arguments: [
    "", "{", "[1", "[1,]", "{\"a\"}", "{\"a\":}", "{a:1}", "nul", "01x", "\"", "\"\\x\"", "--1",
    "1 2",
    "+1", "01", "-01", "1.", ".5", "1e", "1e+", "-", "1-2", "0x1",
    "\"\\ud83e\"", "\"\\ud83ex\"", "\"\u{1}\"", "\"\\u12\"", "+", "1e999",
    String(repeating: "[", count: 100_000),
  ])
  func `invalid JSON is refused`(text: String) {
    #expect(throws: JSON.SyntaxError.self) { try JSON(parsing: text) }
  }

  @Test func `every prefix is refused without a trap`() throws {
    let text = #"{"a":[1,-2.5e-3,"x\u00fc",{"b":null}],"c":true}"#
    for length in 0..<text.utf8.count {
      let part = String(decoding: Array(text.utf8).prefix(length), as: UTF8.self)
      #expect(throws: JSON.SyntaxError.self) { try JSON(parsing: part) }
    }
    #expect(try JSON(parsing: text)["c"]?.bool == true)
  }
}
