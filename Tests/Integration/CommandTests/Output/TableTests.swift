import Testing

@testable import WitanCommand
@testable import WitanProgram

struct TableTests {
  private var table: TextTable {
    var table = TextTable([.init("name"), .init("count", .right), .init("state")])
    table.append("a", "1", "good")
    table.append("longer", "12,345", .init("bad", .bad))
    table.append("none", "", "x")
    return table
  }

  @Test func `a wide table wraps its heading and is split, with its keys in each part`() {
    var table = TextTable([
      .init("run"), .init("median latency", .right), .init("longest stall", .right),
    ])
    table.append("a", "10", "20")
    #expect(table.fitted(to: 34).map { $0.lines() } == [table.lines()])
    #expect(
      table.fitted(to: 21).map { $0.lines() } == [
        ["      median  longest", "run  latency    stall", "a         10       20"]
      ])
    #expect(
      table.fitted(to: 20).map { $0.lines() } == [
        ["      median", "run  latency", "a         10"],
        ["     longest", "run    stall", "a         20"],
      ])
  }

  @Test func `long text in the last column is wrapped at spaces`() {
    let table = [Fact.text("live", "no: blocks are missing at the limit of 60s")].table
    #expect(
      table.fitted(to: 30).flatMap { $0.lines() } == [
        "live  no: blocks are missing", "      at the limit of 60s",
      ])
    #expect("one two three".wrapped(to: 7) == ["one two", "three"])
    #expect("incomprehensible word".wrapped(to: 5) == ["incomprehensible", "word"])
    #expect("".wrapped(to: 5) == [""])
  }

  @Test func `columns are aligned to the left or right, with or without colours`() {
    #expect(
      table.lines() == [
        "name     count  state",
        "a            1  good",
        "longer  12,345  bad",
        "none            x",
      ])
    let lines = table.lines(Palette(isColored: true))
    #expect(lines[0].hasPrefix("\u{1B}[1mname\u{1B}[0m     \u{1B}[1mcount"))
    #expect(lines[2] == "longer  12,345  \u{1B}[31mbad\u{1B}[0m")
  }

  @Test func `lines don't end with spaces, and cells may be missing`() {
    var table = TextTable([.init("a"), .init("b", .right), .init("c")])
    table.append("x", "", "")
    table.append(["yy"])
    table.append([])
    #expect(table.lines(indent: 2) == ["  a   b  c", "  x", "  yy", "  "])
  }

  @Test func `control characters are escaped`() {
    var table = TextTable([.init("title")])
    table.append("\u{1B}[31mred\u{9B}31m\r\u{202E}txt\u{7F} é数")
    #expect(
      table.lines()[1] == #"\u{1b}[31mred\u{9b}31m\u{d}\u{202e}txt\u{7f} é数"#)
  }

  @Test func `without titles no heading is printed`() {
    var table = TextTable([.init(""), .init("")])
    table.append("a", "b")
    #expect(table.lines() == ["a  b"])
    #expect(TextTable([]).lines() == [])
  }

  @Test func `the width of wide and invisible characters is known`() {
    let cases: [(String, Int)] = [
      ("abc", 3), ("é", 1), ("e\u{301}", 1), ("数据", 4), ("✅", 2), ("a\u{200B}b", 2),
    ]
    for (text, width) in cases { #expect(text.displayWidth == width) }
    #expect("数".padded(to: 4) == "数  ")
    #expect("7".padded(to: 3, .right) == "  7")
    #expect("long".padded(to: 2) == "long")
  }
}
