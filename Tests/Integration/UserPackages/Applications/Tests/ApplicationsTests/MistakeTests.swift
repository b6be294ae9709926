import Testing
import WitanTesting

@Suite(.serialized, .property { $0.isSaving = false }) struct MistakeTests {
  @Test func `the order of a dictionary`() async throws {
    try await examineAttack(Poll(), operation: digit).expect(
      "order of a `Dictionary`", operations: 2)
  }

  #if os(Linux)
    @Test func `the clock`() async throws {
      try await examineAttack(Lease(), operation: digit).expect("reads the clock", operations: 1)
    }
  #endif

  @Test func `a cache that the snapshot lacks`() async throws {
    try await examineAttack(Gauge(), operation: digit).expect(
      "missing from `snapshot`", operations: 2)
  }

  @Test(.cases(4)) func `a property that the map lacks`() async throws {
    try await examineAttack(Register(), operation: digit).expect(
      "missing from `state`", operations: 2)
    try await attack(Register(isCorrect: true), operation: digit)
  }

  @Test func `a side effect`() async throws {
    try await examineAttack(Tickets(), operation: digit).expect("has a side effect", operations: 1)
  }

  #if os(Linux)
    @Test func `an overflow`() async throws {
      let report = try await examineAttack(Fund(), operation: amount)
      report.expect("arithmetic overflow", operations: 2)
      report.expect("Applications.swift:\(Fund.lineOfAddition),", operations: 2)
    }
  #endif
}

extension PropertyReport {
  /// Expects a failure with this explanation and this number of operations.
  func expect(
    _ explanation: String, operations: Int, sourceLocation: SourceLocation = #_sourceLocation
  ) {
    let isExplained = failures.first?.failure.message.contains(explanation) ?? false
    let count = failures.first?.drawn.count { $0.hasPrefix("operation") }
    #expect(isExplained && count == operations, "\(self)", sourceLocation: sourceLocation)
  }
}
