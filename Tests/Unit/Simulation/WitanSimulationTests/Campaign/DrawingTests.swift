import Testing
import Witan
import WitanDraw
import WitanLedgerSimulation
import WitanTestSupport

@testable import WitanCampaigns
@testable import WitanSimulation

struct DrawingTests {
  private static func scenarios(_ count: UInt64, _ profile: Profile = .default) -> [Scenario] {
    (1...count).map { seed in
      var draw = Draw(seed: seed)
      return Scenario(drawing: &draw, profile: profile)
    }
  }

  private static let sample = scenarios(isSweeping ? 4_000 : 2_000)

  @Test func `the smallest choices give the default scenario`() {
    var draw = Draw(replaying: [])
    var plain = Scenario()
    plain.eventLimit = 3_200
    #expect(Scenario(drawing: &draw) == plain)
  }

  /// Inputs that are never drawn hide faults (F53), so their shares are measured.
  @Test(.sweep) func `every feature and adversary is drawn often enough`() {
    let drawn = Self.sample
    func share(_ matches: (Scenario) -> Bool) -> Double {
      Double(drawn.count(where: matches)) / Double(drawn.count)
    }
    let features = drawn.flatMap(\.features).reduce(into: [:]) { $0[$1, default: 0.0] += 1 }
    // Expensive scenarios are thinned out. A campaign of a few thousand must still meet each.
    for feature in Feature.allCases {
      let least = min(0.005, feature.usualShare / 4)
      #expect(features[feature, default: 0] / Double(drawn.count) > least, "\(feature)")
    }
    for role in Adversaries.all {
      #expect(share { $0.cast.contains(role.name) } > 0.001, "\(role.name)")
    }
    #expect(share { $0.replicas == 4 } > 0.4)
    #expect(Set(drawn.map(\.replicas)).isSuperset(of: 4...13) && share { $0.replicas > 16 } > 0)
    #expect(share { Set($0.weights).count > 2 } > 0.1)
    #expect(share { !$0.faults.isEmpty && !$0.adversaries.isEmpty } > 0.3)
    #expect(share { $0.faults.isEmpty && $0.adversaries.isEmpty } > 0.001)
    // Few scenarios check claims, fewer with Z3, and many of their adversaries attack claims.
    let solved = drawn.filter { $0.features.contains(.solvedClaims) }
    #expect(solved.allSatisfy { $0.application == .ledger && $0.replicas <= 7 })
    #expect(solved.count < 80 && solved.contains { $0.solver == .real })
    let faulty = solved.filter { !$0.cast.isEmpty }
    let aboutClaims = faulty.filter {
      !Set($0.cast).isDisjoint(with: ["invalid-blocks", "wrong-verdicts", "always-endorses"])
    }
    #expect(3 * aboutClaims.count > faulty.count)
    // Often there are fewer sessions than clients.
    let crowded = drawn.filter { $0.features.contains(.shortMemory) }
    #expect(crowded.count { $0.sessions < $0.clients } > crowded.count / 4)
    #expect(crowded.contains { $0.blocks > $0.horizon })
    // Some clients pause, and adversaries exploit that.
    #expect(crowded.allSatisfy { $0.clients > 1 })
    #expect(crowded.count { $0.cast.contains("stale-replays") } > crowded.count / 10)
    #expect(
      drawn.allSatisfy {
        $0.validationTime.map { Micros($0.sample(.max)) } ?? 0 <= $0.viewTimeout / 2
      })
  }

  @Test func `light members can be a faulty majority of the seats`() {
    let drawn = Self.sample.prefix(2_000).filter { scenario in
      let faulty = Set(scenario.adversaries.flatMap { Array($0.machines) })
      return scenario.isWithinFaultBound && Set(scenario.weights).count == 2
        && 2 * faulty.count > scenario.replicas
    }
    #expect(drawn.count > 20)
  }

  @Test func `former members are a quorum that never returns`() throws {
    let drawn = Self.sample.prefix(2_000).filter { $0.cast.contains("former-member") }
    #expect(!drawn.isEmpty)
    for scenario in drawn {
      let leaving = try #require(scenario.adversaries.first).machines
      let quorum = Quorum(total: VotingPower(UInt64(scenario.replicas)))
      #expect(quorum.isReached(by: VotingPower(UInt64(leaving.count))))
      let changes = scenario.faults.compactMap { fault in
        if case .reconfigure(let seats) = fault.effect { seats.map(\.machine) } else { nil }
      }
      #expect(changes.count == 1)
      #expect(leaving.allSatisfy { !changes[0].contains($0) })
    }
  }

  @Test func `most scenarios have a node's settings`() {
    var draw = Draw(seed: 1)
    let defaults = Parameters()
    let count = (0..<1_000).map { _ in Scenario(drawing: &draw) }.count {
      $0.usesInbox && $0.batchDelay == Micros(defaults.batchDelay)
        && $0.certificationDelay == Micros(defaults.certificationDelay)
    }
    #expect(count >= 800)
  }

  /// Only the profiles `canary` and `forks` exceed the fault bound.
  @Test(arguments: Profile.allCases)
  func `drawn scenarios are valid, respect the fault bound and survive a round trip`(
    _ profile: Profile
  ) throws {
    for scenario in Self.scenarios(isSweeping ? 300 : 100, profile) {
      #expect(try Scenario(parsing: scenario.description) == scenario)
      #expect(scenario.flaw == nil)
      #expect(scenario.isWithinFaultBound == !profile.exceedsFaultBound, "\(scenario)")
    }
  }

  @Test(arguments: Profile.allCases.sweep(every: 4))
  func `a profile draws exactly its features and adversaries`(
    _ profile: Profile
  ) {
    let drawn =
      profile == .default ? Array(Self.sample.prefix(2_000)) : Self.scenarios(2_000, profile)
    var names: Set<String> = []
    for scenario in drawn {
      names.formUnion(scenario.features.map(\.rawValue))
      names.formUnion(scenario.cast)
    }
    for name in names where !profile.draws(name) { Issue.record("\(name) was drawn") }
    for feature in Feature.allCases where profile.share(of: feature) > 0.05 {
      // With few adversaries, coalitions are rare.
      guard feature != .coalition || profile.share(of: .adversary) > 0.3 else { continue }
      // A large state needs one more unreliable replica, for which adversaries rarely leave room.
      guard feature != .largeState || profile.share(of: .adversary) < 1 else { continue }
      #expect(names.contains(feature.rawValue), "\(feature)")
    }
    for name in profile.adversaries { #expect(names.contains(name), "\(name)") }
  }
}
