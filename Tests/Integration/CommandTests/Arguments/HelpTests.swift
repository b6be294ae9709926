import Testing
import WitanSimulation

@testable import WitanCommand
@testable import WitanProgram
@testable import WitanText

struct HelpTests {
  @Test func `a page shows arguments, options and examples`() {
    #expect(
      Session("copy", "--help", program: Sample.program).output == """
        sample copy: copy things

        Usage: sample copy SOURCE [TARGET…] [options]

        It's what it says.

        Arguments:
          SOURCE     where it comes from
          [TARGET…]  where it goes

        Options:
          --count N           how many there are (default: 3)
          --shade light|dark  which shade; any if not given
          --note TEXT         what to remember (repeatable)
          --quiet             say less

        Global options:
          --json        print JSON only
          --color WHEN  colour: never, auto or always (default: auto)
          --help        print this help

        Examples:
          sample copy a b
              copies a to b
          sample copy a --count 4
              copies a, four times

        """)
  }

  @Test func `there are 21 commands, and an option has one kind of value in all`() {
    #expect(Program.witan.commands.count == 21)
    let options = Program.witan.syntax.tree.flatMap(\.options)
    for (name, value) in [("cluster", "DIR"), ("limit", "TIME"), ("count", "N")] {
      #expect(Set(options.filter { $0.name == name }.map(\.placeholder)) == [value])
    }
    for adversary in NodeAdversary.allCases {
      #expect(Adversaries.named(adversary.rawValue) != nil)
    }
  }

  @Test(arguments: [
    ("client --cluster status read status", "client read"), ("events a.sqlite key", "events key"),
    ("events key a.sqlite --slot 1", "events key"), ("campaign --save search", "campaign"),
    ("campaign --count 1 search safety", "campaign search"), ("rollup --preset local", "rollup"),
  ])
  func `a subcommand may follow options and a file`(_ line: String, _ command: String) throws {
    var path = ["witan"]
    _ = try Program.witan.resolve(line.split(separator: " ").map(String.init), &path)
    #expect(path.joined(separator: " ") == "witan \(command)")
  }

  @Test(arguments: Program.witan.syntax.tree)
  func `every command has two examples, and no line is too wide`(_ command: CommandSyntax) {
    #expect(command.examples.count >= 2)
    #expect(!command.summary.isEmpty)
    for parameter in command.parameters { #expect(!parameter.help.isEmpty) }
    for line in HelpText(command).lines() { #expect(line.displayWidth <= 80, "\(line)") }
  }

  @Test(arguments: Program.witan.syntax.tree)
  func `every default is a valid value`(_ command: CommandSyntax) throws {
    guard command.isRunnable, command.path.count > 1 else { return }
    let given = command.options.filter { $0.defaultText != nil }.flatMap {
      ["--\($0.name)", $0.defaultText ?? ""]
    }
    let needed = command.operands.filter {
      $0.role == .operand(.one) || $0.role == .operand(.some)
    }.map {
      $0.candidates.words.first?.word ?? (command.path.last == "set" ? "window=8" : "1")
    }
    var path = ["witan"]
    _ = try Program.witan.resolve(Array(command.path.dropFirst()) + given + needed, &path)
  }

  @Test func `the description is available as JSON`() {
    let session = Session("help", "prove-claims", "--json")
    #expect(session.output.hasPrefix(#"{"name":"witan prove-claims","summary":"#))
    #expect(session.output.filter(\.isNewline).count == 1)
    let jobs = #"{"name":"--jobs","value":"N","help":"#
    #expect(session.output.contains(jobs))
  }
}

extension CommandSyntax: CustomTestStringConvertible {
  public var testDescription: String { call }
}
