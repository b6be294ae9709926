import Testing

/// Runs a test with high priority. Use it for tests that wait for another process.
///
/// Swift Testing polls the processes of `#expect(processExitsWith:)`. If a process ends before its
/// test is scheduled again, the polling can keep a core busy for minutes.
public struct UrgentTrait: TestTrait, SuiteTrait, TestScoping {
  public var isRecursive: Bool { true }

  public func provideScope(
    for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void
  ) async throws {
    try await withoutActuallyEscaping(function) { function in
      try await Task(priority: .high) { try await function() }.value
    }
  }
}

extension Trait where Self == UrgentTrait {
  /// Runs a test with high priority.
  public static var urgent: Self { UrgentTrait() }
}
