import Testing
import WitanTestSupport
import WitanTesting

/// The registry with one mistake at the end of a workflow.
private struct FlawedRegistry: ReplicatedApplication {
  typealias Failure = Registry.CommandError

  /// The raw value is the number of steps that it needs.
  enum Flaw: Int, CaseIterable {
    case indexIsOpen = 2
    case longVersionTraps = 3
    case revokedIsPublished = 4
    case approvalCountsTwice = 5
    case dismissedMemberApproves = 7
  }

  static let settings = Registry.settings
  let flaw: Flaw

  func apply(_ command: Registry.Command, in tx: inout Transaction) throws
    -> Registry.Status?
  {
    guard case .approve(let name, let version) = command, case let id = Pair(name, version),
      let release = try tx[Registry.releases[id]], release.status == .pending
    else { return try Registry().apply(command, in: &tx[as: Registry.self]) }
    if flaw == .longVersionTraps { _ = Int.max - 1 + version.count }
    let isEnough = try release.approvers.count + 1 >= tx[Registry.namespaces[name]]?.threshold ?? 0
    if flaw != .approvalCountsTwice || !release.approvers.contains(tx.sender) {
      let status = try Registry().apply(command, in: &tx[as: Registry.self])
      guard flaw == .dismissedMemberApproves, status == .pending else { return status }
    }
    if isEnough { try tx.update(Registry.releases[id]) { $0.status = .embargoed } }
    return isEnough ? .embargoed : .pending
  }

  func wake(_ id: Registry.Release.ID, in tx: inout Transaction) throws {
    if flaw == .revokedIsPublished {
      try tx.update(Registry.releases[id]) { $0.status = .embargoed }
    }
    try Registry().wake(id, in: &tx[as: Registry.self])
  }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool {
    flaw == .indexIsOpen && rows.first(of: \.stage, in: Registry.releases) != nil
  }

  func mayReceive(_ event: Registry.Event, by reader: PublicKey, in state: Snapshot) -> Bool {
    true
  }

  static let promises = Check<Self>.all(
    .rule("enough different members approve") { step, _, after in
      guard case .approve(let name, let version) = step.command,
        let release = after[Registry.releases[Pair(name, version)]], release.status != .pending
      else { return true }
      return release.approvers.count >= after[Registry.namespaces[name]]?.threshold ?? .max
    },
    .alarmRule("a revocation is final") { before, after in
      before[Registry.releases.all].allSatisfy {
        $0.value.status != .revoked || after[Registry.releases[$0.key]] == $0.value
      }
    })
}

/// Its second event needs a number that no attack guesses.
private struct Safe: ReplicatedApplication {
  enum Event: Codable { case tried, opened }

  static let settings = Settings(name: "safe")

  func apply(_ code: UInt64, in tx: inout Transaction) throws -> Done {
    try tx.emit(code == 7_319_546 ? .opened : .tried)
    return Done()
  }

  func mayReceive(_ event: Event, by reader: PublicKey, in state: Snapshot) -> Bool { true }
}

@Suite(.serialized, .property { ($0.isSaving, $0.shrinkingTime) = (false, .seconds(300)) })
private struct WorkflowTests {
  /// The attack ends with the first failure, so the number of cases is only a limit.
  @Test(.cases(4_000), arguments: FlawedRegistry.Flaw.allCases.prefix(isSweeping ? .max : 3))
  func `derived steps reach the end of a workflow`(flaw: FlawedRegistry.Flaw) async throws {
    let report = try await examineAttack(FlawedRegistry(flaw: flaw), FlawedRegistry.promises)
    let failed = try #require(report.failures.first, "\(report)")
    #expect((flaw.rawValue...flaw.rawValue + 2).contains(failed.drawn.count), "\(report)")
    #expect(failed.drawn.allSatisfy { $0.contains(#"namespace: "a""#) }, "\(report)")
    #if os(Linux)
      #expect(
        flaw != .longVersionTraps || failed.failure.message.contains("WorkflowTests.swift:"),
        "\(report)")
    #endif
  }

  @Test(.cases(4))
  func `an attack goes on for a rare event, fails for it, and repeats with its seed`()
    async throws
  {
    let report = try await examineAttack(Safe())
    #expect(report.distribution.first?.hasPrefix("alone, 40 lists") == true)
    #expect(report.failures.first?.failure.message.contains("tested: event opened.") == true)
    #expect(try await examineAttack(Safe()).distribution == report.distribution)
    try await attack(Safe(), .mayBeRare("event opened"))
  }
}
