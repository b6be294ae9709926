import Foundation
import Testing
import Witan
import WitanDraw
import WitanLedgerSimulation
import WitanTestSupport

@testable import WitanCampaigns
@testable import WitanSimulation

struct TrialTests {
  private func trial(_ text: String) throws -> Trial {
    try Trial(of: Scenario(parsing: text))
  }

  // A member must not end after an upgrade that it lacks, with the only certificate of the next epoch.
  @Test func `an upgrade among changing members makes progress`() throws {
    let trial = try trial(
      """
      replicas 4
      reserve 1
      validation-time uniform:0us..120ms
      latency fixed:2ms
      checkpoint 1
      epoch 3
      batch-delay 0s
      certification-delay 0s
      0us install 2
      0us reconfigure 1*
      18ms set revision 2
      3ms install 0,3
      301ms.. crash 2
      193ms reconfigure 0 1 3 4
      """)
    #expect(trial.verdict == nil && trial.decided >= 6)
  }

  @Test func `a cluster without faults decides and comes to rest`() throws {
    let trial = try trial("certification-delay 0s")
    #expect(trial.verdict == nil)
    #expect(trial.decided >= 20)
    // A status can overtake the votes that its sender still lacks, and is answered with a decision.
    #expect(trial.reached.all.filter { $0 != .decisionSent } == [.decided, .settled])
  }

  @Test(
    .sweep,
    arguments: [
      ("batch 1\nclients 4", [Milestone.pipelined]),
      ("0us..5s crash 0", [.viewOpened, .leaderIdle, .crash, .restart]),
      ("150ms..9s crash 0\n400ms..9s cut 2,3 -> 1", [.viewChangesInARow]),
      ("checkpoint 4\nwindow 8\n300ms..5s crash 3", [.checkpoint, .stateTransfer]),
      ("checkpoint 4\nwindow 8\n900ms..2s crash 2", [.restartFromState]),
      (
        "checkpoint 4\nwindow 8\nepoch 8\nreserve 1\n100ms reconfigure 0 1 2 3 4",
        [.epoch, .membersChanged]
      ),
      ("adversary equivocating-leader on 0", [.evidence]),
      ("adversary invalid-blocks on 0", [.blockRefused]),
      ("application ledger\nsolver simulated\noperations 1\nblocks 10", [.claimPaid]),
      (
        "application ledger\nsolver simulated\noperations 1\nblocks 8\nreplicas 7\nview-timeout 300ms\n"
          + "adversary invalid-blocks on 0\nadversary wrong-verdicts on 1 in coalition 1",
        [.falseVote, .blockRefused]
      ),
      ("100ms..1s full-disk 1", [.diskFull]),
      ("300ms flip 1\n301ms..400ms crash 1", [.diskDamaged]),
      // Two blocks are pending, and the request in the second is valid only in the first.
      ("clients 2\nbatch 1\ncheckpoint 1\nwindow 2\nhorizon 2", [.requestExpired]),
      // A client that pauses that long needs a new session.
      ("clients 2\ncheckpoint 2\nwindow 4\nhorizon 16\nsessions 1\nblocks 40", [.sessionEvicted]),
      ("checkpoint 2\nwindow 4\n900ms damage 2", [.stateDamaged, .stateTransfer]),
      (
        "entries 200\ncheckpoint 1\nwindow 2\nblocks 30\n0us..1s crash 3\n1s..3s slow-disk 3 200ms",
        [.longTransfer]
      ),
    ])
  func `milestones are detected`(text: String, milestones: [Milestone]) throws {
    // Adversaries choose among their tricks at random.
    var missing = milestones
    for seed in 1...24 where !missing.isEmpty {
      let trial = try trial("\(text)\nseed \(seed)")
      #expect(trial.verdict == nil)
      missing.removeAll(where: trial.reached.contains)
    }
    #expect(missing == [])
  }

  @Test func `the final requests don't count as milestones`() throws {
    // The leader only serves false states, and is silent at the end.
    let trial = try trial("adversary forge manifest,chunk on 0")
    #expect(trial.verdict == nil)
    #expect(!trial.reached.contains(.viewOpened))
  }

  @Test func `more clients than sessions cause no violation`() throws {
    let trial = try trial(
      "clients 6\nsessions 3\ncheckpoint 1\nwindow 2\nhorizon 16\nblocks 40\n500ms..900ms crash 2,3"
    )
    #expect(trial.verdict == nil && trial.decided >= 40)
    #expect(trial.reached.contains(.sessionEvicted))
  }

  @Test func `a trial ends at the violation that it seeks`() throws {
    let scenario = try Scenario(
      parsing: "limit 3s\nseed 5\nadversary equivocating-leader on 0,1\n1s..2s crash 3")
    let (whole, sought) = (try Trial(of: scenario), try Trial(of: scenario, seeking: .fork))
    #expect(sought.violations.contains { $0.kind == .fork })
    #expect(sought.events < whole.events)
    // There is no violation of another kind.
    #expect(try Trial(of: scenario, seeking: .liveness).events == whole.events)
  }

  @Test(.sweep) func `trials are deterministic`() throws {
    var draw = Draw(seed: 12)
    let scenario = Scenario(drawing: &draw)
    let (first, second) = (try Trial(of: scenario), try Trial(of: scenario))
    #expect(first.events == second.events)
    #expect(first.reached == second.reached)
    #expect(first.span == second.span)
  }

  @Test func `a trial that is unsafe within the fault bound doesn't wait for rest`() throws {
    struct Objector: Checker {
      var context: CheckerContext
      var findings = Findings()

      mutating func observe(_ observation: Observation) {
        findings.add(.invariant, at: observation, detail: "")
      }
    }
    let trial = try Trial(of: Scenario(parsing: "blocks 1")) { [Objector(context: $0)] }
    #expect(trial.verdict?.kind == .invariant && !trial.reached.contains(.settled))
  }

  /// Shrunk scenarios from campaigns. Each failed once. `.ci/run` replays all of them.
  @Test(
    arguments: FoundScenario.all.filter { isSweeping || $0.name == "state-from-unknown-members" })
  func `scenarios that failed once still pass`(
    _ found: FoundScenario
  )
    throws
  {
    let scenario = try Scenario(parsing: found.text)
    #expect(!scenario.story.isEmpty, "it doesn't say what it is about")
    let trial = try Trial(of: scenario)
    #expect(trial.verdict == nil)
    // Endless work is a fault, too. The usual work grows with the square of the members.
    #expect(trial.events < max(300_000, 2_000 * UInt64(scenario.replicas * scenario.replicas)))
  }
}

/// A scenario in the folder `Found`.
struct FoundScenario: CustomTestStringConvertible {
  let name: String
  let text: String

  var testDescription: String { name }

  static let all: [FoundScenario] = {
    let folder = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Found")
    let files =
      (try? FileManager.default.contentsOfDirectory(at: folder, includingPropertiesForKeys: nil))
      ?? []
    return files.filter { $0.pathExtension == "scenario" }.map {
      FoundScenario(
        name: $0.deletingPathExtension().lastPathComponent,
        text: (try? String(contentsOf: $0, encoding: .utf8)) ?? "")
    }.sorted { $0.name < $1.name }
  }()
}
