import Testing
import WitanSimulation

@testable import WitanCommand
@testable import WitanProgram
@testable import WitanText

struct ArgumentParserTests {
  private func parse(_ arguments: String...) throws(WitanError) -> Sample.Options {
    var options = Sample.Options()
    try ArgumentParser(parameters: Sample.parameters).parse(arguments, into: &options)
    return options
  }

  private func fault(_ arguments: String...) -> WitanError? {
    var options = Sample.Options()
    do {
      try ArgumentParser(parameters: Sample.parameters).parse(arguments, into: &options)
      return nil
    } catch {
      return error
    }
  }

  @Test func `a value follows a space or an equals sign, and repeated values keep their order`()
    throws
  {
    #expect(try parse("--count", "5", "a").count == 5)
    #expect(try parse("--count=5", "a").count == 5)
    #expect(try parse("--note=a=b", "a").notes == ["a=b"])
    #expect(try parse("--note", "x", "a", "--note=y").notes == ["x", "y"])
    #expect(try parse("--quiet", "--quiet", "a").quiet)
  }

  @Test func `options and operands may be mixed, and omitted options keep their defaults`() throws {
    let options = try parse("--count", "2", "a", "--quiet", "b", "c", "--shade", "dark")
    let expected = Sample.Options(
      count: 2, shade: .dark, quiet: true, source: "a", targets: ["b", "c"])
    #expect(options == expected)
    #expect(try parse("a") == Sample.Options(source: "a"))
  }

  @Test func `two dashes end the options, and one is an operand`() throws {
    #expect(try parse("-", "--", "--count", "--").targets == ["--count", "--"])
    #expect(try parse("-").source == "-")
  }

  @Test(arguments: [
    ("--count 1 --count=2", "--count is given twice", "give it once"),
    ("--count", "--count needs a value", "give --count N"),
    ("--count --quiet", "--count needs a value", "give --count N"),
    ("--count -5", "--count -5 is out of range", "give a whole number from 1 to 9"),
    ("--quiet=yes", "--quiet takes no value", "give --quiet alone"),
    ("--shade drak", "--shade drak is not one of light, dark", "did you mean dark?"),
    ("--shade zzz", "--shade zzz is unknown", "give light or dark"),
  ])
  func `invalid options are refused`(_ line: String, _ problem: String, _ remedy: String) {
    var options = Sample.Options()
    let words = ["a"] + line.split(separator: " ").map(String.init)
    #expect(throws: WitanError(problem, remedy: remedy)) {
      try ArgumentParser(parameters: Sample.parameters).parse(words, into: &options)
    }
  }

  @Test func `the nearest option is suggested`() {
    #expect(fault("--cuont", "5")?.remedy == "did you mean --count?")
    #expect(fault("--cou=5")?.remedy == "did you mean --count?")
    #expect(fault("-quiet")?.remedy == "did you mean --quiet?")
    #expect(fault("--hepl")?.remedy == "did you mean --help?")
    let unlike = fault("--zzzzzzzz")
    #expect(unlike?.problem == "there is no option --zzzzzzzz")
    #expect(unlike?.remedy.contains("did you mean") == false)
  }

  @Test func `missing and surplus operands are refused`() throws {
    #expect(fault() == WitanError("SOURCE is missing", remedy: "give where it comes from"))
    var one = Sample.Options()
    let parser = ArgumentParser<Sample.Options>(parameters: [
      .operand(\.source, .file, isRequired: false, "a file")
    ])
    try parser.parse([], into: &one)
    #expect(one.source == nil)
    #expect(
      throws: WitanError("unexpected argument b", remedy: "remove it")
    ) { try parser.parse(["a", "b"], into: &one) }
  }

  @Test func `quoted input is escaped and shortened`() {
    #expect(fault("--count", "\u{1B}[31m", "a")?.problem.hasPrefix("--count '\\u{1b}[31m'") == true)
    #expect(fault("--count", "", "a")?.problem == "--count '' is not a whole number")
    #expect(fault("--count", "two words", "a")?.problem.hasPrefix("--count 'two words'") == true)
    let long = String(repeating: "9", count: 10_000)
    #expect((fault("--count", long, "a")?.problem.count ?? .max) < 200)
  }

  @Test func `--help is recognised anywhere before two dashes`() {
    typealias Parser = ArgumentParser<Sample.Options>
    #expect(Parser.asksForHelp(["a", "--count", "12", "--help"]))
    #expect(Parser.asksForHelp(["-h"]))
    #expect(!Parser.asksForHelp(["--", "--help"]))
  }
}
