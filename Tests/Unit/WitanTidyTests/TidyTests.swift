import Testing

/// Conventions that neither the compiler nor the formatter checks.
struct TidyTests {
  @Test(arguments: [
    Rule.layers, .purity, .noFatalErrors, .noHashOrder, .domainTags, .portable, .namedChecks,
    .errorNames,
  ])
  func `the repository follows the rule`(_ rule: Rule) {
    let findings = rule.check(.real)
    #expect(findings.isEmpty, "\(findings.map(\.description).joined(separator: "\n"))")
  }

  @Test func `the repository's files are found`() {
    #expect(Repository.real.files.count > 50)
  }
}
