import Testing

@testable import Witan

/// The syncs and signature checks that a block takes.
struct CostTests {
  /// The actions of r3 after each of these votes for the second block. The other block is a rival.
  private func steps(_ votes: [(StatementKind, by: Int, isOther: Bool)]) throws -> [String] {
    var cluster = try ManualCluster(faulty: [0])
    let blocks = cluster.blocks(1...2)
    cluster.broadcast(cluster.propose(blocks[0], by: 0))
    cluster.run()
    var host = cluster.nodes[3].host
    host.delegated = []
    return votes.map { kind, voter, isOther in
      let vote = cluster.vote(kind, for: blocks[isOther ? 0 : 1].digest, at: 2, by: voter)
      let message =
        kind == .prePrepare
        ? cluster.propose(blocks[1], by: 0) : kind == .prepare ? .prepare(vote) : .commit(vote)
      host.handle(.frame(message.encoded, from: .replica(vote.signer)), at: cluster.moment)
      var words: [String] = []
      while let action = host.next() {
        switch action {
        case .check(let frame):
          words.append("check")
          host.handle(.checked(frame.checked()), at: cluster.moment)
        case .write:
          words.append("sync")
          host.handle(.written(journalSize: 1), at: cluster.moment)
        case .send(let message, _): words.append("\(message.kind ?? .reply)")
        case .reply: words.append("reply")
        default: break
        }
      }
      return words.joined(separator: " ")
    }
  }

  @Test func `a block takes one sync, and only a quorum of votes is checked`() throws {
    let steps = try steps([
      (.prePrepare, 0, false), (.prepare, 1, false), (.prepare, 2, false), (.commit, 0, false),
      (.commit, 1, false), (.commit, 2, false),
    ])
    #expect(steps == ["check prepare", "check sync commit", "", "check", "check reply", ""])
  }

  @Test func `refusals that arise together share a signature`() throws {
    let cluster = try ManualCluster()
    var (host, replies) = (cluster.nodes[1].host, [Reply]())
    for client in UInt64(0)..<3 {
      let expired = try host.verifier.verify(cluster.request(1, by: client, expiry: 0))
      host.handle(.request(expired), at: cluster.moment)
    }
    while let action = host.next() {
      if case .reply(let reply, _) = action { replies.append(try Reply(decoding: reply.encoded)) }
    }
    #expect(replies.count == 3 && replies.allSatisfy { $0.signed == replies[0].signed })
  }

  @Test func `a late vote for another block is still evidence`() throws {
    let steps = try steps([
      (.prePrepare, 0, false), (.prepare, 1, false), (.prepare, 2, true), (.prepare, 2, false),
    ])
    #expect(steps.suffix(2) == ["check", "check evidence"])
  }
}
