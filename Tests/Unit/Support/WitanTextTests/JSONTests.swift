import Foundation
import Testing

@testable import WitanEvents
@testable import WitanText

struct JSONTests {
  @Test func `keys keep their order, and a missing value is null`() {
    let value: JSON = ["z": 1, "a": [true, nil, 0.5], "m": ["x": "y"]]
    #expect(value.text == #"{"z":1,"a":[true,null,0.5],"m":{"x":"y"}}"#)
    #expect(JSON.object([]).text == "{}")
    #expect(JSON.array([]).text == "[]")
    #expect(JSON.optional(nil as String?, JSON.string).text == "null")
    #expect(JSON.optional("x", JSON.string).text == #""x""#)
  }

  @Test func `only necessary characters are escaped`() {
    #expect(JSON.string("a\"b\\c\n\r\t\u{1}\u{7F}/é数").text == #""a\"b\\c\n\r\t\u0001\u007f/é数""#)
  }

  @Test func `Foundation reads every character of the basic plane`() throws {
    let text = String(
      String.UnicodeScalarView((0...0xFFFF).compactMap { Unicode.Scalar(UInt32($0)) }))
    let bytes = Data(JSON.array([.string(text)]).text.utf8)
    let read = try JSONSerialization.jsonObject(with: bytes) as? [String]
    #expect(read?.first.map { Array($0.unicodeScalars) == Array(text.unicodeScalars) } == true)
  }

  @Test func `numbers have the shortest exact form`() {
    let cases: [(JSON, String)] = [
      (.number(1), "1"), (.number(0.1), "0.1"), (.number(-2.5e-7), "-2.5e-07"),
      (.number(1e22), "1e+22"), (.number(.nan), "null"), (.number(.infinity), "null"),
      (.count(UInt64.max), "18446744073709551615"), (.count(Int64.min), "-9223372036854775808"),
      (.count(Int8(-1)), "-1"),
    ]
    for (number, text) in cases { #expect(number.text == text) }
  }
}
