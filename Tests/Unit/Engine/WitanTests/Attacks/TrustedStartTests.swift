import Testing
import WitanCrypto

@testable import Witan

/// r3 starts from a trusted checkpoint in the middle of an epoch, and knows nothing before it.
struct TrustedStartTests {
  /// The checkpoint in the view-changes of the faulty r0.
  enum Base: CaseIterable { case start, unsignedStart, earlier, trustedAsStart }

  private var cluster: ManualCluster
  private let trusted: TrustedCheckpoint
  private let bases: [Base: CheckpointCertificate]

  init() throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    try cluster.reconfigure(to: cluster.reweighted([2, 2, 2, 2]))
    let start = try #require(cluster[1].stable)
    try cluster.execute(5...8)
    let earlier = try #require(cluster[1].stable)
    try cluster.execute(9...12)
    trusted = try TrustedCheckpoint(#require(cluster[1].stable), members: cluster[1].members)
    cluster.crash(3)
    try cluster.restart(3, from: trusted)
    let junk = cluster.signatures(
      Statement(.checkpoint, epoch: 0, sequence: 0, digest: .zero), by: [0])
    bases = [
      .start: start, .earlier: earlier,
      .unsignedStart: CheckpointCertificate(summary: start.summary, epoch: 0, signatures: junk),
      .trustedAsStart: CheckpointCertificate(
        summary: trusted.certificate.summary, epoch: 0, signatures: junk),
    ]
    self.cluster = cluster
  }

  // Red if a leader names a view-change that one of its backups refuses.
  @Test(
    "Every correct leader opens its view, whatever checkpoint r0 shows", arguments: Base.allCases)
  mutating func viewsOpen(base: Base) throws {
    cluster.crash(0)
    for view: View in [1, 2, 3, 4] {
      let leader = cluster[1].members.leader(of: view).index
      let change = Message.viewChange(
        cluster.viewChange(to: view, by: 0, stable: bases[base], epoch: 1))
      if leader != 0, cluster[leader].verifier.rejection(of: change) == nil {
        cluster.send(change, to: leader)
      }
      for index in 1...3 where cluster[index].view < view { cluster.suspectLeader(at: index) }
      cluster.run()
      guard leader != 0 else { continue }
      cluster.elapse(.milliseconds(150))
      #expect((1...3).allSatisfy { cluster[$0].view == view && cluster[$0].phase == .active })
    }
  }

  // Red if a checkpoint that r3 can't check hides the locks of correct members.
  @Test("A new-view can't begin at an invented beginning of the epoch")
  func inventedStart() throws {
    let shown: [Base] = [.trustedAsStart, .earlier, .earlier]
    let changes = shown.enumerated().map {
      cluster.viewChange(to: 1, by: $0, stable: bases[$1], epoch: 1)
    }
    let newView = cluster.seal(
      .newView, NewViewBody(viewChanges: changes.map(\.signed), proposals: []), epoch: 1, view: 1,
      at: 12, by: cluster[1].members.leader(of: 1).index)
    #expect(
      cluster[3].verifier.validationError(of: newView, restingOn: changes)
        == .badNewView("the beginning of the epoch"))
  }

  @Test("A trusted checkpoint with damaged signatures is refused")
  mutating func damagedSignatures() throws {
    let junk = try #require(bases[.unsignedStart]).signatures
    let damaged = try TrustedCheckpoint(
      CheckpointCertificate(summary: trusted.certificate.summary, epoch: 1, signatures: junk),
      members: trusted.members)
    cluster.crash(3)
    #expect(throws: CertificateError.self) { try cluster.restart(3, from: damaged) }
  }

  @Test("After a start from the end of an epoch, a newcomer gets the state from former members")
  func stateOfFormerMembers() throws {
    var cluster = try ManualCluster(observers: 4) { $0.epochLength = 4 }
    for index in 4..<8 { cluster.crash(index) }
    try cluster.reconfigure(to: (4..<8).map { cluster.member($0) }, at: [0, 1, 2, 3])
    let trusted = try TrustedCheckpoint(
      #require(cluster[0].stable), members: cluster[0].members,
      formerMembers: cluster.genesis.members)
    try cluster.restart(4, from: trusted)
    cluster.elapse(.seconds(20))
    #expect(cluster[4].executed == 4)
    // It can lead a client that knows only the genesis to the present members.
    #expect(cluster[4].lineage.changes(after: 0).map(\.members) == [cluster[4].members])
  }

  @Test func `the former members of a trusted checkpoint vouch for no receipt`() throws {
    var cluster = try ManualCluster(observers: 4) { $0.epochLength = 4 }
    try cluster.reconfigure(to: (4..<8).map { cluster.member($0) }, at: [0, 1, 2, 3])
    let trusted = try TrustedCheckpoint(
      #require(cluster[0].stable), members: cluster[0].members,
      formerMembers: cluster.genesis.members)
    let chain = cluster.genesis.digest
    let request = Request(
      number: 1, expiry: 9, operations: [[1]], signer: cluster.client(), chain: chain)
    let replies = (0..<3).flatMap {
      Reply.signed(
        [ReplyBody(to: request, outcome: .result([7]))], epoch: 0, view: 0, sequence: 2,
        by: $0.replicaID, with: cluster.nodes[$0].signer, chain: chain)
    }
    let receipt = Receipt(for: request, .result([7]), at: 2, replies: replies)
    func verify(from checkpoint: TrustedCheckpoint?) throws {
      var light = LightClient(
        genesis: cluster.genesis, from: checkpoint, timeOfDay: 0, scheme: cluster.scheme)
      try light.verify(receipt)
    }
    try verify(from: nil)
    #expect(throws: LightClient.VerificationError.forgotten(0)) { try verify(from: trusted) }
  }

  // Red if the journal doesn't contain the checkpoint: r3 would hide its lock, and be convicted.
  @Test("A replica that restarts without its trusted checkpoint still shows its locks")
  func restartWithout() throws {
    var cluster = try ManualCluster()
    cluster.crash(3)
    try cluster.execute(1...4)
    let trusted = try TrustedCheckpoint(#require(cluster[0].stable), members: cluster.members)
    cluster.delivers = { $0.kind != .manifest && $0.kind != .decision }
    try cluster.restart(3, from: trusted)
    try cluster.execute(5)
    cluster.crash(3)
    try cluster.restart(3)
    cluster.suspectLeader(at: 3)
    cluster.run()
    #expect(cluster.lastViewChange(by: 3)?.body.locks.count == 1 && cluster.evidence.isEmpty)
  }
}
