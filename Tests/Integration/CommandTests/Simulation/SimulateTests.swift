import Foundation
import Testing
import WitanLedgerSimulation
import WitanTestSupport

@testable import Witan
@testable import WitanCommand
@testable import WitanLaboratory
@testable import WitanProgram
@testable import WitanSimulation
@testable import WitanText

struct SimulateTests {
  // MARK: Correct runs

  @Test func `--json prints one object with all documented fields`() throws {
    let session = Session(
      line: "simulate --json --solver simulated --seed 7 --replicas 7 --faulty 2 --adversary silent"
    )
    #expect(session.code == .success)
    #expect(session.errors == "")
    #expect(session.output.filter(\.isNewline).count == 1)
    let result = try RunResult(session)
    #expect((result.seed, result.replicas, result.faulty) == (7, 7, 2))
    #expect(result.adversaries == ["silent"])
    #expect(result.decided >= 20 && result.safe && result.live && result.reasons.isEmpty)
    #expect(result.suspicions > 0 && result.views > 1)
    #expect(result.messages > 0 && result.bytes > result.messages)
    #expect(result.digest.count == 64 && result.stateRoots.count == 7)
    #expect(result.violations.isEmpty && result.evidence.isEmpty)
    let finality = result.finalityMillis
    #expect(finality.p50 ?? 0 > 0)
    #expect(finality.p50 ?? 0 <= finality.p99 ?? 0 && finality.p99 ?? 0 <= finality.max ?? 0)
  }

  @Test(.sweep) func `the output depends only on the seed and options`() {
    func lines(_ seed: Int) -> [Substring] {
      let options = "--latency uniform:5ms..60ms --loss 0.05 --crash 1@200ms..1s --blocks 6"
      return Session(line: "simulate \(options) --seed \(seed)").output.split(separator: "\n")
        .filter { !$0.hasPrefix("wall") }
    }
    #expect(lines(5) == lines(5))
    #expect(lines(5) != lines(6))
  }

  @Test func `a partition without a quorum halts progress until it heals`() throws {
    let result = try RunResult(of: "--solver simulated --partition 500ms..5s:0,1|2,3 --blocks 20")
    #expect(result.safe && result.live && result.decided >= 20)
    #expect(result.virtualMillis > 5_000)
  }

