import Testing
import WitanTestSupport

@testable import WitanCommand
@testable import WitanText

struct SearchCommandTests {
  private let folder: TemporaryFolder

  init() throws { folder = try TemporaryFolder() }

  @Test(.sweep) func `a search reports a delay with its scenario, whatever the number of threads`()
    throws
  {
    let cluster = try folder.write("blocks 2\nview-timeout 300ms\n", to: "cluster.scenario")
    func search(_ options: String) throws -> JSON {
      let session = Session(
        line: "campaign search liveness --scenario \(cluster) --count 40 --json \(options)")
      #expect(session.code == .success, "\(session.errors)")
      return try JSON(parsing: session.output)
    }
    let json = try search("--jobs 1 --shrink 10")
    #expect(json["scenarios"]?.unsigned == 40 && json["violation"] == .null)
    #expect(json["delayMillis"]?.unsigned ?? 0 >= 300)
    let saved = try search("--jobs 3 --shrink 10 --save \(folder.path("."))")
    #expect(saved["scenario"] == json["scenario"] && saved["situations"] == json["situations"])
    #expect(try folder.text("search-liveness-4-1.scenario") == json["scenario"]?.string)
    #expect(Session("replay", folder.path("search-liveness-4-1.scenario")).code == .success)
  }

  @Test(.sweep) func `a search begins with the given attack, if that is within the fault bound`()
    throws
  {
    func search(from rule: String, count: Int = 1) throws -> Session {
      let file = try folder.write(
        "blocks 2\nview-timeout 300ms\nadversary \(rule)\n", to: "a.scenario")
      return Session(
        line: "campaign search liveness --scenario \(file) --count \(count) --shrink 0 --json")
    }
    let given = try JSON(parsing: search(from: "slow-leader on 0").output)
    #expect(given["scenario"]?.string?.hasSuffix("adversary slow-leader on 0\n") == true)
    let delay = try #require(given["delayMillis"]?.unsigned)
    let continued = try JSON(parsing: search(from: "slow-leader on 0", count: 20).output)
    #expect(delay >= 200 && continued["delayMillis"]?.unsigned ?? 0 > delay)
    let excessive = try search(from: "slow-leader on 0,1")
    #expect(excessive.code == .usage && excessive.errors.contains("exceed the fault bound"))
  }

  @Test(arguments: [
    ("search speed", "liveness"), ("search safety --shard 1/2", "there is no option --shard"),
    ("--replicas 7 --faulty 3", "7 replicas can't tolerate 3"),
    ("--loss 0.3..0.1", "lower end first"),
    ("search liveness --replicas 7 --scenario a", "remove --replicas"),
  ])
  func `contradictory options are refused`(options: String, error: String) {
    let session = Session(line: "campaign \(options)")
    #expect(session.code == .usage && session.errors.contains(error), "\(session.errors)")
  }

  @Test func `costs are stored in scenarios, and --free removes them`() throws {
    let call = "campaign --profile strategies --count 1 --dry-run"
    #expect(Session(line: call).output.contains("costs sign:27us"))
    #expect(!Session(line: call + " --free").output.contains("costs"))
    let file = try folder.write("blocks 1\ncosts measured\ncores 1\n", to: "a.scenario")
    func finality(_ option: String) throws -> Double? {
      let session = Session(line: "simulate --scenario \(file) --json \(option)")
      return try JSON(parsing: session.output)["finalityMillis"]?["max"]?.real
    }
    #expect(try #require(try finality("")) > #require(try finality("--free")))
  }

  @Test(.sweep) func `the audits of forks convict the guilty`() throws {
    let session = Session(line: "campaign --profile forks --count 3 --shrink 0 --json")
    #expect(session.code == .success)
    #expect(try JSON(parsing: session.output)["forks"]?.unsigned ?? 0 > 0)
    let journal = #"""
      {"campaign":1,"profile":"forks","shard":1,"shards":1}
      {"seed":1,"replicas":4,"drawn":[],"reached":[],"decided":9,"events":9,"safe":false,\#
      "live":true,"kind":"unaccountable","detail":"","scenario":""}

      """#
    #expect(Session("campaign", "merge", try folder.write(journal, to: "a.jsonl")).code == .safety)
  }

  @Test func `shrinking keeps the violation that the file or --kind names`() throws {
    let fork = "blocks 6\nlimit 2s\nclients 2\ncheckpoint 2\nwindow 4\nadversary twins on 0,1\n"
    func shrink(_ text: String, _ option: String = "") throws -> Session {
      Session(
        line: "campaign shrink \(try folder.write(text, to: "a.scenario")) --runs 2 \(option)")
    }
    #expect(try shrink(fork).output.hasPrefix("# fork at #"))
    let other = try shrink(fork, "--kind state")
    #expect(other.output.hasPrefix("# state at #"), "\(other.errors)")
    let named = try shrink("# state on r2, 1 s: it differs\n" + fork)
    #expect(named.output.hasPrefix("# state at #"))
    let absent = try shrink(fork, "--kind memory")
    #expect(absent.code == .usage && absent.errors.contains("give --kind fork"))
  }
}
