import Testing

/// Fails a test that hangs. Unlike `timeLimit`, it doesn't count the time in which the test can't run.
///
/// Synchronous tests occupy the threads of the cooperative pool, and a property may do so for minutes.
/// So this trait counts the seconds one by one, and each of them must wait for a thread like the test itself.
public struct PatienceTrait: TestTrait, SuiteTrait, TestScoping {
  let seconds: Int

  public var isRecursive: Bool { true }

  public func provideScope(
    for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void
  ) async throws {
    try await withoutActuallyEscaping(function) { function in
      try await withThrowingTaskGroup { group in
        group.addTask { try await function() }
        group.addTask {
          for _ in 0..<seconds { try await Task.sleep(for: .seconds(1)) }
          Issue.record("it hasn't ended after \(seconds) s", sourceLocation: test.sourceLocation)
        }
        defer { group.cancelAll() }
        try await group.next()
      }
    }
  }
}

extension Trait where Self == PatienceTrait {
  /// Cancels and fails a test that has had this much time to run.
  public static func patience(seconds: Int) -> Self { PatienceTrait(seconds: seconds) }
}
