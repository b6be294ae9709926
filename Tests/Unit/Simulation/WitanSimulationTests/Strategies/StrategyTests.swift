import Testing
import Witan
import WitanDraw
import WitanLedgerSimulation
import WitanText

@testable import WitanCampaigns
@testable import WitanSimulation

struct StrategyTests {
  private struct Sent {
    let message: Message
    let receiver: ReplicaID?
    let time: Micros

    var statement: Statement? { message.signed?.statement }
  }

  /// The messages of a machine in a run without violations. Semicolons separate statements.
  private static func sent(
    by node: Int = 1, _ text: String, for span: Micros = .milliseconds(500)
  ) throws -> [Sent] {
    var run = try Run(Scenario(parsing: text.replacing(";", with: "\n")), keepsLog: false)
    var sent: [Sent] = []
    run.pass(
      until: span,
      onObservations: { observations in
        for observation in observations where observation.node == node {
          guard case .sent(let message, let receiver) = observation.event else { continue }
          sent.append(Sent(message: message, receiver: receiver, time: observation.time))
        }
      })
    #expect(run.violations == [])
    return sent
  }

  private static func sent(_ kind: StatementKind, _ text: String) throws -> [Sent] {
    try sent(text).filter { $0.message.kind == kind }
  }

  // MARK: Text

  @Test(arguments: [
    "omit all on 0", "omit all-but-status on 0", "ignore pre-prepare,request on 0,1 towards 2",
    "delay commit by 110% on 1 while leading in view 2-3 towards backups",
    "alter checkpoint to next-sequence on 2 while checkpoint-due", "equivocate pre-prepare on 0",
    "present oldest on 3 towards leader", "replay latest status every 5ms on 1 towards laggards",
    "invent manifest every 1s on 0-2 while retired", "submit every 50ms on 0", "censor on 0",
  ])
  func `a rule is printed as it was written`(rule: String) throws {
    #expect(try Scenario(parsing: "adversary \(rule)").description == "adversary \(rule)\n")
  }

  @Test(arguments: [
    ("omit comit on 0", "did you mean commit?"), ("omit on 0", "give all, or some of"),
    ("delay all by 3s on 0", "like 75%"), ("alter all to nonsense on 0", "other-content"),
    ("replay oldest all every 1us on 0", "1ms"), ("omit all on 0 while asleep", "leading"),
    ("omit all on 0 towards leaders", "did you mean leader?"), ("omitt all on 0", "omit?"),
  ])
  func `an invalid rule is explained`(rule: String, remedy: String) {
    let error = #expect(throws: WitanError.self) { try Scenario(parsing: "adversary \(rule)") }
    #expect(error?.remedy.contains(remedy) == true, "\(String(describing: error))")
  }

  // MARK: Tactics

  @Test func `omitted messages aren't sent, and ignored ones get no answer`() throws {
    #expect(try !Self.sent(.prepare, "adversary omit commit on 1").isEmpty)
    #expect(try Self.sent(.commit, "adversary omit commit on 1").isEmpty)
    #expect(try Self.sent(.prepare, "adversary ignore pre-prepare on 1").isEmpty)
    #expect(try !Self.sent(.prepare, "adversary ignore pre-prepare on 1 towards 2").isEmpty)
  }

  @Test func `a replay repeats one message of each other member to the rest`() throws {
    let replayed = try Self.sent(.commit, "adversary replay oldest commit every 50ms on 1")
      .filter { $0.message.signed?.signer != 1 }
    #expect(Set(replayed.compactMap(\.message.signed?.signer)) == [0, 2, 3])
    #expect(replayed.allSatisfy { $0.statement?.sequence == 1 })
    #expect(replayed.allSatisfy { $0.receiver != $0.message.signed?.signer })
    let latest = try Self.sent(.commit, "adversary replay latest commit every 50ms on 1")
    #expect(latest.contains { $0.message.signed?.signer == 2 && $0.statement?.sequence == 3 })
  }

  /// Replica 1 never hears of the block. The coalition signs its prepare, which completes a quorum.
  @Test func `a coalition presents a certificate that none of its replicas has`() throws {
    let withholding = """
      replicas 7;view-timeout 200ms;adversary omit pre-prepare on 0,1 towards 5,6
      adversary ignore pre-prepare on 0,1
      """
    func locks(_ text: String) throws -> [Lock] {
      try Self.sent(text, for: .seconds(1)).flatMap { sent -> [Lock] in
        guard case .viewChange(let own) = sent.message, own.signer == 1 else { return [] }
        return own.body.locks
      }
    }
    #expect(try locks(withholding).isEmpty)
    #expect(try locks(withholding + ";adversary present oldest on 0,1").first?.view == 0)
    let latest = try locks(withholding + ";adversary present latest on 0,1 from 600ms")
    #expect(latest.first?.view == 1)
  }

