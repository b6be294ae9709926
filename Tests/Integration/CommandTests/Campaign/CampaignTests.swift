import Foundation
import Testing
import WitanSimulation
import WitanTestSupport

@testable import WitanCommand
@testable import WitanText

struct CampaignTests {
  /// Eleven scenarios from this seed on are small. Others may take a thousand times as long.
  private static let seed = "501184"

  private let folder: TemporaryFolder

  init() throws { folder = try TemporaryFolder() }

  private func path(_ name: String) -> String { folder.path(name) }

  private func campaign(_ options: String) -> Session {
    Session(line: "campaign --seed \(Self.seed) \(options)")
  }

  /// The JSON result without times.
  private func timeless(_ text: String) throws -> JSON {
    let json = try JSON(parsing: text.split(separator: "\n").last ?? "")
    return .object(
      json.members.filter { $0.key != "wallSeconds" && $0.key != "scenariosPerSecond" })
  }

  @Test(.sweep) func `shards, interruptions and threads don't change the result`() throws {
    let alone = campaign("--count 3 --jobs 1 --json")
    let whole = try timeless(alone.output)
    #expect(alone.code == .success && whole["scenarios"]?.unsigned == 3)
    #expect(whole["violations"] == [] && whole["reached"]?["decided"] == 1)

    for part in 1...2 {
      #expect(campaign("--count 3 --shard \(part)/2 --out \(path("\(part)"))").code == .success)
    }
    let merged = Session("campaign", "merge", path("2"), path("1"), "--json")
    #expect(try timeless(merged.output) == whole && merged.errors == "")
    let some = Session("campaign", "merge", path("1"))
    #expect(some.errors == "witan campaign merge: warning: shards are missing: 2/2\n")
    #expect(Session("campaign", "merge", path("1"), path("1")).code == .usage)

    #expect(campaign("--count 2 --out \(path("a.jsonl"))").code == .success)
    // A crash while the last line was written.
    _ = try folder.write(String(folder.text("a.jsonl").dropLast(40)), to: "a.jsonl")
    let rest = campaign("--count 3 --jobs 4 --out \(path("a.jsonl")) --json")
    #expect(rest.errors.contains("resuming after 1 scenario"))
    #expect(try timeless(rest.output) == whole)
    let other = Session("campaign", "--count", "3", "--seed", "2", "--out", path("a.jsonl"))
    #expect(other.code == .usage && other.errors.contains("it holds another campaign"))
  }

  @Test func `a file that isn't a journal isn't changed`() throws {
    let file = try folder.write("my notes\n", to: "notes")
    #expect(Session("campaign", "--count", "1", "--out", file).code == .usage)
    #expect(try folder.text("notes") == "my notes\n")
  }

  @Test(.sweep) func `the canary finds a fork and shrinks it`() throws {
    let session = Session(
      line: "campaign --profile canary --seed 7 --count 3 --shrink 80 --save \(path("."))")
    #expect(session.code == .success)
    #expect(session.output.contains("forks found, as expected"))
    let names = try FileManager.default.contentsOfDirectory(atPath: path("."))
    let name = try #require(names.first { $0.contains("fork") })
    #expect(session.output.contains("witan dashboard"))
    #expect(Session("replay", path(name)).code == .safety)
    let text = try folder.text(name)
    #expect(text.split(separator: "\n").filter { !$0.hasPrefix("#") }.count <= 5)
  }

