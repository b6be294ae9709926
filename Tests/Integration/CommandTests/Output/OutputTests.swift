import Testing

@testable import WitanCommand
@testable import WitanProgram

struct OutputTests {
  private let out = MemorySink()
  private let errors = MemorySink()

  private func environment(
    terminal: Bool = false, refusesColor: Bool = false, now: @escaping () -> UInt64 = { 0 }
  ) -> Environment {
    Environment(
      output: out, errors: errors, outputIsTerminal: terminal, errorsAreTerminal: terminal,
      refusesColor: refusesColor, now: now)
  }

  @Test func `text and JSON are never mixed`() {
    for (json, expected) in [(false, "hello\n"), (true, "{\"a\":1}\n")] {
      let sink = MemorySink()
      let place = Environment(output: sink, errors: errors)
      let output = Output(of: "witan x", SharedOptions(json: json), in: place)
      output.line("hello")
      output.record(["a": 1])
      #expect(sink.text == expected)
    }
  }

  @Test func `notes and warnings are printed on standard error`() {
    let output = Output(of: "witan x", SharedOptions(), in: environment())
    output.warning("beware")
    output.note("by the way")
    #expect(out.text == "")
    #expect(errors.text == "witan x: warning: beware\nwitan x: note: by the way\n")
  }

  @Test func `colour depends on the terminal, the environment and --color`() {
    for terminal in [false, true] {
      for refuses in [false, true] {
        for choice in ColorChoice.allCases {
          let place = environment(terminal: terminal, refusesColor: refuses)
          let output = Output(of: "x", SharedOptions(color: choice), in: place)
          let expected = choice == .always || (choice == .auto && terminal && !refuses)
          #expect(output.palette.isColored == expected)
          let forPrograms = Output(of: "x", SharedOptions(json: true, color: choice), in: place)
          #expect(!forPrograms.palette.isColored)
        }
      }
    }
  }

  @Test func `progress is drawn at intervals, and erased`() {
    var time: UInt64 = 0
    let place = environment(terminal: true, now: { time })
    let progress = Progress("measuring", in: place)
    progress.update(0, of: 4)
    time += 1_000_000
    progress.update(1, of: 4)
    let first = "\rmeasuring  \(String(repeating: "░", count: 24))  0 of 4\u{1B}[K"
    #expect(errors.text == first)
    time += 200_000_000
    progress.update(2, of: 4, detail: "core")
    let half = String(repeating: "█", count: 12) + String(repeating: "░", count: 12)
    #expect(errors.text == first + "\rmeasuring  \(half)  2 of 4  core\u{1B}[K")
    progress.finish()
    progress.finish()
    #expect(errors.text.hasSuffix("core\u{1B}[K\r\u{1B}[K"))
    #expect(out.text == "")
  }

  @Test func `progress isn't printed without a terminal`() {
    let progress = Progress("measuring", in: environment())
    progress.update(1, of: 2)
    progress.update(7)
    progress.finish()
    #expect(errors.text == "")
  }

  @Test func `facts are printed as a table or as JSON`() {
    let facts = [
      Fact("count", .count(1_200), "how many"), Fact("hidden", true), .text("only text", "x"),
    ]
    for (json, expected) in [
      (false, "how many   1,200\nonly text  x\nhow many  only text\n   1,200  x\n"),
      (true, "{\"count\":1200,\"hidden\":true}\n{\"count\":1200,\"hidden\":true}\n"),
    ] {
      let sink = MemorySink()
      let place = Environment(output: sink, errors: errors)
      let output = Output(of: "witan x", SharedOptions(json: json), in: place)
      output.show(facts)
      output.show([facts])
      #expect(sink.text == expected)
    }
  }
}
