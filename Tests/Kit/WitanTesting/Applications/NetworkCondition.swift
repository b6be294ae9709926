/// Link qualities and faults that are added to random scenarios. They become statements of the
/// scenario, and are shrunk and replayed like all others.
public protocol NetworkCondition: Sendable {
  func apply(to scenario: inout Scenario, _ draw: inout Draw)
}
