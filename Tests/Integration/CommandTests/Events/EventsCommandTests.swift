import Foundation
import Harness
import Testing
import Witan
import WitanEventFiles
import WitanEvents
import WitanRollupEvents
import WitanSimulation

@testable import WitanCommand
@testable import WitanProgram
@testable import WitanRollupSimulation
@testable import WitanText

struct EventsCommandTests {
  /// A run in each format, recorded once.
  private static let folder = Result {
    let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    var scenario = RollupScenario()
    scenario.validators = 12
    scenario.committee = 8
    scenario.epochs = 2
    var run = try RollupRun(scenario)
    let writers = try EventFormat.allCases.map {
      try EventWriter(path: folder.appending(path: "run.\($0.rawValue)").path, of: .rollup)
    }
    try run.complete { events in for writer in writers { writer.write(events) } }
    for writer in writers { try writer.finish() }
    return folder
  }

  private func path(_ name: String = "run.sqlite") throws -> String {
    try Self.folder.get().appending(path: name).path
  }

  private func ask(_ line: String, _ name: String = "run.sqlite") throws -> Session {
    Session(line: "events \(try path(name)) \(line)")
  }

  private func json(_ line: String) throws -> [JSON] {
    let session = try ask("\(line) --json")
    #expect(session.code == .success && session.errors == "")
    return try session.output.split(separator: "\n").map { try JSON(parsing: $0) }
  }

  @Test(arguments: [
    "key", "key --slot 3", "key --offset 2 --count 3", "timeline --slot 3", "summary",
    "timeline --slot 3 --validator 5", "timeline --validator 5 --count 0", "summary --slot 3",
    "view --validator 5 --at 50s", "view --validator 5", "summary --validator 5",
    "summary --validator 5 --epoch 1 --against all", "export --kind slot_start",
    "export --from 20s --until 30s --format csv", "summary --validator 5 --against 6",
  ])
  func `each query has an answer`(line: String) throws {
    let answer = try ask(line)
    #expect(answer.code == .success && answer.errors == "" && !answer.output.isEmpty)
  }

  @Test func `key lists the steps of a slot with the block's number on L1`() throws {
    let slots = try json("key")
    let slot = try #require(slots.first { $0["outcome"]?.string == "pending" })
    let number = try #require(slot["slot"]?.unsigned)
    let steps = try #require(try json("key --slot \(number)").first)
    let names = steps["events"]?.array?.compactMap { $0["event_type"]?.string } ?? []
    #expect(names.first == "PROPOSER_ASSIGNED" && names.contains("L2_PENDING_BLOCK_PROCESSED"))
    #expect(steps["number"] == slot["number"])
    let text = try ask("key --slot \(number)").output
    #expect(text.contains("block \(try #require(slot["number"]?.unsigned)) of the pending chain"))
  }

  @Test func `the timeline's count ends with the number of submitted attestations`() throws {
    let slot = try #require(try json("key").first { $0["outcome"]?.string == "pending" })
    let (number, proposer) = (slot["slot"]?.unsigned ?? 0, slot["proposer"]?.unsigned ?? 0)
    let entries = try json("timeline --slot \(number) --validator \(proposer)")
    let counts = entries.compactMap { $0["attested"]?.unsigned }
    #expect(counts == Array(1...UInt64(counts.count)))
    #expect(UInt64(counts.count) == slot["attestations"]?["received"]?.unsigned)
    let committee = try #require(slot["committee"]?.unsigned)
    let text = try ask("timeline --slot \(number) --validator \(proposer)").output
    #expect(text.contains(" [1/\(committee)]  ATTESTATION_CREATED"))
  }

  @Test func `--offset and --count select consecutive lines`() throws {
    let all = try ask("timeline --count 0").output.split(separator: "\n")
    let first = try ask("timeline --count 7").output.split(separator: "\n")
    let second = try ask("timeline --count 7 --offset 7").output.split(separator: "\n")
    #expect(first.dropLast() + second.dropLast() == all[..<14])
    #expect(first.last == "… and more: --offset 7 goes on, --count 0 prints all")
    #expect(try ask("timeline --offset 1000000").output.hasPrefix("There are only"))
    #expect(try ask("timeline --slot 999").output == "Nothing matches.\n")
  }

