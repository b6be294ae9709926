import Foundation
import Testing
import WitanTestSupport
import WitanTesting

/// A log whose behaviour each test changes.
private struct Log: ReplicatedApplication {
  static let settings = Settings(name: "log")
  static let text = Row<[UInt8]>("text")
  var step: @Sendable (inout [UInt8], [UInt8]) -> Void = { $0 += $1 }

  func apply(_ bytes: [UInt8], in tx: inout Transaction) throws -> [UInt8] {
    try tx.update(Self.text, default: []) { step(&$0, bytes) }.suffix(4)
  }
}

/// Notices a change of the leader, which only a cluster has.
private struct Leaders: ReplicatedApplication {
  static let settings = Settings(name: "leaders")
  var isFragile = false
  var proposer: ReplicaID = 0

  mutating func begin(_ block: BlockInput, in tx: inout Transaction) {
    proposer = block.header.proposer
  }
  func charge(_ request: Request, in tx: inout Transaction) {}
  func deadline(in state: Snapshot) -> Timestamp? { nil }

  func apply(_ command: Done, in tx: inout Transaction) -> String {
    if isFragile, proposer != 0 { trap("new leader") }
    return proposer == 0 ? "first" : ""
  }
}

private func digit(_ draw: inout Draw, _: Sandbox<Log>) -> Step<Log> {
  Step(by: "ada", [draw.integer(in: 0...9)])
}

private struct Census: ReplicatedApplication {
  enum Command: Codable { case register, count }
  static let settings = Settings(name: "census")
  static let people = Table<UInt64, Done>("people")
  var trustsItsRows = false

  func apply(_ command: Command, in tx: inout Transaction) throws -> Int {
    guard command == .register else {
      return try tx[Self.people.all, limit: .max].count { _ in true }
    }
    let row = Self.people[tx.block.rawValue]
    if (try? tx.set(row, to: Done())) == nil, trustsItsRows { trap("the write has failed") }
    return 1
  }
}

@Suite(.property { $0.isSaving = false }) struct AttackTests {
  @Test func `hash values differ in the second process`() async throws {
    let log = Log { state, new in state = "\(new.hashValue)".utf8Bytes }
    try await examineAttack(log).expect("`hashValue`", steps: 1)
  }

  @Test func `a malformed command must not trap`() async throws {
    let log = Log { state, new in
      guard let first = new.first else { trap("too short") }
      state = [first]
    }
    try await examineAttack(log, step: digit).expect("malformed command []", steps: 1)
  }

  @Test(.cases(12)) func `a command whose cost grows with the state is named`() async throws {
    let lines = try await examineAttack(Census()).distribution.filter { $0.contains("cost") }
    #expect(lines.map { $0.contains("grows with the state") } == [false, true], "\(lines)")
  }

  @Test func `a command must not trap when its budget runs out`() async throws {
    try await examineAttack(Census(trustsItsRows: true)).expect("not `try!` or `try?`", steps: 1)
  }

  @Test(.cases(12)) func `invariants, models, commutation and limits are checked`() async throws {
    let cases: [(Check<Log>, String, Int)] = [
      (.invariant("short") { $0[Log.text, default: []].count < 3 }, "\"short\" doesn't hold", 3),
      (.model(Log { $0 = $1 }), "but the model returned", 2),
      (.commuting { _, _ in true }, "don't commute", 2),
      (.stateLimit(bytes: Log.text.key.count + 2), "are allowed", 2),
      (.timeLimit(.nanoseconds(1)), "the last step took", 1),
    ]
    for (check, explanation, steps) in cases {
      try await examineAttack(Log(), check, step: digit).expect(explanation, steps: steps)
    }
  }

  @Test(.cases(4), .property { $0.shrinkingTime = .seconds(600) })
  func `a trap in a cluster is shrunk and replayed`() async throws {
    @Sendable func run() async throws -> PropertyReport {
      try await examineAttack(Leaders(isFragile: true))
    }
    let report = try await run()
    report.expect("new leader", steps: 1)
    let failed = try #require(report.failures.first)
    #expect(failed.drawn.last?.split(separator: "\n").count ?? 99 <= 8, "\(report)")
    try await PropertyTrait.replay(#require(failed.token)).provideScope(
      for: #require(Test.current), testCase: nil
    ) {
      let again = try await run()
      #expect(again.failures.first?.drawn == failed.drawn)
    }
  }

  @Test func `a fork under an application is told as a story`() async throws {
    let text = await issues {
      try await attack(
        Log(), steps: [Step(by: "ada", [1])],
        scenario: "blocks 1\nadversary equivocating-leader on 0,1")
    }
    #expect(text.contains("What happened at #1 (* is Byzantine):"), "\(text)")
    #expect(text.matches(of: /r[23] +DECIDED \w{8}, on the commits of r0\* r1\*/).count == 2)
  }

  @Test func `own adversaries and checkers run in a scenario`() async throws {
    struct Mute: Adversary {
      func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {}
    }
    let text = await issues {
      try await attack(
        Leaders(), .adversary("mute", Mute()), .checker { NeverEmpty(context: $0) },
        steps: [Step(by: "ada", Done())],
        scenario: "blocks 1\nadversary mute on 0")
    }
    #expect(text.contains("the list is empty") && text.contains("adversary mute on 0"))
    let file = try #require(text.firstMatch(of: /swift run witan dashboard (\S+)/)).1
    #expect(try String(contentsOfFile: String(file), encoding: .utf8).contains("VIOLATION_FOUND"))
  }

  @Test(.cases(2)) func `conditions change the scenarios`() async throws {
    struct Impossible: NetworkCondition {
      func apply(to scenario: inout Scenario, _ draw: inout Draw) { scenario.weights = [1] }
    }
    let report = try await examineAttack(Log(), .condition(Impossible()))
    #expect(report.description.contains("there is 1 weight"))
  }

  @Test func `invalid arguments throw`() async {
    let name = await issues {
      try await attack(Log(), .adversary("silent", LateVoter()))
    }
    #expect(name.hasPrefix("threw 'silent' can't name an adversary"))
    let text = await issues { try await attack(Log(), steps: [], scenario: "loss 2") }
    #expect(text.hasPrefix("threw"))
  }

  @Test func `random scenarios have 4 to 13 replicas and use the catalogue`() throws {
    let catalogue = Catalogue(
      applications: [SimulatedApplication("log", Log()) { [$0.integer(in: 0...9)] }],
      adversaries: [.init("late-voter", LateVoter())])
    var draw = Draw(seed: 1)
    let all = (0..<600).map { _ in Scenario(drawing: &draw, in: catalogue) }
    #expect(Set(all.map(\.replicas)) == Set(4...13))
    let scenario = try #require(all.first { $0.description.contains("late-voter") })
    #expect(try Scenario(parsing: scenario.description, in: catalogue) == scenario)
    let trial = try Trial(of: scenario)
    #expect(trial.verdict == nil && trial.decided >= 8)
  }

  @Test func `a request can't precede one that had finished before it began`() throws {
    var configuration = Cluster.Configuration()
    configuration.application = SimulatedApplication("log", Log(), commands: [[1]])
    var run = try Run(configuration, blocks: 3)
    var observations: [Observation] = []
    run.run(until: .seconds(10), onObservations: { observations += $0 })
    var checker = run.oracle.linearisability
    #expect(checker.violations.isEmpty)
    for observation in observations { checker.observe(observation) }
    #expect(checker.violations.first?.kind == .linearisability)
  }
}
