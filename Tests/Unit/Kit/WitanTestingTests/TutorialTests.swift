import Foundation
import Testing
import WitanTestSupport
import WitanTesting

// page
/// Clients sign in with a name, and receive the list of guests.
struct GuestList: ReplicatedApplication {
  static let settings = Settings(name: "guests")
  static let names = Row<Set<String>>("names")

  func apply(_ name: String, in tx: inout Transaction) throws -> String {
    try tx.update(Self.names, default: []) { $0.insert(name) }
    return try tx[Self.names, default: []].joined(separator: ",")
  }
}

func attackGuestList() async throws { try await attack(GuestList()) }
// page
struct SortedGuestList: ReplicatedApplication {
  struct EmptyNameError: Codable, Error {}
  typealias Failure = EmptyNameError

  static let settings = Settings(name: "guests")
  static let names = Row<Set<String>>("names")

  func apply(_ name: String, in tx: inout Transaction) throws -> String {
    guard !name.isEmpty else { throw EmptyNameError() }
    try tx.update(Self.names, default: []) { $0.insert(name) }
    return try tx[Self.names, default: []].sorted().joined(separator: ",")
  }
}
// page
/// Sends its commits a second late.
struct LateVoter: Adversary {
  func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    context.pass(message, to: audience, after: message.kind == .commit ? .seconds(1) : 0)
  }
}

/// One replica's messages travel by satellite.
struct Satellite: NetworkCondition {
  func apply(to scenario: inout Scenario, _ draw: inout Draw) {
    let slow = Fault.LinkChange(latency: .fixed(draw.integer(in: 250...600) * 1_000))
    scenario.faults.append(
      Fault(.link(from: [3], to: [0, 1, 2], slow), from: 0, until: .seconds(2)))
  }
}

/// No client receives an empty list.
struct NeverEmpty: Checker {
  var context: CheckerContext
  var findings = Findings()

  mutating func observe(_ observation: Observation) {
    guard case .finished(let call) = observation.event,
      let list: String = try? call.result.get().value(or: Never.self), list.isEmpty
    else { return }
    findings.add(.invariant, at: observation, detail: "the list is empty")
  }
}

func attackSortedGuestList() async throws {
  try await attack(
    SortedGuestList(),
    .invariant("no name is empty") { !$0[SortedGuestList.names, default: []].contains("") },
    .commuting { _, _ in true },
    .adversary("late-voter", LateVoter()),
    .condition(Satellite()),
    .checker { NeverEmpty(context: $0) })
}
// page

@Suite(.property { $0.isSaving = false }) struct TutorialTests {
  @Test func `the tutorial shows this code`() throws {
    let here = URL(filePath: #filePath)
    let page = URL(inRepository: "Sources/Documentation/Test/Attacks.md")
    let shown = try String(contentsOf: page, encoding: .utf8).components(separatedBy: "```swift\n")
      .dropFirst().map { $0.components(separatedBy: "```")[0] }
    let compiled = try String(contentsOf: here, encoding: .utf8).components(
      separatedBy: "// page\n")
    for sample in compiled[1...3] { #expect(shown.contains(sample)) }
  }

  @Test func `break it`() async {
    let text = await issues(of: attackGuestList)
    #expect(text.contains("order of a `Set` or `Dictionary`"))
    #expect(text.ranges(of: "Step(by:").count == 2)
  }

  @Test func `the steps in the report fail too`() async {
    let text = await issues {
      try await attack(GuestList(), steps: [Step(by: "ada", "a"), Step(by: "ada", "b")])
    }
    #expect(text.contains("order of a `Set` or `Dictionary`"))
  }

  @Test(.cases(4)) func `fix it`() async throws { try await attackSortedGuestList() }
}