  @Test func `Z3 checks claims in short runs, and a model in long ones`()
    throws
  {
    let small = Session(line: "simulate --blocks 2")
    #expect(small.output.contains("checked by each replica with Z3 "))
    #expect(Session(line: "simulate --blocks 2000 --limit 200ms").output.contains("a model of Z3"))
    #expect(
      Session(line: "simulate --blocks 2 --solver simulated").output.contains("a model of Z3"))
    #expect(!Session(line: "simulate --blocks 2 --solver none").output.contains("checked by"))
    let wrong = Session(line: "simulate --application store --solver real")
    #expect(
      wrong.code == .usage && wrong.errors.contains("--solver real: "))
  }

  @Test(.sweep) func `clients of many replicas receive certified answers`() throws {
    let result = try RunResult(
      of: "--solver none --replicas 25 --latency uniform:20ms..90ms --blocks 24")
    #expect(result.live && result.decided >= 24)
    #expect(result.virtualMillis < 20_000)
  }

  // MARK: Failing runs

  @Test(arguments: ["equivocating-leader", "twins"], [4, 7].sweep(every: 2))
  func `one faulty replica too many forks the network, and only faulty ones are convicted`(
    _ adversary: String, _ replicas: Int
  ) throws {
    let faulty = (replicas - 1) / 3 + 1
    let line = "simulate --json --replicas \(replicas) --faulty \(faulty) --adversary \(adversary)"
    let session = Session(line: "\(line) --blocks 5 --limit 20s")
    #expect(session.code == .safety)
    #expect(session.errors.contains("(faulty replicas: \(faulty), tolerated: \(faulty - 1))"))
    let result = try RunResult(session)
    #expect(result.violations.contains { $0.kind == "fork" && $0.sequence > 0 })
    #expect(Set(result.evidence.map(\.culprit)).count >= faulty)

    var scenario = Scenario()
    (scenario.application, scenario.solver) = (.ledger, .real)
    scenario.replicas = replicas
    let cluster = try Cluster(scenario.configuration)
    let verifier = Verifier(genesis: cluster.genesis, scheme: cluster.scheme)
    for found in result.evidence {
      #expect(found.culprit < faulty)
      let bytes = try #require([UInt8](hex: found.bytes))
      try Evidence(decoding: bytes).verify(by: verifier)
    }
  }

  @Test func `a fork is reported with evidence`() {
    let text = Session(line: "simulate --faulty 2 --adversary equivocating-leader").output
    #expect(text.contains("\nsafe          no: "))
    #expect(text.contains("\n  fork at #1 on r2, "))
    #expect(text.contains("\nEvidence:\n  r0 "))
    #expect(text.contains("by an audit of the journals\n"))
  }

  @Test func `the report distinguishes a standstill from a short limit`() throws {
    let session = Session(line: "simulate --crash 0,1@1s --limit 20s")
    #expect(session.code == .success)
    let text = session.output.replacing("\n    ", with: " ")
    #expect(text.contains("live          yes on a repaired network, but blocks were missing"))
    #expect(text.contains("\nWhere the request of c0 is stuck:"))
    let result = try RunResult(of: "--crash 0,1@1s --limit 20s")
    #expect(result.safe && result.live)
    #expect(result.stall?.lines.contains { $0.who == "r0 r1" && $0.text == "down" } == true)
    #expect(!text.contains("still being decided"))
    let short = Session(line: "simulate --blocks 1000 --limit 2s")
    #expect(short.code == .success)
    #expect(short.output.contains("Blocks were still being decided; give a longer --limit"))
  }

  @Test func `too many silent replicas prevent progress`() {
    let session = Session(line: "simulate --faulty 2 --limit 10s")
    #expect(session.code == .success)
    #expect(session.output.contains("live          not demanded: "))
    #expect(session.output.contains("Progress isn't guaranteed (faulty replicas: 2, tolerated: 1)"))
  }

  @Test func `a cluster that decides all blocks and then stops isn't live`() throws {
    let scenario = try Scenario(parsing: "clients 2\nblocks 2\ncheckpoint 1\nwindow 2")
    var run = try Run(scenario)
    let outcome = run.complete(scenario)
    #expect(outcome.isComplete)
    // The ledger refuses all operations of the store.
    let ledgers = try Cluster(Scenario(parsing: "application ledger").configuration)
    for machine in 0..<4 {
      run.cluster.machines[machine].host.hosted = HostedApplication(
        ledgers.machines[machine].host.application)
    }
    let sink = MemorySink()
    let output = Output(of: "", SharedOptions(), in: Environment(output: sink, errors: sink))
    let code = try RunReporter(
      scenario: scenario, traces: false, output: output, laboratory: .witan
    ).complete(&run)
    #expect(code == .liveness)
    #expect(sink.text.contains("\nlive          no: "))
  }

  @Test(.enabled(if: FileManager.default.fileExists(atPath: "/dev/full")))
  func `a fork is reported even if its files can't be written`() throws {
    let folder = try TemporaryFolder()
    try FileManager.default.createSymbolicLink(
      atPath: folder.path("full.csv"), withDestinationPath: "/dev/full")
    let line = "simulate --faulty 2 --adversary equivocating-leader --blocks 5 --limit 20s"
    let session = Session(
      line: "\(line) --events \(folder.path("full.csv"))")
    #expect(session.code == .safety)
    #expect(session.output.contains("\nsafe          no: "))
    #expect(session.errors.contains("full.csv: can't write it: No space left on device; "))
  }

  // MARK: Text

  @Test(.sweep) func `a table lists faulty replicas and their convictions`() throws {
    let text = Session(line: "simulate --solver simulated --adversary equivocating-leader").output
    let table = try #require(text.split(separator: "\n\n").last { $0.hasPrefix("faulty") })
    let row = try #require(table.split(separator: "\n").dropFirst().first)
    #expect(row.hasPrefix("r0      equivocating-leader  "))
    #expect(row.contains(" injected, ") && row.contains("  at "))
    let silent = Session(line: "simulate --solver simulated --adversary silent").output
    #expect(silent.contains("\nr0      silent     ") && silent.contains(" withheld  "))
    #expect(silent.contains("  no\n"))
    #expect(!Session(line: "simulate --blocks 2").output.contains("faulty  "))
  }

  @Test func `the counts of messages add up to the total`() throws {
    let text = Session(line: "simulate --crash 0@1s..4s --details").output
    let table = try #require(text.split(separator: "\n\n").last { $0.hasPrefix("messages") })
    var counts: [String: Int] = [:]
    for line in table.split(separator: "\n").dropFirst() {
      let words = line.split(separator: " ").map(String.init)
      let index = try #require(words.firstIndex { $0.first?.isNumber == true })
      let name = words[..<index].joined(separator: " ")
      counts[name] = Int(words[index].replacing(",", with: ""))
    }
    let all = counts.removeValue(forKey: "total")
    #expect(all == counts.values.reduce(0, +))
    #expect(counts.keys.contains("view-change") && counts.keys.contains("pre-prepare"))
  }

  @Test func `long series of blocks are shortened`() {
    let text = Session(line: "simulate --application store --blocks 40").output
    #expect(text.contains("   #24 "))
    #expect(!text.contains(" #30 "))
    #expect(text.contains(" more\n"))
    #expect(text.contains("   #40 "))
    let flooded = Session(line: "simulate --adversary flooding-peer --blocks 2").output
    #expect(flooded.split(separator: "\n").count < 90)
  }

  @Test func `progress is printed only on terminals, and erased`() {
    let line = "simulate --application store --blocks 40"
    let session = Session(line: line, errorsAreTerminal: true)
    #expect(session.errors.contains("\rdeciding  ░"))
    #expect(session.errors.hasSuffix("\r\u{1B}[K"))
    #expect(Session(line: line).errors == "")
  }

  @Test func `options without effect result in a warning`() {
    let few = Session(line: "simulate --blocks 2 --faulty 1 --adversary silent,twins")
    #expect(few.errors.contains("warning: --faulty is too small: no replica plays twins"))
    let idle = Session(line: "simulate --blocks 2 --crash 1@5s..6s")
    #expect(idle.code == .success)
    #expect(idle.errors.contains("note: all 2 blocks were decided by "))
    #expect(idle.errors.contains("before 5s..6s crash 1; ask for more blocks"))
  }

  @Test func `all adversaries can be listed`() {
    let text = Session(line: "simulate --adversary list").output
    let lines = Session(line: "simulate --adversary list --json").output.split(separator: "\n")
    #expect(lines.count == Adversaries.all.count)
    for (role, line) in zip(Adversaries.all, lines) {
      #expect(text.contains("\n\(role.name) "))
      #expect(line.hasPrefix(#"{"name":"\#(role.name)","sentence":""#))
    }
    for line in text.split(separator: "\n") { #expect(line.displayWidth <= 96) }
  }
}

extension StringProtocol {
  fileprivate var displayWidth: Int { String(self).displayWidth }
}

extension [UInt8] {
  fileprivate init?(hex: String) {
    self = []
    var rest = hex.utf8[...]
    while let high = rest.popFirst(), let low = rest.popFirst() {
      guard let byte = UInt8(String(decoding: [high, low], as: UTF8.self), radix: 16) else {
        return nil
      }
      append(byte)
    }
  }
}
