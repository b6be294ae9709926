import Testing
import WitanCrypto

@testable import Witan

/// F39, F40, F42 and F43: invalid messages and extreme numbers. Each test names the changes to the
/// core that turn it red.
struct InputFaults {
  // Red if the number of pages in a query isn't limited, or a missing page isn't skipped.
  @Test("F39: queries for too many pages are refused, and unknown pages are left out")
  func f39ImpossiblePages() throws {
    var cluster = try ManualCluster()
    try cluster.execute(1...4)
    let root = try #require(cluster[0].stableCheckpoint).summary.systemRoot
    func query(_ pages: [Digest]) -> Message {
      .fetchState(cluster.seal(.fetchState, StateQuery(pages: pages, knownEpoch: 0), at: 4, by: 1))
    }
    let tooMany = query(Array(repeating: root, count: Bounds.chunkPages + 1))
    #expect(throws: FormatError.self) { try Message(decoding: tooMany.encoded) }
    for message in [query([.zero]), query([cluster.chain, root])] { cluster.send(message, to: 0) }
    #expect(cluster.sent(.chunk, by: 0).count == 1 && cluster.pagesSent(by: [0]) == [root])
  }

  // Red if one bad message affects the following ones.
  @Test("F40: bad messages among good ones don't stop agreement")
  func f40TheRestGoesOn() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let blocks = cluster.blocks(1...8)
    let stranger = Statement(.commit, epoch: 0, view: 0, sequence: 1, digest: blocks[0].digest)
      .signed(by: 77, with: cluster.client(), chain: cluster.chain)
    for block in blocks {
      for good in [
        cluster.propose(block, by: 0), cluster.prepare(block, by: 1), cluster.prepare(block, by: 2),
        cluster.commit(block, by: 0), cluster.commit(block, by: 1), cluster.commit(block, by: 2),
      ] {
        #expect(throws: MessageError.self) { try cluster[3].verifier.verify(frame: [1, 2, 3]) }
        #expect(cluster.send(.commit(stranger), to: 3) == .notMember(77))
        cluster.send(cluster.commit(block, by: 1, view: View(.max)), to: 3)
        #expect(cluster.send(cluster.prepare(block, by: 0), to: 3) != nil)
        cluster.handle(
          .response(.validated(SHA256.hash([1]), .invalid(InvalidBlockError("?")))), at: 3)
        #expect(cluster.send(good, to: 3) == nil)
      }
    }
    #expect(cluster[3].executed == 8)
    #expect(cluster[3].view == 0)
  }

  // Red if any counter is incremented with `+`.
  @Test("F42: the largest view, sequence and epoch don't trap in any statement")
  func f42Overflow() throws {
    var cluster = try ManualCluster(faulty: [1, 2, 3])
    let extremes: [UInt64] = [0, 1, .max - 1, .max]
    for view in extremes {
      for sequence in extremes {
        for kind in [StatementKind.prepare, .commit, .checkpoint, .fetchBlock] {
          let signed = cluster.vote(
            kind, for: cluster.chain, at: SequenceNumber(sequence), view: View(view), by: 2)
          switch kind {
          case .prepare: cluster.send(.prepare(signed), to: 0)
          case .commit: cluster.send(.commit(signed), to: 0)
          case .checkpoint: cluster.send(.checkpoint(signed), to: 0)
          default: cluster.send(.fetchBlock(signed), to: 0)
          }
        }
        let position = SequenceNumber(sequence)
        let status = StatusBody(isChangingView: true, stable: position, held: .max)
        cluster.send(
          .status(cluster.seal(.status, status, view: View(view), at: position, by: 2)), to: 0)
        let query = StateQuery(knownEpoch: Epoch(view))
        cluster.send(.fetchState(cluster.seal(.fetchState, query, at: position, by: 2)), to: 0)
        let block = cluster.block(
          position, by: 1, timestamp: Timestamp(.max), [cluster.request(.max)])
        cluster.send(cluster.propose(block, by: 1, view: View(view)), to: 0)
        cluster.send(cluster.decide(block, view: View(view), by: [1, 2, 3]), to: 0)
      }
    }
    // A quorum can open the last view.
    for index in 1...3 {
      cluster.send(.viewChange(cluster.viewChange(to: View(.max), by: index)), to: 0)
    }
    cluster.elapse(.seconds(10))
    #expect(cluster[0].view == View(.max))
  }

  // Red if early messages aren't counted by peer.
  @Test("F43: early votes and checkpoints of a peer are limited, at no cost to others")
  func f43BoundedBuffers() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let block = cluster.blocks(1...1, by: 1)[0]
    var kept = 0
    for view in UInt64(1)...2_000 {
      for message in [
        cluster.prepare(block, by: 2, view: View(view)),
        cluster.commit(block, by: 2, view: View(view)),
      ] where cluster.send(message, to: 3) == nil { kept += 1 }
    }
    #expect(kept <= 3 * 16)
    // Votes for many sequences and checkpoints from the same peer.
    for height in UInt64(1)...2_000 {
      let position = SequenceNumber(height * 4)
      cluster.send(
        .commit(cluster.vote(.commit, for: cluster.chain, at: position, view: 1, by: 2)), to: 3)
      cluster.send(
        .checkpoint(cluster.vote(.checkpoint, for: cluster.chain, at: position, by: 2)), to: 3)
    }
    #expect(cluster[3].checkpoints.votes(of: Seat(2)).count <= 16 / 4)
    // The others' quotas are unchanged.
    for index in 0...1 {
      #expect(cluster.send(cluster.commit(block, by: index, view: 1), to: 3) == nil)
    }
  }
}