  @Test func `an export is a valid file of events`() throws {
    let out = try path("some.sqlite")
    let session = try ask("export --validator 5 --out \(out)")
    #expect(session.code == .success)
    let filter = EventFilter(node: NodeID(5))
    let all = try EventLog(contentsOf: path("run.sqlite"))
    #expect(try Array(EventLog(contentsOf: out)) == all.filter { filter.contains($0) })
  }

  @Test func `an export to standard output has only events`() throws {
    let executable = ProcessCluster.witan
    let call = #""$0" events "$1" export --format csv --out /dev/stdout"#
    let whole = try String(contentsOfFile: path("run.csv"), encoding: .utf8)
    let piped = try ProcessRun("/bin/bash", ["-c", call, executable, path()])
    #expect(piped.code == 0 && piped.output == whole)
    let file = try path("printed.csv")
    let printed = try ProcessRun("/bin/bash", ["-c", call + #" > "$2""#, executable, path(), file])
    #expect(printed.code == 0)
    #expect(try String(contentsOfFile: file, encoding: .utf8) == whole)
  }

  @Test func `export --follow prints events until the run ends`() async throws {
    let log = try EventLog(contentsOf: path("run.sqlite"))
    let file = try path("live.sqlite")
    let writer = try EventWriter(path: file, of: .rollup)
    writer.flush()
    async let session = Session(line: "events \(file) export --follow --format csv")
    for start in stride(from: 0, to: log.count, by: 2_000) {
      writer.write(Array(log[start..<min(log.count, start + 2_000)])[...])
      writer.flush()
      try await Task.sleep(for: .milliseconds(20))
    }
    try writer.finish()
    #expect(try await session.output == String(contentsOfFile: path("run.csv"), encoding: .utf8))
  }

  @Test(arguments: ["export", "timeline"])
  func `--follow flushes output to a pipe`(
    question: String
  ) throws {
    let file = try path("\(question).sqlite")
    let writer = try EventWriter(path: file, of: .rollup)
    for sequence in 1...10 as ClosedRange<UInt64> {
      let (time, slot) = (Micros.seconds(sequence), UInt32(sequence))
      writer.write([
        Event(.machinePresent, at: time, actor: NodeID(0), subject: NodeID(0)),
        Event(.decided, at: time, slot: slot, actor: NodeID(0), value: sequence),
      ])
    }
    writer.flush()
    var ends: [Int32] = [0, 0]
    try #require(pipe(&ends) == 0)
    let (reading, writing) = (ends[0], ends[1])
    Thread.detachNewThread {
      let sink = DescriptorSink(writing, named: "a pipe")
      _ = Program.witan.run(
        ["events", file, question, "--follow"],
        in: Environment(output: sink, errors: MemorySink()))
      close(writing)
    }
    var lines = 0
    var piece = [UInt8](repeating: 0, count: 1 << 12)
    func readMore(within milliseconds: Int32) -> Bool {
      var wait = pollfd(fd: reading, events: Int16(POLLIN), revents: 0)
      guard poll(&wait, 1, milliseconds) == 1 else { return false }
      let count = piece.withUnsafeMutableBytes { read(reading, $0.baseAddress, $0.count) }
      lines += piece.prefix(max(0, count)).count { $0 == UInt8(ascii: "\n") }
      return count > 0
    }
    // The last decision may still get events.
    while lines < 9, readMore(within: 10_000) {}
    #expect(lines >= 9)
    writer.write([Event(.simulationEnd, at: .seconds(11))])
    try writer.finish()
    while readMore(within: 10_000) {}
    close(reading)
  }

  @Test(arguments: EventFormat.allCases)
  func `the input file is never overwritten under any name`(format: EventFormat) throws {
    let own = try path("own.\(format.rawValue)")
    try FileManager.default.copyItem(atPath: path("run.\(format.rawValue)"), toPath: own)
    let bytes = try Data(contentsOf: URL(filePath: own))
    let alias = own.replacing("/own.", with: "/./own.")
    for call in [
      "events \(own) export --kind block_proposed --out \(alias)",
      "events \(own) export --format csv --out \(own)", "report \(own) --out \(alias)",
    ] {
      let session = Session(line: call)
      #expect(session.code == .usage)
      #expect(session.errors.contains(" would overwrite a file that is read; give another name"))
      #expect(try Data(contentsOf: URL(filePath: own)) == bytes)
    }
  }

  @Test func `an unreadable input doesn't overwrite the output file`() throws {
    let (good, typo) = (try path("good.csv"), try path("typo.csv"))
    try FileManager.default.copyItem(atPath: path("run.csv"), toPath: good)
    try "timestamp,slot\n1,2\n".write(toFile: typo, atomically: true, encoding: .utf8)
    let session = Session(line: "events \(typo) export --out \(good)")
    #expect(session.code == .usage && session.errors.contains("typo.csv: "))
    #expect(FileManager.default.contentsEqual(atPath: good, andPath: try path("run.csv")))
  }

  @Test func `summary accepts events with any values`() throws {
    let file = try path("anything.sqlite")
    let writer = try EventWriter(path: file, of: .rollup)
    for kind in EventCatalogue.rollup.kinds {
      for number in [0, 1, .max - 1, .max] as [UInt32] {
        let node = NodeID(Int(number))
        writer.write(
          [0, 1, 70, .max].map { value in
            Event(
              kind, at: 0, slot: number, actor: node, subject: node, value: value,
              detail: UInt8(truncatingIfNeeded: value), extra: UInt64(truncatingIfNeeded: number))
          }[...])
      }
    }
    // The sum of these times overflows.
    writer.write((0...1).map { Event(.l1Submission, at: Micros(.max), slot: $0) }[...])
    try writer.finish()
    for form in ["", "--json"] {
      let session = Session(line: "events \(file) summary \(form)")
      #expect(session.code == .success && session.output.contains("EVIDENCE_FOUND"))
    }
  }

  @Test func `control characters in table names are escaped`() throws {
    let file = try path("strange.sqlite")
    try EventWriter(path: file, of: .rollup).finish()
    let database = try SQLite(path: file, isReadOnly: false)
    try database.run("PRAGMA writable_schema = ON")
    try database.run(
      "INSERT INTO sqlite_schema (type, name, tbl_name, rootpage, sql) VALUES ('table', ?1, ?1, 2, 'CREATE TABLE x(')",
      [.text("\u{1B}[31mred")])
    let session = Session(line: "events \(file) summary")
    #expect(session.code == .usage)
    #expect(session.errors.contains(#"\u{1b}[31mred"#) && !session.errors.contains("\u{1B}"))
  }

  @Test(arguments: [
    ("view", "view needs a validator; give --validator N"),
    ("summary --against all", "--against compares two validators' attestations"),
    ("export --format sqlite", "a database can't be printed; give --out FILE.sqlite"),
    ("timeline --slot 5..2", "--slot 5..2 ends before it begins; give 2..5"),
    (
      "export --kind block_propsed",
      "--kind block_propsed isn't a kind of event; did you mean BLOCK_PROPOSED?"
    ),
    ("export --from 5s --until 2s", "--until 2s is before --from 5s"),
    (
      "summary --epoch 3",
      "--epoch selects an epoch of a validator's summary; add --validator N"
    ),
    ("key --from 60s", "there is no option --from"),
    ("summary --validator 5 --kind slot_start", "--kind doesn't go with --validator"),
  ])
  func `contradictory options are refused`(line: String, complaint: String) throws {
    let session = try ask(line)
    #expect(session.code == .usage)
    #expect(session.errors.contains(complaint), "\(session.errors)")
  }
}