  @Test func `a canary without a fork fails`() throws {
    let journal = #"""
      {"campaign":1,"profile":"canary","shard":1,"shards":1}
      {"seed":1,"replicas":4,"drawn":["twins"],"reached":[],"decided":9,"events":9,"safe":true,"live":true}

      """#
    let session = Session("campaign", "merge", try folder.write(journal, to: "a.jsonl"))
    #expect(session.code == .bad)
    #expect(session.output.contains("no fork found"))
  }

  /// A hostile journal: its counts overflow, and its texts contain control characters.
  private static let forks = #"""
    {"campaign":1,"profile":"default","shard":1,"shards":1}
    {"seed":1,"replicas":4,"drawn":[],"reached":[],"decided":18446744073709551615,"events":9,\#
    "safe":false,"live":true,"kind":"fork","detail":"\u001b[31mfork",\#
    "scenario":"# \u001b[31mred\nblocks 1\n"}
    {"seed":2,"replicas":4,"drawn":[],"reached":[],"decided":18446744073709551615,"events":9,\#
    "safe":false,"live":true,"kind":"fork","detail":"","scenario":""}

    """#

  @Test func `a hostile journal neither traps nor controls the terminal`() throws {
    let session = Session("campaign", "merge", try folder.write(Self.forks, to: "a.jsonl"))
    #expect(session.code == .safety)
    #expect(session.output.contains(#"\u{1b}[31mfork"#) && session.output.contains("  blocks 1\n"))
    #expect(!session.output.contains("\u{1B}"))
  }

  @Test func `a damaged line is reported, and the file isn't changed`() throws {
    let damaged = Self.forks.replacing(#""seed":1,"#, with: #""seed":7,"#)
    let file = try folder.write(damaged, to: "a.jsonl")
    for call in ["campaign --count 1 --out \(file)", "campaign merge \(file)"] {
      let session = Session(line: call)
      #expect(session.code == .usage)
      #expect(session.errors.contains("a.jsonl:2: the line is damaged"), "\(session.errors)")
      #expect(try folder.text("a.jsonl") == damaged)
    }
  }

  @Test func `a first line without a newline is completed`() throws {
    let first = String(try #require(Self.forks.split(separator: "\n").first))
    let file = try folder.write(first, to: "a.jsonl")
    #expect(Session("campaign", "--count", "1", "--out", file).code == .success)
    #expect(try folder.text("a.jsonl").hasPrefix("\(first)\n{"))
    #expect(Session("campaign", "merge", file).code == .success)
  }

  @Test func `violations are reported on a full disk`() throws {
    let journal = try folder.write(Self.forks, to: "a.jsonl")
    let run = try ProcessRun.onFullDisk(
      "campaign", "--count", "3", "--out", journal, "--save", path("."), "--shrink", "0")
    #expect(run.code == 3 && run.output.contains("  blocks 1\n"))
    #expect(run.errors.contains("warning: can't write to "), "\(run.errors)")
  }

  @Test func `a failure that can't be saved is reported`() throws {
    let journal = try folder.write(Self.forks, to: "a.jsonl")
    try FileManager.default.createDirectory(
      atPath: path("default-fork-1.scenario"), withIntermediateDirectories: false)
    let session = Session(
      line: "campaign --count 1 --out \(journal) --save \(path(".")) --shrink 0")
    #expect(session.code == .safety)
    #expect(session.output.contains("  blocks 1\n") && !session.output.contains("witan replay"))
    #expect(session.errors.contains("default-fork-1.scenario: can't create it: Is a directory"))
    // An invalid folder is refused before the run.
    let refused = Session("campaign", "--count", "1", "--save", journal)
    #expect(refused.code == .usage && refused.output == "")
  }

  @Test func `a seed always gives the same scenario`() throws {
    let shown = Session(line: "campaign --seed 9 --count 1 --dry-run")
    let among = Session(line: "campaign --seed 8 --count 3 --dry-run")
    #expect(among.output.contains(shown.output.dropFirst("# seed 9\n".count)))
    // Seeds wrap around.
    let last = Session(line: "campaign --seed \(UInt64.max) --count 2 --dry-run")
    #expect(last.output.hasPrefix("# seed \(UInt64.max)\n") && last.output.contains("\n# seed 0\n"))
  }

  @Test func `a campaign ends after its time`() throws {
    let session = campaign("--for 50ms --json")
    let count = try #require(try JSON(parsing: session.output)["scenarios"]?.unsigned)
    #expect((1..<10_000).contains(count))
  }

  @Test func `a scenario that outlasts the campaign is named with its command, and counts`() throws
  {
    let session = Session(line: "campaign --replicas 25 --seed 7 --jobs 1 --for 20ms --json")
    let command = "witan campaign --profile default --replicas 25 --seed 7 --count 1"
    #expect(session.errors.contains("seed 7 is still running; repeat it with \(command)\n"))
    #expect(try JSON(parsing: session.output)["scenarios"]?.unsigned == 1)
  }

  @Test func `states that weren't reached are listed`() {
    #expect(campaign("--count 1 --details").output.contains(#/false-state +never/#))
  }
}

struct ShrinkCommandTests {
  @Test func `a fork is shrunk, and a scenario that doesn't fail is refused`() throws {
    let folder = try TemporaryFolder()
    let small = folder.path("small.scenario")
    func write(_ text: String) throws -> String { try folder.write(text, to: "a.scenario") }
    let file = try write(
      "replicas 4\nseed 5\nadversary equivocating-leader on 0,1\n1s..2s crash 3\n")
    let session = Session("campaign", "shrink", file, "--out", small, "--runs", "60", "--json")
    #expect(session.code == .success)
    let json = try JSON(parsing: session.output)
    #expect(json["kind"]?.string == "fork")
    #expect((json["statements"]?.unsigned ?? 9) <= 3)
    #expect(Session("replay", small).code == .safety)
    let unsaved = Session("campaign", "shrink", file, "--out", "/nowhere/x", "--runs", "1")
    #expect(unsaved.code == .usage && unsaved.output.contains("adversary equivocating-leader"))
    let correct = Session("campaign", "shrink", try write("replicas 4\n"))
    #expect(correct.code == .usage && correct.errors.contains("it doesn't fail"))
    let late = try write("blocks 30\nlimit 3s\n1s.. crash 0,1\n")
    #expect(Session("simulate", "--scenario", late).code == .success)
    let refused = Session("campaign", "shrink", late)
    #expect(refused.code == .usage && refused.errors.contains(" of 30 blocks in time"))
  }

  @Test(.sweep) func `one twin does no harm, and two of four replicas fork`() throws {
    let one = Session(line: "campaign twins --rounds 2 --count 3 --json")
    #expect(one.code == .success)
    let json = try JSON(parsing: one.output)
    #expect(json["scenarios"]?.unsigned == 3)
    #expect(json["of"]?.unsigned == 640)
    #expect(json["violations"] == [])
    let two = Session(line: "campaign twins --rounds 2 --twins 2 --shrink 1 --out /nowhere/x")
    #expect(two.code == .safety)
    #expect(two.output.contains("adversary twins on"))
    #expect(two.errors.contains("warning: /nowhere/x: can't create it: No such file or directory"))
    #expect(Session(line: "campaign twins --rounds 16 --replicas 16").code == .usage)
  }
}
