import Testing
import WitanCrypto

@testable import Witan

/// A faulty member repeats questions and answers that others signed. Their cost must be charged to
/// the connection that delivers them. Otherwise correct members would soon refuse to help each
/// other.
struct RepeatedMessageTests {
  /// r0 is faulty. It leads well until a checkpoint is stable, and requests a chunk from each
  /// replica. Then it proposes nothing, sends its view-changes only to the next leader, and repeats
  /// the chunks to members that didn't sign them: a burst, and then 80 a second.
  @Test("A network makes progress while a member repeats old answers", arguments: [true, false])
  func network(repeats: Bool) throws {
    var cluster = try ManualCluster(faulty: [0])
    let correct = [1, 2, 3]
    for block in cluster.blocks(1...4, client: 9) {
      for index in correct { cluster.send(cluster.propose(block, by: 0), to: index) }
      cluster.run()
      cluster.elapse(.milliseconds(20))
    }
    let pieces = try piecesOfState(from: correct, at: 4, in: &cluster)
    try cluster.submit(cluster.request(1, by: 1))
    let begin = cluster.now
    var asked: [Int: UInt64] = [:]
    var burst = 130
    while cluster.now - begin < .seconds(60), !correct.allSatisfy({ cluster[$0].executed >= 5 }) {
      if repeats { repeatAll(pieces, burst, by: 0, in: &cluster) }
      burst = 4
      for index in correct {
        var view = cluster[index].view.rawValue + (cluster[index].phase == .active ? 1 : 0)
        while view % 4 != UInt64(index) { view += 1 }
        guard asked.updateValue(view, forKey: index) != view else { continue }
        let change = cluster.viewChange(
          to: View(view), by: 0, stable: cluster[index].stableCheckpoint)
        cluster.send(.viewChange(change), to: index)
      }
      cluster.elapse(.milliseconds(50))
    }
    #expect(correct.allSatisfy { cluster[$0].executed >= 5 })
    #expect(cluster.now - begin < .seconds(5))
  }

  /// Each correct member's chunk for r0.
  private func piecesOfState(
    from correct: [Int], at sequence: SequenceNumber, in cluster: inout ManualCluster
  ) throws -> [Int: Message] {
    let root = try #require(cluster[correct[0]].stableCheckpoint).summary.systemRoot
    let query = StateQuery(pages: [root], knownEpoch: 0)
    for index in correct {
      cluster.send(.fetchState(cluster.seal(.fetchState, query, at: sequence, by: 0)), to: index)
    }
    cluster.run()
    var pieces: [Int: Message] = [:]
    for envelope in cluster.intercepted {
      if case .chunk = envelope.message { pieces[envelope.from] = envelope.message }
    }
    try #require(pieces.count == correct.count)
    return pieces
  }

  private func repeatAll(
    _ answers: [Int: Message], _ count: Int, by faulty: Int, in cluster: inout ManualCluster
  ) {
    for (signer, answer) in answers.sorted(by: { $0.key < $1.key }) {
      for to in cluster.correct where to != signer {
        for _ in 0..<count { cluster.send(answer, to: to, from: faulty) }
      }
    }
  }

  /// r3 votes and doesn't answer clients, so that they need r2, which missed two blocks.
  @Test("A lagging replica is helped while a member repeats its answers")
  func replicaBehind() throws {
    var cluster = try ManualCluster(faulty: [3])
    var number: UInt64 = 0
    func ask() throws {
      number += 1
      try cluster.submit(cluster.request(number, by: 1))
      cluster.cooperate(as: 3)
      cluster.elapse(.milliseconds(50))
      cluster.cooperate(as: 3)
    }
    for _ in 0..<5 { try ask() }
    let root = try #require(cluster[2].stableCheckpoint).summary.systemRoot
    cluster.send(
      .fetchState(
        cluster.seal(.fetchState, StateQuery(pages: [root], knownEpoch: 0), at: 4, by: 3)),
      to: 2)
    let piece = try #require(cluster.last(.chunk, by: 2))
    cluster.delivers = { $0.to != 2 && $0.from != 2 }
    for _ in 0..<2 { try ask() }
    cluster.delivers = { _ in true }
    repeatAll([2: piece], 130, by: 3, in: &cluster)
    let begin = cluster.now
    while cluster[2].executed < cluster[0].executed, cluster.now - begin < .seconds(10) {
      repeatAll([2: piece], 4, by: 3, in: &cluster)
      try ask()
    }
    #expect(cluster[2].executed == cluster[0].executed)
    #expect(cluster.now - begin < .seconds(1))
  }

  @Test("A status that another member repeats isn't answered")
  func reflection() throws {
    var cluster = try ManualCluster(faulty: [3])
    cluster.elapse(.seconds(5))
    let status = try #require(cluster.last(.status, by: 2))
    for number in UInt64(1)...8 {
      try cluster.submit(cluster.request(number, by: 1))
      cluster.cooperate(as: 3)
    }
    var helpers = 0
    for index in 0...1 {
      #expect(cluster.send(status, to: index, from: 3) == .relayed)
      #expect(cluster.answers(by: index) == 0)
      #expect(cluster.send(status, to: index, from: 2) == nil)
      if cluster.answers(by: index) > 0 { helpers += 1 }
    }
    #expect(helpers == 1, "one member answers its signer")
  }

  @Test("Relayed votes and view-changes count, at no cost to their signers")
  func relayedVotes() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let block = cluster.blocks(1...1)[0]
    #expect(cluster.send(cluster.propose(block, by: 0), to: 3, from: 2) == nil)
    for index in [1, 2] { cluster.send(cluster.prepare(block, by: index), to: 3, from: 0) }
    #expect(cluster.sent(.commit, by: 3).count == 1)
    // A second vote costs its signer something only if the signer itself sends it.
    let second = cluster.vote(.prepare, for: .zero, at: 1, by: 1)
    for (sender, rejection) in [(2, MessageError.duplicate), (1, .equivocation)] {
      var cluster = cluster
      #expect(cluster.send(.prepare(second), to: 3, from: sender) == rejection)
      var allowances = cluster.nodes[3].replica.allowances
      let isUntouched = allowances.takeTokens(PeerAllowances.capacity, by: Seat(1), at: cluster.now)
      #expect(isUntouched == (sender == 2))
    }
  }
}
