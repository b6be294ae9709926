import Testing

@testable import Witan
@testable import WitanSimulation

/// r4 and r5 ask the members. r6 and r7 ask only those two.
struct FollowerTests {
  private func scenario(_ lines: String) throws -> Scenario {
    let text =
      "followers 4;checkpoint 2;window 4;blocks 24;view-timeout 200ms;certification-delay 50ms;\(lines)"
    return try Scenario(parsing: text.replacing(";", with: "\n"), in: Catalogue())
  }

  // A trial demands that each follower with a correct source ends with the members' blocks and state.
  @Test(arguments: [
    ("0s..3s crash 6", Milestone.stateTransfer), ("0s..3s crash 4-7", .stateTransfer),
    ("500ms..1s wipe 4", .diskDamaged), ("0s..1s bug 4", .stateTransfer),
    ("0s reconfigure 0* 1 2 6", .learner),
    ("0s reconfigure 0* 1* 2* 3*;0s..4s crash 7", .stateTransfer),
  ])
  func `followers catch up after an incident`(lines: String, milestone: Milestone) throws {
    let trial = try Trial(of: scenario(lines))
    #expect(trial.violations.isEmpty && trial.reached.contains(milestone))
    #expect(!trial.reached.contains(.excused))
  }

  @Test(arguments: [4, 6])
  func `a removed follower gets no later block, and the others continue`(removed: Int) throws {
    var cluster = try Cluster(scenario("").configuration)
    cluster.approve(.restrict(true))
    cluster.run(for: .seconds(5))
    let last = cluster.replica(at: 0).executed
    #expect(last > 0 && cluster.followedByAll == last)

    cluster.approve(.remove(ReplicaID(UInt32(removed))))
    cluster.approve(.set(["window": 6]))
    cluster.run(for: .seconds(30))
    let latest = cluster.replica(at: 0).executed
    #expect(latest > last.advanced(by: 4))
    for node in 4...7 {
      #expect(cluster.replica(at: node).executed == (node == removed ? last : latest))
    }
  }

  @Test func `a follower with two keys is fed, whichever of them is admitted`() throws {
    var cluster = try Cluster(scenario("").configuration)
    cluster.replaceKey(of: 4)
    for signer in cluster.machines[4].signers.reversed() {
      for change in [NetworkChange.remove(4), .addFollower(4, key: signer.publicKey)] {
        cluster.approve(change)
        cluster.run(for: .seconds(10))
      }
      try #require(cluster.governance.followers.first?.key == signer.publicKey)
      #expect(cluster.replica(at: 4).executed == cluster.replica(at: 0).executed)
    }
  }

  @Test func `no follower or source can fill an inbox`() throws {
    var cluster = try Cluster(scenario("").configuration)
    cluster.run(for: .seconds(5))
    func admitted(
      _ direction: Feed.Direction, bytes: Int = 200, from peer: ReplicaID, by replica: inout Replica
    ) -> Int {
      (0..<1_000).count { _ in
        replica.takeTokensForFeed(direction, bytes: bytes, from: peer, at: cluster.now)
      }
    }
    let burst = 1...Int(PeerAllowances.capacity)

    var member = cluster.replica(at: 0)
    #expect(admitted(.toSource, bytes: Feed.questionBytes + 1, from: 4, by: &member) == 0)
    #expect(admitted(.toSource, from: 99, by: &member) == 0)
    #expect(admitted(.toFollower, from: 4, by: &member) == 0)
    for peer: ReplicaID in [4, 5] {
      let count = admitted(.toSource, from: peer, by: &member)
      #expect(burst.contains(count))
    }

    var follower = cluster.replica(at: 6)
    let counts = [4, 5].map { admitted(.toFollower, from: $0, by: &follower) }.sorted()
    #expect(burst.contains(counts[0]) && counts[1] == 1_000, "only one source has the turn")
  }
}
