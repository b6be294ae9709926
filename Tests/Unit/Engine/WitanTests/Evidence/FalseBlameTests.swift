import Testing
import WitanCrypto

@testable import Witan

/// A replica in an old view may learn what a later view decided. It must not blame the members of
/// its own view for not knowing it.
struct FalseBlameTests {
  /// Shows a replica a certificate in a view-change that no other member follows.
  private func show(
    _ certificate: CheckpointCertificate, to index: Int, in cluster: inout ManualCluster
  ) {
    let change = cluster.viewChange(to: 7, by: 1, stable: certificate)
    cluster.send(.viewChange(change), to: index)
  }

  @Test("A proposal on a block that a later view replaced isn't a fault")
  func anOldProposalIsStale() throws {
    for comesFirst in [true, false] {
      var cluster = try ManualCluster(faulty: [0, 1, 2])
      let old = cluster.blocks(1...5)
      let decided = cluster.block(4, after: SHA256.hash([9]), by: 1, [cluster.request(40, by: 5)])
      let proposal = cluster.propose(old[4], by: 0)
      if comesFirst { #expect(cluster.send(proposal, to: 3) == nil, "it waits for block 4") }
      show(cluster.certificate(cluster.summary(after: decided.header)), to: 3, in: &cluster)
      #expect(cluster[3].stableCheckpoint?.sequence == 4)
      if !comesFirst { #expect(cluster.send(proposal, to: 3) == .staleView) }
      #expect(cluster.rejections(at: 3) == [.staleView])
      #expect(cluster.suspicions(of: 3).isEmpty)
      #expect(cluster[3].view == 0 && cluster[3].phase == .active)
    }
  }

  @Test("A proposal that doesn't follow decided blocks is its leader's fault")
  func whatTheLeaderKnowsBindsIt() throws {
    for base in UInt64(0)...4 {
      var cluster = try ManualCluster(faulty: [0, 1, 2])
      let blocks = cluster.blocks(1...5)
      for block in blocks.prefix(Int(base)) {
        cluster.send(cluster.decide(block), to: 3)
      }
      if base == 4 {
        let own = try #require(cluster.sent(.checkpoint, by: 3).first).statement.digest
        for index in 0...1 {
          cluster.send(.checkpoint(cluster.vote(.checkpoint, for: own, at: 4, by: index)), to: 3)
        }
        #expect(cluster[3].stableCheckpoint?.sequence == 4)
      }
      let wrong = cluster.block(
        SequenceNumber(base + 1), after: SHA256.hash([9]), [cluster.request(50, by: 5)])
      #expect(cluster.send(cluster.propose(wrong, by: 0), to: 3) == .unlinkedBlock, "after \(base)")
      #expect(cluster.suspicions(of: 3) == [.broke(.unlinkedBlock)])
    }
  }

  @Test("A proposal must follow the checkpoint that its view began from")
  func whatTheViewBeganFromBindsItsLeader() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let decided = cluster.block(4, after: SHA256.hash([9]), [cluster.request(40, by: 5)])
    let stable = cluster.certificate(cluster.summary(after: decided.header))
    let changes = [0, 1, 2].map { cluster.viewChange(to: 1, by: $0, stable: stable) }
    #expect(cluster.open(cluster.newView(1, from: changes, by: 1), of: changes, at: 3) == nil)
    let wrong = cluster.block(5, after: SHA256.hash([8]), by: 1, [cluster.request(50, by: 5)])
    #expect(cluster.send(cluster.propose(wrong, by: 1, view: 1), to: 3) == .unlinkedBlock)
  }

  @Test("A leader whose block was replaced leaves its view durably")
  func aSupersededLeaderLeaves() throws {
    var cluster = try ManualCluster(faulty: [1, 2, 3])
    for number in UInt64(1)...4 { try cluster.submit(cluster.request(number), to: [0]) }
    #expect(cluster.sent(.prePrepare, by: 0).map(\.statement.sequence) == [1, 2, 3, 4])
    let decided = cluster.block(4, after: SHA256.hash([9]), by: 1, [cluster.request(40, by: 5)])
    show(cluster.certificate(cluster.summary(after: decided.header)), to: 0, in: &cluster)
    #expect(cluster.suspicions(of: 0) == [.superseded])
    #expect(cluster[0].view == 1 && cluster[0].phase == .changingView)
    try cluster.submit(cluster.request(5), to: [0])
    #expect(cluster.sent(.prePrepare, by: 0).count == 4)
    // It must remember this after a crash between any two records.
    let records = cluster.nodes[0].records
    let left = records.firstIndex { if case .leftView = $0 { true } else { false } }
    let stable = records.firstIndex { if case .stable = $0 { true } else { false } }
    #expect(try #require(left) < #require(stable))
  }
}
