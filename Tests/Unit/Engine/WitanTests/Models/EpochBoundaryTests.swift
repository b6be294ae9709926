import Testing
import WitanCrypto
import WitanPropertyKit

@testable import Witan

/// Whatever compares epochs, or outlives one, is tried on both sides of an epoch's end and at the
/// end itself. In a campaign, that moment rarely meets the state in which a rule matters.
struct EpochBoundaryTests {
  private let network: Network

  init() throws { network = try Network() }

  /// A cluster whose first epoch ends with block 4, after `lockAndSendCommit` has changed it.
  private func crossing(
    until last: UInt64, _ prepare: (inout ManualCluster) -> Void = { _ in }
  ) throws -> ManualCluster {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    prepare(&cluster)
    try cluster.reconfigure(to: cluster.reweighted([2, 2, 2, 2]), until: last)
    return cluster
  }

  @Test(arguments: [0, 1] as [Epoch], [0, 1] as [Epoch])
  func `a rejoining is limited only by reports of its present epoch`(reported: Epoch, now: Epoch) {
    var rejoining = Rejoining()
    for member in 0...2 {
      guard case .status(let status) = network.status(epoch: reported, by: member) else { return }
      rejoining.recordStatus(status, seat: Seat(member), members: network.members)
    }
    rejoining.boundForgottenVotes(
      stable: 8, view: 1, epoch: now, members: network.members, window: 16)
    #expect((rejoining.limit != nil) == (reported == now))
  }

