import Foundation
import Testing
import WitanTestSupport
import WitanTesting

// page
/// Clients sign in with a name, and receive the list of guests.
struct GuestList: StateMachine {
  var names: Set<String> = []

  mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    for name in request.operations { names.insert(String(decoding: name, as: UTF8.self)) }
    return names.joined(separator: ",").utf8Bytes
  }

  var snapshot: [UInt8] { names.sorted().joined(separator: ",").utf8Bytes }

  mutating func restore(_ snapshot: [UInt8]) {
    names = Set(snapshot.split(separator: 44).map { String(decoding: $0, as: UTF8.self) })
  }
}

func guest(_ draw: inout Draw) throws -> [UInt8] {
  try draw(.strings(of: .letters(), count: 1...8)).utf8Bytes
}

func attackGuestList() async throws { try await attack(GuestList(), operation: guest) }
// page
struct SortedGuestList: StateMachine {
  var names: Set<String> = []

  /// A comma in a name would split it in `restore`.
  func admits(_ request: Request) -> Bool {
    request.operations.joined().allSatisfy { (97...122).contains($0) }
  }

  mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    for name in request.operations { names.insert(String(decoding: name, as: UTF8.self)) }
    return snapshot
  }

  var snapshot: [UInt8] { names.sorted().joined(separator: ",").utf8Bytes }

  mutating func restore(_ snapshot: [UInt8]) {
    names = Set(snapshot.split(separator: 44).map { String(decoding: $0, as: UTF8.self) })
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
    guard case .finished(let request) = observation.event,
      case .executed([], _) = request.completion
    else { return }
    findings.add(.invariant, at: observation, detail: "the list is empty")
  }
}

func attackSortedGuestList() async throws {
  try await attack(
    SortedGuestList(),
    .invariant("no name is empty") { !$0.names.contains("") },
    .commuting { _, _ in true },
    .adversary("late-voter", LateVoter()),
    .condition(Satellite()),
    .checker { NeverEmpty(context: $0) },
    operation: guest)
}
// page

@Suite(.property { $0.isSaving = false }) struct TutorialTests {
  @Test func `the tutorial shows this code`() throws {
    let here = URL(filePath: #filePath)
    let page = URL(inRepository: "Sources/Documentation/Test/BreakItFixIt.md")
    let shown = try String(contentsOf: page, encoding: .utf8).components(separatedBy: "```swift\n")
      .dropFirst().map { $0.components(separatedBy: "```")[0] }
    let compiled = try String(contentsOf: here, encoding: .utf8).components(
      separatedBy: "// page\n")
    #expect(shown == Array(compiled[1...3]))
  }

  @Test func `break it`() async {
    let text = await issues(of: attackGuestList)
    #expect(text.contains("order of a `Dictionary` or `Set`"))
    #expect(text.contains(#"operations: ["a".utf8Bytes, "b".utf8Bytes])"#))
  }

  @Test func `the test in the report fails too`() async {
    let text = await issues {
      try await attack(GuestList(), operations: ["a".utf8Bytes, "b".utf8Bytes])
    }
    #expect(text.contains("order of a `Dictionary` or `Set`"))
  }

  @Test(.cases(4)) func `fix it`() async throws { try await attackSortedGuestList() }
}
