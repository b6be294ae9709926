import Synchronization
import Testing

/// The text of the issues that the body records. They don't reach the test.
public func issues(of body: @Sendable () async throws -> Void) async -> String {
  guard let test = Test.current else { return "" }
  final class Text: Sendable { let lines = Mutex("") }
  let text = Text()
  let trait = IssueHandlingTrait.compactMapIssues { issue in
    text.lines.withLock { $0 += issue.comments.map(\.rawValue).joined() }
    return nil
  }
  do { try await trait.provideScope(for: test, testCase: .current, performing: body) } catch {
    return "threw \(error)"
  }
  return text.lines.withLock { $0 }
}
