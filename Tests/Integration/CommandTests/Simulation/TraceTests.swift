import Foundation
import Testing

@testable import WitanCommand

struct TraceTests {
  /// The columns of a line.
  private struct Line {
    let time: String
    let who: String
    let mark: String
    let rest: String

    init?(_ text: Substring) {
      let letters = Array(text)
      guard letters.count > 24, Double(String(letters[..<11]).trimmed) != nil else { return nil }
      time = String(letters[..<11]).trimmed
      who = String(letters[13..<15])
      mark = String(letters[17..<23]).trimmed
      rest = String(letters[24...])
    }
  }

  private func trace(_ options: String) -> [Line] {
    let text = Session(line: "simulate --trace \(options)").output
    return text.split(separator: "\n").compactMap(Line.init)
  }

  private static let leaderDies = "--blocks 3 --crash 0@150ms..4s"

  @Test func `a trace shows the messages of a decision in order`() {
    let lines = trace("--blocks 1 --delivery direct").filter {
      $0.rest.contains("#1") || $0.who == "c0"
    }
    #expect(lines.first?.who == "c0")
    let talk = lines.filter { $0.who == "r1" || $0.mark == "→ all" && $0.who == "r0" }
    let told = talk.map { "\($0.who) \($0.mark) \($0.rest.prefix(20))".trimmed }
    #expect(
      told == [
        "r0 → all pre-prepare  v0 #1",
        "r1 ← r0 pre-prepare  v0 #1",
        "r1 → all prepare      v0 #1",
        "r0 → all commit       v0 #1",
        "r1 ← r2 prepare      v0 #1",
        "r1 · prepared     v0 #1",
        "r1 → all commit       v0 #1",
        "r1 ← r3 commit       v0 #1",
        "r1 ■ executed     #1",
      ])
    #expect(lines.last?.rest.hasPrefix("completed") == true)
  }

  @Test func `a trace shows faults, view changes and their causes, but no repeated messages`() {
    let lines = trace(Self.leaderDies)
    let rests = lines.map(\.rest)
    #expect(lines.contains { $0.who == "  " && $0.mark == "✗" && $0.rest.hasPrefix("crash 0") })
    #expect(lines.contains { $0.who == "r0" && $0.mark == "✗" && $0.rest == "crashes" })
    #expect(lines.contains { $0.who == "r0" && $0.rest.hasPrefix("restarts") })
    #expect(rests.contains { $0.hasPrefix("suspects     r0 and asks for view 1: ") })
    #expect(rests.contains { $0.hasPrefix("enters view  1, led by r1") })
    for who in ["r1", "r2", "r3"] {
      let statuses = lines.filter {
        $0.who == who && $0.mark == "→ all" && $0.rest.hasPrefix("status")
      }
      #expect(!statuses.isEmpty)
      #expect(zip(statuses, statuses.dropFirst()).allSatisfy { $0.rest != $1.rest })
    }
    let lost = lines.filter { $0.rest.contains("  lost") }
    #expect(lost.isEmpty, "messages to a crashed replica aren't printed")
    #expect(trace("--blocks 3 --loss 0.3").contains { $0.rest.contains("  lost") })
    #expect(lines.contains { $0.mark.hasPrefix("←") })
    for (line, next) in zip(lines, lines.dropFirst()) where line.mark.hasPrefix("←") {
      #expect((line.who, line.time) == (next.who, next.time))
    }
  }

  @Test func `Byzantine replicas have a star`() {
    let text = Session(line: "simulate --trace --blocks 3 --adversary equivocating-leader").output
    #expect(text.hasPrefix("  * Byzantine: adversary equivocating-leader on 0\n"))
    #expect(text.contains("  r0*  → "))
    #expect(text.contains("!      convicts     r0: "))
  }

  @Test func `a trace doesn't change the run`() throws {
    let watched = try RunResult(of: "--trace \(Self.leaderDies)")
    #expect(watched.digest == (try RunResult(of: Self.leaderDies)).digest)
  }

  @Test func `--json prints an object for each event, and the result last`() throws {
    let lines = Session(line: "simulate --trace --json --blocks 2").output.split(separator: "\n")
    for line in lines.dropLast() {
      let object = try JSONSerialization.jsonObject(with: Data(line.utf8)) as? [String: Any]
      #expect(object?["what"] is String && object?["atMillis"] is Double)
    }
    #expect(lines.count == trace("--blocks 2").count + 1)
    #expect(lines.last?.hasPrefix(#"{"seed":1,"#) == true)
  }

  @Test func `each replica has its own colour`() {
    let plain = Session(line: "simulate --trace --blocks 1").output
    let colored = Session(line: "simulate --trace --blocks 1 --color always").output
    #expect(colored.contains("\u{1B}[36mr0\u{1B}[0m") && colored.contains("\u{1B}[35mr1\u{1B}[0m"))
    let bare = colored.replacing(#/\u{1B}\[[0-9]+m/#, with: "")
    #expect(bare.prefix(2_000) == plain.prefix(2_000))
  }
}

extension String {
  fileprivate var trimmed: String { trimmingCharacters(in: .whitespaces) }
}
