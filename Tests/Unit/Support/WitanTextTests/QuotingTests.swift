import Testing

@testable import WitanEvents
@testable import WitanText

struct QuotingTests {
  @Test func `a long path is shortened at its beginning`() {
    let folder = String(repeating: "/and/on", count: 20)
    #expect("\(folder)/run.sqlite".quotedPath.hasPrefix("…"))
    #expect("\(folder)/run.sqlite".quotedPath.hasSuffix("/and/on/run.sqlite"))
    #expect("\(folder)/my run.sqlite".quotedPath.hasSuffix("/and/on/my run.sqlite'"))
    #expect("run.sqlite".quotedPath == "run.sqlite")
  }

  @Test func `quotes in a name are doubled`() {
    let quoted = "a\"\u{301}, b".doubleQuoted
    #expect(Array(quoted.unicodeScalars) == Array("\"a\"\"\u{301}, b\"".unicodeScalars))
  }

  @Test func `a text on one line has no other line, and nothing that a terminal would obey`() {
    #expect("a\r\nb\n\nc".onOneLine == "a b c")
    #expect("\u{1B}[31mred\u{202E}".onOneLine == #"\u{1b}[31mred\u{202e}"#)
  }
}
