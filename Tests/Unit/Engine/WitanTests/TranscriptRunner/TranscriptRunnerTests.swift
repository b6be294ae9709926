import Testing

struct TranscriptRunnerTests {
  private static func only(_ text: String) throws -> Transcript.Case {
    try #require(try Transcript(file: "x.txt", text: text).cases.first)
  }

  @Test func `differences are shown with line numbers`() throws {
    let item = try Self.only(
      """
      # A request arrives

      network 4
      request c1 1 "put k v" to r1
      ----
      r1 <- c1      REQUEST c1#1
        offers      c1#2
        sets        turn 8s
      """)
    #expect(
      try TranscriptRun.difference(in: item) == """
        - x.txt:7:   offers      c1#2
        + x.txt:7:   offers      c1#1
        """)
  }

  @Test func `recorded effects match, and prose is kept`() throws {
    let text = """
      Before the first heading.

      # A request arrives
      Further prose.

      network 4
      request c1 1 "put k v" to r1
      ----

      More prose.

      """
    let (recorded, faults) = TranscriptRun.recorded(try Transcript(file: "x.txt", text: text))
    #expect(faults.isEmpty)
    #expect(recorded.text == text.replacing("----\n", with: "----\n\(Self.arrival)\n"))
    #expect(try TranscriptRun.difference(in: recorded.cases[0]) == nil)
    #expect(try Transcript(file: "x.txt", text: recorded.text).text == recorded.text)
  }

  private static let arrival = """
    r1 <- c1      REQUEST c1#1
      offers      c1#1
      sets        turn 8s
    """

  @Test(arguments: [
    ("# H\n\nnetwork 4\ndelver all\n----", "x.txt:4: expected a command, found delver"),
    ("# H\n\nnetwork 4\nfire r9 status\n----", "x.txt:4: expected one of r0…r3, found r9"),
    (
      "# H\n\nnetwork 4\nfire r1 progress\n----",
      "x.txt:4: expected a progress timer to run at r1; these do: status"
    ),
    ("# H\n\nnetwork 4\nwait long\n----", "x.txt:4: expected a span such as 20ms, found long"),
    ("# H\n\ndeliver all\n----", "x.txt:3: expected `network`, found deliver"),
    ("# H\n\nnetwork 4 window=x\n----", "x.txt:3: expected a number, found x"),
    (
      "# H\n\nnetwork 4\nrequest c1 1 \"put k\n----",
      "x.txt:4: expected a closing \" in: request c1 1 \"put k"
    ),
    ("# H\n\nnetwork 4 please\n----", "x.txt:3: expected the end of the line, found please"),
  ])
  func `an invalid command is reported with its line`(_ text: String, _ problem: String) throws {
    let item = try Self.only(text)
    let error = #expect(throws: TranscriptError.self) { try TranscriptRun.outputs(of: item) }
    #expect(error?.description == problem)
  }

  @Test func `a step without a rule below or a heading above is refused`() {
    let error = #expect(throws: TranscriptError.self) {
      try Transcript(file: "x.txt", text: "# H\n\nnetwork 4\ndeliver all\n")
    }
    #expect(error?.line == 3)
    #expect(throws: TranscriptError.self) {
      try Transcript(file: "x.txt", text: "network 4\n----\n")
    }
  }
}