  @Test func `a client takes over trust only in the members of the latest epoch`() {
    property { draw in
      let clients = try (0..<2).map { _ in
        var client = LightClient(genesis: network.genesis, timeOfDay: 0, scheme: network.scheme)
        if draw.chance(0.5) { try client.follow([network.renewal(in: 1, at: 64)]) }
        client.confirm(at: Timestamp(since1970: .seconds(draw.integer(in: 1...9))))
        return client
      }
      var merged = clients[0]
      merged.catchUp(with: clients[1])
      #expect(merged.epoch == clients.map(\.epoch).max())
      #expect(
        merged.trustedAt == clients.filter { $0.epoch == merged.epoch }.map(\.trustedAt).max())
    }
  }

  @Test func `a request stays in the lanes of all its senders`() throws {
    var cluster = try ManualCluster()
    let request = cluster.request(1)
    for address in UInt64(1)...3 { try cluster.submit(request, to: [1], over: address) }
    let senders = cluster.nodes[1].host.engine.mempool.senders(of: request.digest)
    cluster.nodes[1].host.engine.rebuildMempool()
    #expect(senders.count == 3)
    #expect(cluster.nodes[1].host.engine.mempool.senders(of: request.digest) == senders)
  }

  @Test(arguments: [(4, 4), (4, 9), (9, 4)] as [(UInt32, UInt32)])
  func `a follower that is seated by its ID or its key is no follower any more`(
    id: UInt32, key: UInt32
  ) throws {
    let administrator = network.client().publicKey
    var governance = Governance(
      of: try Genesis(name: "a", members: network.members.members, administrators: [administrator]))
    _ = governance.approve(
      .addFollower(4, key: network.signer(4).publicKey), by: administrator, at: 0)
    #expect(governance.followers.count == 1)
    let seated = Member(id: ReplicaID(id), key: network.signer(ReplicaID(key)).publicKey)
    try governance.installMembersAtOnce(network.members.members + [seated])
    #expect(governance.followers.isEmpty)
  }

  @Test func `each vote of a later epoch keeps a replica from starting in an earlier one`() throws {
    var cluster = try crossing(until: 5)
    for index in 0...3 { cluster.suspectLeader(at: index) }
    cluster.run()
    try cluster.execute(6)
    let earlier = try ManualCluster()[2]
    var kinds: Set<String> = []
    for record in cluster.nodes[2].records {
      let vote: (kind: String, epoch: Epoch)
      switch record {
      case .preparing(let view): vote = ("prepare", view.epoch)
      case .locked(let lock): vote = ("commit", lock.epoch)
      case .opened(let newView): vote = ("new-view", newView.statement.epoch)
      case .leftView(let viewChange): vote = ("view-change", viewChange.statement.epoch)
      case .block, .decided, .viewChange, .checkpoint, .stable, .epoch, .rejoining: continue
      }
      #expect(Journal.Recovery([record]).hasVotes(beyond: earlier) == (vote.epoch == 1))
      if vote.epoch == 1 { kinds.insert(vote.kind) }
    }
    #expect(kinds.count == 4)
  }

  @Test func `at each step, a host hands out only the certificates that are on its disk`() throws {
    for steps in 0... {
      let node = try crossing(until: 4) { $0.nodes[3].actionsLeft = steps }.nodes[3]
      let durable = node.recovery
      #expect(node.host.lineage(to: 9).allSatisfy(durable.lineage.contains))
      #expect(node.host.change(to: 1).map(durable.lineage.contains) ?? true)
      #expect(node.host.stableCheckpoint?.sequence ?? 0 <= durable.stable?.sequence ?? 0)
      if node.isUp { return #expect(node.host.lineage(to: 9).count == 1) }
    }
  }

  @Test(arguments: UInt64(3)...9)
  func `a successor keeps all blocks, whichever state has survived`(last: UInt64) throws {
    let cluster = try crossing(until: last)
    let node = cluster.nodes[2]
    for pages in [MemoryPages()] + node.earlierPages {
      let source = Succession.Source(records: node.records, pages: pages)
      let succession = try Succession(
        of: cluster.genesis, sources: [source], scheme: cluster.scheme)
      #expect(succession.lastKept == SequenceNumber(last))
    }
  }

  @Test(arguments: UInt64(1)...9)
  func `a view-change is valid for replicas that started before or after its checkpoint`(
    base: UInt64
  ) throws {
    let trusted = try TrustedCheckpoint(
      network.certificate(network.summary(at: 6)), members: network.members)
    let stable = network.certificate(network.summary(at: SequenceNumber(base)))
    let message = Message.viewChange(network.viewChange(to: 1, by: 1, stable: stable))
    for start in [nil, trusted] {
      let verifier = Verifier(genesis: network.genesis, from: start, scheme: network.scheme)
      #expect(verifier.rejection(of: message) == nil)
    }
  }

  /// The epoch ends within the follower's first window, at its end, or beyond it.
  @Test(arguments: [4, 16, 20] as [UInt64], [true, false])
  func `a follower adopts no state that former members certify beyond their term`(
    end: UInt64, isHeardFirst: Bool
  ) throws {
    var cluster = try ManualCluster(observers: 1) { $0.epochLength = end }
    cluster.delivers = { $0.to != 4 }
    try cluster.reconfigure(to: cluster.reweighted([2, 2, 2, 2]), until: end, at: [0, 1, 2, 3])
    cluster.nodes[4].replica.following.sources = [0]
    let forged = Manifest(lineage: [], certificate: cluster.certificate(cluster.summary(at: 24)))
    let change = Manifest(lineage: cluster[0].changes, certificate: nil)
    let blocks = Journal.Recovery(cluster.nodes[0].records.filter { $0.sequence != nil })
      .slots.flatMap(\.blocks)
    let manifests = isHeardFirst ? [forged, change] : [change, forged]
    for content in manifests.map(Feed.Content.progress)
      + blocks.map({ .decision(cluster.decision($0)) })
    {
      let feed = Feed(content, by: cluster.signer(0).publicKey)
      cluster.send(.feed(cluster.seal(.feed, feed, by: 0)), to: 4)
    }
    #expect(cluster[4].executed == SequenceNumber(min(end, 16)))
    #expect(cluster[4].position.low <= SequenceNumber(end))
  }
}
