import Testing
import WitanCrypto
import WitanSimulation

@testable import Witan

/// What members can do, and what they get, after an epoch has removed them.
struct FormerMemberTests {
  @Test(arguments: [false, true])
  func `a quorum that certifies another end of its epoch is convicted`(isOther: Bool) throws {
    var cluster = try ManualCluster(observers: 4) { $0.epochLength = 4 }
    try cluster.reconfigure(to: (4..<8).map { cluster.member($0) }, at: [0, 1, 2, 3])
    let end = try #require(cluster[3].changes.first?.certificate.summary)
    let puppets = try Membership([cluster.member(50)])
    let other = cluster.summary(at: 4, lastBlock: end.lastBlock, epoch: 1, members: puppets)
    var audit = Audit(cluster[3].verifier)
    audit.add(cluster.certificate(isOther ? other : end, by: [0, 1, 2]))
    for record in cluster.nodes.flatMap(\.records) { audit.add(record) }
    #expect(audit.findings().culprits == (isOther ? [0, 1, 2] : []))
  }

  @Test(arguments: [0, 1] as [View])
  func `a vote for a checkpoint has no view in which it could be repeated`(view: View) throws {
    var cluster = try ManualCluster(faulty: [0])
    let vote = cluster.vote(.checkpoint, for: .zero, at: 4, view: view, by: 0)
    let refusal = cluster.send(.checkpoint(vote), to: 1)
    #expect(refusal == (view == 0 ? nil : .contradictory("the view of a checkpoint")))
  }

  @Test func `a member doesn't vote again for a split checkpoint`() throws {
    var cluster = try ManualCluster()
    try cluster.execute(1...2) { .put(key: [UInt8($0)], value: [1]) }
    for index in [2, 3] { cluster.replaceState(of: index, at: 2) }
    try cluster.execute(3...4)
    try #require(cluster[0].split?.groups == [[0, 1], [2, 3]])
    cluster.leave(0, for: 1)
    cluster.elapse(.seconds(1))
    #expect(cluster.views == [1, 1, 1, 1] && cluster[0].stableSequence == 0)
    #expect(Set(cluster.sent(.checkpoint, by: 0).map(\.statement)).count == 1)
  }

  /// Both r3 and r4 ask as members of epoch 0. Only r3 has stayed.
  @Test(arguments: [3, 4])
  func `a removed member gets the changes of members, and nothing else`(asker: Int) throws {
    var cluster = try ManualCluster(5) { $0.epochLength = 4 }
    try cluster.reconfigure(to: cluster.reweighted([1, 1, 1, 1]))
    #expect(cluster[0].needsFormerMembers)
    try cluster.execute(5...8) { _ in .put(key: [2], value: Array("secret".utf8)) }
    #expect(!cluster[0].needsFormerMembers)

    let root = try #require(cluster[0].stable?.summary.applicationRoot)
    cluster.inFlight = []
    cluster.send(cluster.status(by: asker), to: 0)
    for pages in [[], [root]] {
      let query = StateQuery(pages: pages, knownEpoch: 0)
      cluster.send(.fetchState(cluster.seal(.fetchState, query, at: 8, by: asker)), to: 0)
    }
    let manifests = cluster.inFlight.compactMap {
      if case .manifest(let manifest) = $0.message { manifest.body } else { nil }
    }
    let isMember = asker == 3
    #expect(!manifests.isEmpty && manifests.allSatisfy { $0.lineage == cluster[0].changes })
    #expect(manifests.allSatisfy { ($0.certificate != nil) == isMember })
    #expect(
      Set(cluster.inFlight.map(\.kind))
        == (isMember ? [.manifest, .decision, .chunk] : [.manifest]))
  }
}