  // MARK: Conditions and combinations

  @Test func `each rule acts on the results of the earlier ones`() throws {
    let (alter, omit) = (
      "adversary alter commit to next-view on 1", "adversary omit commit on 1 in view 1"
    )
    #expect(try Self.sent(.commit, "\(alter);\(omit)").isEmpty)
    let commits = try Self.sent(.commit, "\(omit);\(alter)")
    #expect(!commits.isEmpty && commits.allSatisfy { $0.statement?.view == 1 })
  }

  @Test func `delays add up`() throws {
    func finality(_ rules: Int) throws -> Micros? {
      let rule = "adversary delay pre-prepare by 2% on 0\n"
      let scenario = try Scenario(parsing: "blocks 1\n" + String(repeating: rule, count: rules))
      var run = try Run(scenario, keepsLog: false)
      run.run(until: .seconds(2))
      return run.lastDecision
    }
    #expect(try finality(2) == finality(0).map { $0 + .milliseconds(80) })
  }

  @Test func `each rule wakes at its own interval`() throws {
    let sent = try Self.sent(
      "adversary invent chunk every 100ms on 1;adversary invent evidence every 250ms on 1")
    #expect(sent.count { $0.message.kind == .chunk } == 5)
    #expect(sent.count { $0.message.kind == .evidence } == 2)
  }

  @Test func `a rule acts only in its phase, and only towards its target`() throws {
    #expect(try !Self.sent(.commit, "adversary omit commit on 1 while leading").isEmpty)
    #expect(try Self.sent(.commit, "adversary omit commit on 1 while following").isEmpty)
    let commits = try Self.sent(.commit, "adversary omit commit on 1 towards backups")
    #expect(Set(commits.map(\.receiver)) == [0])
    let due = try Self.sent(.commit, "checkpoint 3;adversary omit commit on 1 while checkpoint-due")
    #expect(due.prefix(2).map(\.statement?.sequence) == [1, 2])
    #expect(!due.contains { $0.statement?.sequence == 3 })
  }

  @Test func `a rule can wait for a replica to fall behind`() throws {
    let rule = "adversary invent chunk every 10ms on 1 towards laggards"
    #expect(try Self.sent(.chunk, rule).isEmpty)
    let sent = try Self.sent("\(rule);0us.. cut 0-2 -> 3", for: .seconds(2))
    #expect(Set(sent.filter { $0.message.kind == .chunk }.map(\.receiver)) == [3])
  }

  @Test func `retired members are correct until they leave`() throws {
    let scenario = try Scenario(
      parsing: """
        reserve 3
        checkpoint 2
        window 4
        epoch 4
        50ms reconfigure 3 4 5 6
        adversary invent manifest every 100ms on 0-2 while retired
        """)
    #expect(scenario.isWithinFaultBound)
    var run = try Run(scenario, keepsLog: false)
    run.pass(until: .milliseconds(200))
    #expect(run.cluster.faulty.isEmpty && run.cluster.machines[0].misbehaviour.isEmpty)
    run.pass(until: .milliseconds(1_500))
    #expect(run.cluster.faulty == [0, 1, 2] && run.cluster.machines[0].misbehaviour.fabricated > 0)
    #expect(run.violations == [])
  }

  @Test func `a rule is shrunk to the messages that matter`() throws {
    let scenario = try Scenario(
      parsing: """
        adversary submit every 10ms on 0
        adversary replay oldest prepare,commit,status every 2ms on 0 while leading towards backups
        """)
    var shrinker = ScenarioShrinker(scenario, kind: .liveness, budget: 100) { candidate in
      candidate.adversaries.contains { $0.tactic?.kinds?.contains(.commit) ?? false }
    }
    shrinker.shrink()
    #expect(
      shrinker.best.adversaries.map(\.tactic) == [.replay(.oldest, [.commit], every: .seconds(1))])
    #expect(shrinker.best.adversaries.allSatisfy { $0.trigger == .always && $0.target == nil })
  }

  @Test func `campaigns draw every tactic, phase and target`() {
    let rules = (1...300 as ClosedRange<UInt64>).flatMap { seed in
      var draw = Draw(seed: seed)
      return Scenario(drawing: &draw, profile: .strategies).adversaries
    }
    #expect(Set(rules.compactMap(\.tactic?.verb)) == Set(Tactic.verbs))
    #expect(Set(rules.compactMap(\.trigger.phase)) == Set(Trigger.Phase.allCases))
    #expect(Set(rules.compactMap(\.target)) == Set(AdversaryRole.Target.allCases))
  }
}
