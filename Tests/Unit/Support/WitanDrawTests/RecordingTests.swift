import Testing
import WitanDraw
import WitanShrinking

/// Recorded choices can be replayed.
struct RecordingTests {
  /// Values of all kinds.
  private func values(_ draw: inout Draw) -> [UInt64] {
    var values: [UInt64] = []
    for round in UInt64(0)..<5 {
      values.append(draw.next())
      values.append(draw.span("roll") { UInt64($0.integer(in: 1...6)) })
      values += draw.shuffled(0..<round).map { $0 }
      values.append(draw.chance(0.3) ? 1 : 0)
      values.append(draw.pick([7, 8, 9]) ?? 0)
      var split = draw.split("latency", round)
      values.append(split.next())
    }
    return values
  }

  @Test func `recording doesn't change a seed's numbers`() {
    for seed in UInt64(0)..<20 {
      var (plain, recorded) = (Draw(seed: seed), Draw(recording: seed))
      #expect(values(&plain) == values(&recorded))
      #expect(plain.recording == nil)
    }
  }

  @Test func `replayed choices give the same values and splits`() throws {
    var first = Draw(recording: 3)
    let expected = values(&first)
    let recording = try #require(first.recording)
    var second = Draw(replaying: recording.choices)
    #expect(values(&second) == expected)
    #expect(second.recording == recording)
    #expect(recording.fits)
  }

  @Test func `all splits take a single recorded choice`() {
    var draw = Draw(recording: 7)
    for index in UInt64(0)..<5 {
      var split = draw.split("link", index)
      _ = (split.next(), split.next(), draw.choice(upTo: 9))
    }
    #expect(draw.recording?.entries.map(\.bound) == [.max, 9, 9, 9, 9, 9])
    #expect(draw.recording?.choices.values.first == 7)
  }

  @Test func `replays limit large choices, add zeros, and detect choices that do not fit`() {
    var draw = Draw(replaying: [9, 2])
    #expect(draw.choice(upTo: 5) == 5)
    #expect(draw.choice(upTo: 5) == 2)
    #expect(draw.choice(upTo: 5) == 0)
    #expect(draw.recording?.choices == [5, 2, 0])
    #expect(draw.recording?.fits == false)

    func fits(_ choices: Choices) -> Bool? {
      var draw = Draw(replaying: choices)
      _ = (draw.choice(upTo: 5), draw.choice(upTo: 5))
      return draw.recording?.fits
    }
    #expect(fits([5, 0]) == true)
    #expect(fits([6, 0]) == false)
    #expect(fits([5]) == false)
    #expect(fits([5, 0, 0]) == false)
  }

  @Test func `a seed continues after replayed choices`() {
    func go(_ seed: UInt64) -> [UInt64] {
      var draw = Draw(replaying: [1, 2], thenSeed: seed)
      return (0..<6).map { _ in draw.choice(upTo: 1000) }
    }
    #expect(go(1).prefix(2) == [1, 2])
    #expect(go(1) == go(1))
    #expect(go(1) != go(2))
  }

  @Test func `choices take as many bytes as their bound needs`() {
    var draw = Draw(bytes: [7, 0x01, 0x02, 0xff, 1])
    #expect(draw.choice(upTo: 255) == 7)
    #expect(draw.choice(upTo: 65535) == 0x0201)
    #expect(draw.choice(upTo: 9) == 255 % 10)
    #expect(draw.choice(upTo: 0) == 0)
    #expect(draw.choice(upTo: .max) == 1)
    #expect(draw.choice(upTo: 9) == 0)
  }

  @Test func `spans are nested ranges with labels`() throws {
    var draw = Draw(recording: 1)
    draw.span("outer") { draw in
      _ = draw.next()
      draw.span("inner") { _ = $0.next() }
      draw.span("inner") { _ = $0.next() }
    }
    let spans = try #require(draw.recording).spans
    #expect(spans.map(\.range) == [0..<3, 1..<2, 2..<3])
    #expect(spans.map(\.depth) == [0, 1, 1])
    #expect(spans[1].label == spans[2].label && spans[0].label != spans[1].label)
  }

  @Test func `choices beyond the limit are zero and not recorded`() {
    var draw = Draw(recording: 1, limit: 3)
    let drawn = (0..<5).map { _ in draw.choice(upTo: 9) }
    #expect(drawn.suffix(2) == [0, 0])
    #expect(draw.recording?.entries.count == 3)
    #expect(draw.recording?.isTruncated == true)
  }

  @Test func `preferences of a seed aren't recorded`() {
    var draw = Draw(recording: 1)
    #expect(draw.suggestion { $0.next() } != nil)
    #expect(draw.choice(upTo: 9) { _ in 77 } == 9)
    #expect(draw.recording?.choices == [9])
    var replay = Draw(replaying: [3])
    #expect(replay.suggestion { $0.next() } == nil)
    #expect(replay.choice(upTo: 9) { _ in 77 } == 3)
  }

  @Test func `tokens are parsed, and truncated or mistyped ones are rejected`() throws {
    let lists: [Choices] = [
      [], [0], [127, 128], [.max, 0, 1, .max - 1, 1 << 62], Choices((0..<300).map { $0 * $0 * $0 }),
    ]
    for choices in lists {
      let token = choices.token
      #expect(Choices(token: token) == choices)
      #expect(Choices(token: String(token.dropLast())) == nil)
      #expect(Choices(token: "2" + token.dropFirst()) == nil)
    }
    var wrong = 0
    let token = Array(Choices([1, 2, 3, 500]).token)
    for index in token.indices {
      var typo = token
      typo[index] = typo[index] == "x" ? "y" : "x"
      wrong += Choices(token: String(typo)) == nil ? 0 : 1
    }
    #expect(wrong == 0)
    for text in ["", "1", "1A", "1ÄÄÄ", "1____________________AA"] {
      #expect(Choices(token: text) == nil)
    }
  }
}
