import Testing
import WitanTestSupport

@testable import WitanCommand
@testable import WitanProgram
@testable import WitanText

struct ProgramTests {
  @Test func `exit codes are as documented`() {
    let codes: [ExitCode] = [.success, .bad, .usage, .safety, .liveness, .environment]
    #expect(codes.map(\.rawValue) == [0, 1, 2, 3, 4, 5])
  }

  @Test func `the nearest command is suggested`() {
    let session = Session("simulte")
    #expect(session.code == .usage)
    #expect(
      session.errors == """
        witan: there is no command 'simulte'; did you mean simulate?
        try witan --help

        """)
    #expect(Session("help", "relpay").errors.contains("did you mean replay?"))
    #expect(Session("zzz").errors.contains("give simulate, campaign, replay, "))
  }

  @Test func `errors are printed on standard error with --json too`() {
    let session = Session("--json", "simulate", "--loss=2")
    #expect(session.code == .usage)
    #expect(session.output == "")
    #expect(session.errors.hasPrefix("witan simulate: --loss 2 is not a probability"))
  }

  @Test func `all forms of help print the same page`() {
    let overview = Session()
    #expect(overview.code == .success)
    #expect(overview.output == Session("--help").output)
    #expect(overview.output == Session("-h").output)
    #expect(overview.output == Session("help").output)
    for command in Program.witan.commands {
      #expect(overview.output.contains("\n  \(command.name) "))
    }
    let page = Session("help", "simulate").output
    #expect(page.hasPrefix("witan simulate: "))
    #expect(Session("simulate", "--help").output == page)
    #expect(Session("simulate", "--loss", "7", "--help").output == page)
  }

  @Test func `--version prints the version`() {
    #expect(Session("--version").output == "witan \(Program.witan.version)\n")
    #expect(
      Session("--version", "--json").output
        == #"{"name":"witan","version":"\#(Program.witan.version)"}"# + "\n")
  }

  @Test func `global options may precede or follow the command`() {
    let expected = "{\"count\":3}\n"
    #expect(Session("--json", "copy", "a", program: Sample.program).output == expected)
    #expect(Session("copy", "a", "--json", program: Sample.program).output == expected)
    #expect(Session("--color", "never", "copy", "a", program: Sample.program).code == .success)
    let wrong = Session("--color", "nver", "copy", "a", program: Sample.program)
    #expect(wrong.code == .usage)
    #expect(wrong.errors.hasPrefix("sample: --color nver is not one of never, auto, always"))
  }

  @Test func `commands may have subcommands`() {
    #expect(Session("box", "open", program: Sample.program).output == "open\n")
    let missing = Session("box", program: Sample.program)
    #expect(missing.code == .usage)
    #expect(missing.errors.hasPrefix("sample box: a command is missing; give open or shut\n"))
    let mistyped = Session("box", "opne", program: Sample.program)
    #expect(
      mistyped.errors.hasPrefix("sample box: there is no command 'opne'; did you mean open?\n"))
    #expect(Session("box", "--help", program: Sample.program).output.contains("box COMMAND"))
  }

  @Test func `the command or its error determines the exit code and the message`() {
    #expect(Session("copy", "a", "--quiet", program: Sample.program).code == .bad)
    let session = Session("fail", program: Sample.program)
    #expect(session.code == .environment)
    #expect(session.errors == "sample fail: the disk is full; free some space\n")
    let misread = Session("misread", program: Sample.program)
    #expect(misread.code == .usage)
    #expect(
      misread.errors.hasPrefix("sample misread: in.json:3: a number is missing; write one\n"))
  }

  @Test func `only terminals have colour by default`() {
    #expect(!Session("help").output.contains("\u{1B}"))
    #expect(Session("help", outputIsTerminal: true).output.contains("\u{1B}[1m"))
    #expect(!Session("help", outputIsTerminal: true, refusesColor: true).output.contains("\u{1B}"))
    #expect(Session("help", "--color=always", refusesColor: true).output.contains("\u{1B}[1m"))
  }

  @Test func `no list of arguments traps`() {
    let words = [
      "simulate", "bench", "help", "completions", "box", "--", "-", "--=", "=", "", "--json",
      "--json=1", "--color", "--color=", "--loss", "--seed=0x", "--nope", "-h", "\u{0}", "🦊",
    ]
    for first in words {
      for second in words {
        for third in words.sweep(every: 4) {
          var path = ["witan"]
          _ = try? Program.witan.resolve([first, second, third], &path)
          #expect(path.first == "witan")
        }
      }
    }
  }
}
