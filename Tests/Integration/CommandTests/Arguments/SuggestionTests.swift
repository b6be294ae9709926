import Testing
import WitanSimulation

@testable import WitanCommand
@testable import WitanText

struct SuggestionTests {
  @Test func `the distance counts insertions, deletions, replacements and swaps`() {
    let cases: [(String, String, Int)] = [
      ("", "", 0), ("", "abc", 3), ("abc", "", 3), ("bench", "bench", 0), ("bnech", "bench", 1),
      ("benhc", "bench", 1), ("simulte", "simulate", 1), ("kitten", "sitting", 3), ("ca", "abc", 3),
    ]
    for (one, other, distance) in cases { #expect(Suggestion.distance(one, other) == distance) }
  }

  @Test func `the nearest word is suggested if it is similar`() {
    let words = ["simulate", "bench", "help", "completions"]
    let cases: [(String, String?)] = [
      ("simulte", "simulate"), ("BENCH", "bench"), ("sim", "simulate"), ("comp", "completions"),
      ("zebra", nil), ("", nil),
    ]
    for (text, word) in cases { #expect(Suggestion.nearest(to: text, among: words) == word) }
    #expect(Suggestion.nearest(to: "x", among: []) == nil)
  }
}
