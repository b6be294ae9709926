import Foundation
import Testing
import WitanEventFiles
import WitanEvents
import WitanSimulation
import WitanTestSupport

@testable import Witan
@testable import WitanCommand
@testable import WitanLaboratory
@testable import WitanProgram
@testable import WitanText

struct ExperimentTests {
  private let folder: TemporaryFolder

  init() throws { folder = try TemporaryFolder() }

  private func path(_ name: String) -> String { folder.path(name) }
  private func text(_ name: String) throws -> String { try folder.text(name) }
  private func write(_ text: String, to name: String = "a.json") throws -> String {
    try folder.write(text, to: name)
  }

  /// Four honest validators for two slots.
  private static let small = """
    "fixed": {"preset": "local", "epochs": 1, "slots-per-epoch": 2, "l1-finality": 2, "proving": "off"}
    """

  private static let sweep = """
    {
      \(small),
      "vary": {"offline-sequencers": [0, 1, 2], "latency": {"from": "fixed:1ms", "to": "fixed:9ms", "steps": 2}},
      "seeds": 3
    }
    """

  @Test func `every run is saved with its seed, settings and figures`() throws {
    let file = try write(Self.sweep)
    let session = Session("experiment", file, "--out", path("out"))
    #expect(session.code == .success, "\(session.errors)")
    let lines = try text("out/runs.csv").split(separator: "\n")
    #expect(lines.count == 1 + 3 * 2 * 3)
    #expect(
      lines[0].hasPrefix(
        "point,trial,variant,seed,preset,epochs,slots-per-epoch,l1-finality,proving,"
          + "offline-sequencers,latency,sequencersAvailable,sequencersPerSession,failedBlocks,"))
    #expect(lines[1].hasPrefix("0,0,,1,local,1,2,2,off,0,fixed:1ms,4,4,0,"))
    #expect(lines[18].hasPrefix("5,2,,3,local,1,2,2,off,2,fixed:9ms,2,2,1,"))
    let database = try SQLite(path: path("out/results.sqlite"), isReadOnly: true)
    var failures: [Int64] = []
    try database.run(
      """
      SELECT sum(failedBlocks) FROM runs GROUP BY "offline-sequencers" ORDER BY "offline-sequencers"
      """
    ) { failures.append($0.integer(0)) }
    // Three of four must attest, so that one may be offline unless it proposes.
    #expect(failures.first == 0 && failures.last == 6)
    let page = try text("out/report.html")
    #expect(page.contains("<svg") && page.contains("witan experiment experiment.json"))
    // The saved description is the same experiment.
    let again = Session("experiment", path("out/experiment.json"), "--out", path("again"))
    #expect(again.output == session.output)
  }

  @Test func `shards, interruptions and threads don't change the result`() throws {
    // Some programs write integers like this.
    let file = try write(
      Self.sweep.replacing("\"fixed\": {", with: "\"fixed\": {\"loss\": 0.0, "))
    let whole = Session("experiment", file, "--jobs", "1", "--json", "--out", path("whole"))
    for part in 1...2 {
      let session = Session(
        "experiment", file, "--shard", "\(part)/2", "--jobs", "3", "--out", path("part\(part)"))
      #expect(session.code == .success)
    }
    let merged = Session(
      "experiment", "merge", path("part2"), path("part1"), "--json", "--out", path("merged"))
    #expect(merged.output == whole.output && merged.errors == "")
    for name in ["runs.csv", "runs.jsonl", "report.html"] {
      #expect(try text("merged/\(name)") == text("whole/\(name)"), "\(name)")
    }
    // A crash while a line was written.
    let journal = try text("whole/runs.jsonl")
    _ = try write(String(journal.prefix(journal.count / 2)), to: "whole/runs.jsonl")
    let resumed = Session("experiment", file, "--json", "--out", path("whole"))
    #expect(resumed.output == whole.output)
    #expect(resumed.errors.contains("resuming after "))
    #expect(try text("whole/runs.jsonl") == journal)
    let half = Session("experiment", "merge", path("part1"))
    #expect(half.errors.contains("9 runs are missing"))
    let other = try write(Self.sweep.replacing("\"seeds\": 3", with: "\"seeds\": 2"), to: "b.json")
    let refused = Session("experiment", other, "--out", path("whole"))
    #expect(refused.code == .usage && refused.errors.contains("holds another experiment"))
  }

  @Test func `variants run with the same seeds`() throws {
    let file = try write(
      """
      {
        \(Self.small),
        "compare": {"all": {}, "one away": {"offline-sequencers": 1}},
        "seeds": 2
      }
      """)
    let session = Session("experiment", file, "--out", path("out"))
    #expect(session.code == .success, "\(session.errors)")
    #expect(session.output.contains("one away − all"))
    let rows = try text("out/runs.csv").split(separator: "\n").dropFirst().map {
      $0.split(separator: ",", omittingEmptySubsequences: false)
    }
    #expect(rows.count == 4)
    for pair in stride(from: 0, to: rows.count, by: 2) {
      #expect(rows[pair][2] == "all" && rows[pair + 1][2] == "one away")
      #expect(rows[pair][3] == rows[pair + 1][3])
    }
  }

  @Test func `a run that violates safety determines the exit code`() throws {
    let file = try write(
      """
      {
        "subject": "simulate",
        "fixed": {"adversary": "equivocating-leader", "solver": "simulated", "blocks": 3, "limit": "5s"},
        "vary": {"faulty": [1, 2]}, "seeds": 1, "figures": ["viewChanges"]
      }
      """)
    let session = Session("experiment", file, "--out", path("out"))
    #expect(session.code == .safety, "\(session.errors)")
    #expect(session.output.hasPrefix("1 run violated safety; the first: faulty 2, seed 1\n"))
    let merged = Session("experiment", "merge", path("out"))
    #expect(merged.code == .safety && merged.output == session.output)
  }

  @Test func `the report is printed on a full disk`() throws {
    let file = try write(Self.sweep)
    let whole = Session("experiment", file, "--out", path("out"))
    let lines = try text("out/runs.jsonl").split(separator: "\n")
    _ = try write(lines.dropLast().map { "\($0)\n" }.joined(), to: "out/runs.jsonl")
    let run = try ProcessRun.onFullDisk("experiment", file, "--out", path("out"))
    #expect(run.code == 5 && run.output == whole.output)
  }

  @Test func `only results of the same experiment are overwritten`() throws {
    let text = "{\(Self.small), \"seeds\": 1}"
    let file = try write(text)
    let out = path("out")
    try FileManager.default.createDirectory(atPath: out, withIntermediateDirectories: false)
    for name in ["experiment.json", "results.sqlite"] {
      let foreign = try write("{\"seeds\": 9}", to: "out/\(name)")
      let session = Session("experiment", file, "--out", out)
      #expect(session.code == .usage)
      #expect(session.errors.contains("\(name): it exists"), "\(session.errors)")
      #expect(try self.text("out/\(name)") == "{\"seeds\": 9}")
      try FileManager.default.removeItem(atPath: foreign)
    }
    let own = try write(text, to: "out/experiment.json")
    #expect(Session("experiment", own, "--out", out).code == .success)
    #expect(try self.text("out/experiment.json") == text)
    // Removing the journal repeats the runs.
    let (runs, page) = (path("out/runs.jsonl"), path("out/report.html"))
    try FileManager.default.removeItem(atPath: runs)
    #expect(Session("experiment", own, "--out", out).code == .success)
    // The description may already be that of the next experiment.
    _ = try write("{\"seeds\": 9}", to: "out/experiment.json")
    #expect(Session("experiment", file, "--out", out).code == .success)
    #expect(try self.text("out/experiment.json") == "{\"seeds\": 9}")
    _ = try write(text, to: "out/experiment.json")
    // A single table may belong to something else.
    for file in [runs, page] { try FileManager.default.removeItem(atPath: file) }
    #expect(Session("experiment", own, "--out", out).code == .usage)
  }

  /// Entries of damaged or hostile journals.
  @Test(arguments: [
    (
      [#"{"point":99,"trial":0,"arm":0,"numbers":[1],"counts":[]}"#],
      "it contains invalid runs"
    ),
    (
      [
        #"{"point":0,"trial":0,"arm":0,"numbers":[1e308],"counts":[]}"#,
        #"{"point":0,"trial":1,"arm":0,"numbers":[1e308],"counts":[]}"#,
      ], "it contains invalid runs"
    ),
    (
      [
        #"{"point":0,"trial":0,"arm":0,"numbers":[1],"counts":[]}"#,
        #"{"figures":[{"key":"a","title":"a","unit":"count"},{"key":"b","title":"b","unit":"count"}],"#
          + #""distributions":[]}"#,
      ], "runs.jsonl:4: the line is damaged"
    ),
  ])
  func `invalid runs are refused`(
    _ lines: [String], _ complaint: String
  ) throws {
    let beginning = [
      #"{"experiment":{},"shard":1,"shards":1}"#,
      #"{"figures":[{"key":"a","title":"a","unit":"count"}],"distributions":[]}"#,
    ]
    try FileManager.default.createDirectory(
      atPath: path("out"), withIntermediateDirectories: false)
    _ = try write((beginning + lines).map { "\($0)\n" }.joined(), to: "out/runs.jsonl")
    for call in [
      "experiment merge \(path("out"))", "report \(path("out")) --out \(path("a.html"))",
    ] {
      let session = Session(line: call)
      #expect(session.code == .usage && session.errors.contains(complaint), "\(session.errors)")
    }
  }

  @Test func `results of another version aren't mixed`() throws {
    let file = try write("{\(Self.small), \"seeds\": 2}")
    for part in 1...2 {
      let session = Session(
        "experiment", file, "--shard", "\(part)/2", "--out", path("part\(part)"))
      #expect(session.code == .success)
    }
    let journal = try text("part2/runs.jsonl")
    for (word, other, code) in [
      ("\"title\":\"", "\"title\":\"another ", ExitCode.success),
      ("\"emptySlots\"", "\"bareSlots\"", .usage),
    ] {
      let changed = journal.replacing(word, with: other)
      #expect(changed != journal)
      _ = try write(changed, to: "part2/runs.jsonl")
      let merged = Session("experiment", "merge", path("part1"), path("part2"))
      #expect(merged.code == code, "\(merged.errors)")
      #expect(merged.errors.contains("another version") == (code == .usage))
      // Its only run is still due.
      _ = try write(
        changed.split(separator: "\n").dropLast().map { "\($0)\n" }.joined(),
        to: "part2/runs.jsonl")
      let resumed = Session("experiment", file, "--shard", "2/2", "--out", path("part2"))
      #expect(resumed.code == code, "\(resumed.errors)")
      #expect(resumed.errors.contains("another version") == (code == .usage))
    }
  }

  @Test func `names of variants are escaped in CSV`() throws {
    let file = try write(
      "{\(Self.small), \"compare\": {\"a\\r\\nb\": {}, \"c\": {}}, \"seeds\": 1}")
    #expect(Session("experiment", file, "--out", path("out")).code == .success)
    #expect(try text("out/runs.csv").contains("\n0,0,\"a\r\nb\",1,"))
  }

  @Test(arguments: [
    ("{", "1:2: it isn't valid JSON; write a text here"),
    (
      "{\"vary\": {\"loss\": [0, 0.1]}, \"seedz\": 3}",
      "1:39: seedz "
    ),
    (
      "{\"seeds\": 0}",
      "1:11: seeds "
    ),
    (
      "{\n  \"fixed\": {\"lossy\": 1}}",
      "2:22: fixed.lossy isn't a setting; did you mean loss?"
    ),
    (
      "{\n  \"vary\": {\"loss\": [0, 1.5]}}",
      "2:24: vary.loss.1 sets loss to '1.5', which is not a probability; give a number from 0 to 1"
    ),
    (
      "{\"vary\": {\"slot\": {\"from\": \"6s\", \"to\": \"1m\"}}}",
      "1:19: vary.slot "
    ),
    ("{\"design\": \"randm\"}", "1:12: design is 'randm', and not one of grid, random"),
    (
      "{\"design\": \"random\", \"vary\": {\"loss\": [0]}}",
      "1:1: it lacks the number of points to draw"
    ),
    (
      "{\"fixed\": {\"committee\": 101}}",
      "1:25: fixed.committee isn't possible: --committee 101: "
    ),
    ("{\"fixed\": {\"seed\": 9}}", "1:20: fixed.seed isn't a setting"),
    ("{\"compare\": {\"a\": {}}}", "1:13: compare "),
    (
      "{\"fixed\": {\"preset\": \"local\", \"epochs\": 1}, \"figures\": [\"failedBlock\"]}",
      "1:57: figures.0 is 'failedBlock', which isn't a figure; did you mean failedBlocks?"
    ),
  ])
  func `errors in the description name their place`(
    _ text: String, _ complaint: String
  ) throws {
    let file = try write(text)
    let session = Session("experiment", file)
    #expect(session.code == .usage)
    #expect(session.errors.hasPrefix("witan experiment: \(file):\(complaint)"), "\(session.errors)")
  }

  @Test func `slashing models and the economy have figures`() throws {
    let fixed = #""validators": 12, "epochs": 3, "proving": "off", "l1-finality": 2, "tps": 0"#
    let rollup = try write(
      #"{"fixed": {\#(fixed), "offline-sequencers": 2}, "slashing": ["streak:3"], "seeds": 1}"#)
    func mean(_ key: String, _ file: String) throws -> Double? {
      let result = try JSON(parsing: Session("experiment", file, "--json").output)
      return result["points"]?.array?.first?["figures"]?[key]?["mean"]?.real
    }
    #expect(try mean("faultySlashed.streak:3", rollup) ?? 0 >= 2)
    let economy = try write(#"{"subject": "fernet", "fixed": {"censorship": 1, "timesteps": 9}}"#)
    #expect(try mean("failedBlocks", economy) == 1)
  }

  @Test(arguments: [
    ("rollup fernet", #""subject": "fernet", "fixed": {"timesteps": 9, "uncles": 1}"#),
    ("rollup", small), ("simulate", #""subject": "simulate", "fixed": {"blocks": 2}"#),
  ])
  func `each setting can have a column`(command: String, description: String) throws {
    let file = try write(#"{\#(description), "seeds": 1}"#)
    let session = Session("experiment", file, "--out", path("out"), "--json")
    #expect(session.code == .success, "\(session.errors)")
    let point = try JSON(parsing: session.output)["points"]?.array?.first
    guard case .object(let figures)? = point?["figures"] else {
      throw FormatError.invalid("figures")
    }
    let help = Session(line: "\(command) --help").output
    let settings = Set(help.matches(of: /\n  --([a-z0-9-]+)/).map { String($0.1) }).sorted()
    let columns = ExperimentTables.columns(settings: settings, figures: figures.map(\.key))
    #expect(settings.count > 20 && Set(columns.map { $0.lowercased() }).count == columns.count)
  }

  private static let examples = URL(inRepository: "Tests/Examples/Experiments")

  /// The examples of the documentation, shortened.
  @Test(arguments: ["absence", "committees", "sensitivity", "replicas", "standard-run"])
  func `an example runs`(_ name: String) throws {
    let url = Self.examples.appending(path: "\(name).json")
    let example = try JSON(parsing: String(contentsOf: url, encoding: .utf8))
    let file = try write(example.shortened.text)
    let session = Session("experiment", file, "--out", path("out"))
    #expect(session.code == .success, "\(session.errors)")
    #expect(session.output.contains("explained"))
    #expect(try text("out/report.html").contains("<figure"))
  }
}

extension JSON {
  /// The experiment with one seed, few points and short runs.
  fileprivate var shortened: JSON {
    guard case .object(let members) = self else { return self }
    return .object(
      members.compactMap { member in
        switch (member.key, member.value) {
        case ("seeds", _): return .init(key: "seeds", value: 1)
        case ("points", .integer): return .init(key: "points", value: 6)
        case ("fixed", .object(let settings)):
          let short = settings.map { setting in
            ["epochs", "blocks"].contains(setting.key)
              ? Member(key: setting.key, value: 2) : setting
          }
          let isSmall = self["subject"] != nil
          let few: [Member] = [
            .init(key: "validators", value: 30), .init(key: "committee", value: 9),
          ]
          let others = short.filter { $0.key != "validators" }
          return .init(key: "fixed", value: .object(isSmall ? short : others + few))
        case ("vary", .object(let dimensions)):
          return .init(
            key: "vary",
            value: .object(
              dimensions.map { dimension in
                guard let values = dimension.value.array else { return dimension }
                return Member(key: dimension.key, value: .array(Array(values.prefix(2))))
              }))
        default: return member
        }
      })
  }
}
