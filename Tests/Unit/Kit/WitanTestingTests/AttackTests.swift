import Foundation
import Testing
import WitanTestSupport
import WitanTesting

/// A log whose behaviour each test changes.
private struct Log: StateMachine {
  var step: @Sendable (inout [UInt8], [UInt8], BlockHeader) -> Void = { state, new, _ in
    state += new
  }
  var appendsSnapshots = false
  var snapshot: [UInt8] = []

  mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    for operation in request.operations { step(&snapshot, operation, header) }
    return snapshot.suffix(4)
  }

  mutating func restore(_ new: [UInt8]) { snapshot = appendsSnapshots ? snapshot + new : new }
}

@Suite(.property { $0.isSaving = false }) struct AttackTests {
  @Test func `hash values differ in the second process`() async throws {
    let log = Log { state, new, _ in state = "\(new.hashValue)".utf8Bytes }
    try await examineAttack(log, operation: digit).expect("`hashValue`", operations: 1)
  }

  @Test func `state in a class instance is a side effect`() async throws {
    struct Shared: StateMachine {
      final class Box: @unchecked Sendable { var bytes: [UInt8] = [] }
      let box = Box()
      var snapshot: [UInt8] { box.bytes }
      func restore(_ snapshot: [UInt8]) { box.bytes = snapshot }
      func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
        box.bytes = request.operations[0]
        return []
      }
    }
    try await examineAttack(Shared(), operation: digit).expect("earlier copy", operations: 1)
  }

  @Test func `the entries of a map are compared`() async throws {
    struct Stamps: MapApplication {
      var state = StateMap()
      mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
        try? state.set([0], to: "\(request.operations.hashValue)".utf8Bytes)
        return []
      }
    }
    try await examineAttack(Stamps(), operation: digit).expect("`hashValue`", operations: 1)
  }

  @Test func `restore must replace the state`() async throws {
    try await examineAttack(Log(appendsSnapshots: true), operation: digit).expect(
      "state transfer", operations: 2)
  }

  @Test func `a malformed operation must not trap`() async throws {
    try await examineAttack(
      Log { state, new, _ in
        guard new.count > 7 else { trap("too short") }
        state = [new[7]]
      }, operation: amount
    )
    .expect("malformed operation [0, 0, 0, 0, 0, 0, 0]", operations: 1)
  }

  @Test(.cases(12)) func `options are checked`() async throws {
    try await examineAttack(Log(), .invariant("short") { $0.snapshot.count < 3 }, operation: digit)
      .expect("\"short\" doesn't hold after block 3", operations: 3)
    try await examineAttack(Log(), .model(Log { state, new, _ in state = new }), operation: digit)
      .expect("the model returned [[0]]", operations: 2)
    try await examineAttack(Log(), .commuting { _, _ in true }, operation: digit)
      .expect("[0] and [1] don't commute", operations: 2)
    try await examineAttack(Log(), .stateLimit(bytes: 1), operation: digit).expect(
      "has 2 bytes", operations: 2)
    try await examineAttack(Log(), .timeLimit(.nanoseconds(1)), operation: digit).expect(
      "`apply` took", operations: 1)
  }

  /// Only a second leader reaches the trap.
  private static let fragile = Log { _, _, header in
    if header.proposer != 0 { trap("new leader") }
  }

  @Test(.cases(8), .property { $0.shrinkingTime = .seconds(600) })
  func `a trap in a cluster is shrunk and replayed`() async throws {
    @Sendable func run() async throws -> PropertyReport {
      try await examineAttack(Self.fragile, operation: digit)
    }
    let report = try await run()
    report.expect("new leader", operations: 1)
    let failed = try #require(report.failures.first)
    #expect(failed.drawn.last?.split(separator: "\n").count ?? 99 <= 7, "\(report)")
    try await PropertyTrait.replay(#require(failed.token)).provideScope(
      for: #require(Test.current), testCase: nil
    ) {
      let again = try await run()
      #expect(again.failures.first?.drawn == failed.drawn)
    }
  }

  @Test func `own adversaries and checkers run in a scenario`() async throws {
    struct Mute: Adversary {
      func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {}
    }
    let log = Log { state, new, header in state = header.proposer == 0 ? new : [] }
    let text = await issues {
      try await attack(
        log, .adversary("mute", Mute()), .checker { NeverEmpty(context: $0) }, operations: [[1]],
        scenario: "blocks 1\nadversary mute on 0")
    }
    #expect(text.contains("the list is empty") && text.contains("      adversary mute on 0\n"))
    let file = try #require(text.firstMatch(of: /swift run witan dashboard (\S+)/)).1
    #expect(try String(contentsOfFile: String(file), encoding: .utf8).contains("VIOLATION_FOUND"))
  }

  @Test(.cases(2)) func `conditions change the scenarios`() async throws {
    struct Impossible: NetworkCondition {
      func apply(to scenario: inout Scenario, _ draw: inout Draw) { scenario.weights = [1] }
    }
    let report = try await examineAttack(Log(), .condition(Impossible()), operation: digit)
    #expect(report.description.contains("there is 1 weight"))
  }

  @Test func `invalid arguments throw`() async {
    let name = await issues {
      try await attack(Log(), .adversary("silent", LateVoter()), operation: digit)
    }
    #expect(name.hasPrefix("threw 'silent' can't name an adversary"))
    let text = await issues { try await attack(Log(), operations: [[1]], scenario: "loss 2") }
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
    configuration.application = SimulatedApplication("log", Log(), operations: [[1]])
    var run = try Run(configuration, blocks: 3)
    var observations: [Observation] = []
    run.run(until: .seconds(10), onObservations: { observations += $0 })
    var checker = run.oracle.linearisability
    #expect(checker.violations.isEmpty)
    for observation in observations { checker.observe(observation) }
    #expect(checker.violations.first?.kind == .linearisability)
  }
}
