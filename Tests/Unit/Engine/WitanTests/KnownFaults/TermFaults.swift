import Testing
import WitanCrypto

@testable import Witan

/// F67: statements of former members about blocks after their term. r0 to r3 served up to block 4,
/// and r4 to r7 have served since. Each test names the changes to the core that turn it red.
struct TermFaults {
  var cluster: ManualCluster
  let newcomers: [Member]

  init() throws {
    cluster = try ManualCluster(observers: 4) { $0.epochLength = 4 }
    newcomers = (4..<8).map { [cluster] in cluster.member($0) }
    try cluster.reconfigure(to: newcomers, at: [0, 1, 2, 3])
    cluster.elapse(.seconds(5))
    try execute(5...10)
    for index in 0..<4 { cluster.crash(index) }
  }

  private mutating func execute(_ numbers: ClosedRange<UInt64>) throws {
    for number in numbers {
      try cluster.submit(cluster.request(number), to: [4, 5, 6, 7])
      cluster.elapse(.seconds(1))
    }
  }

  private var executed: [SequenceNumber] { (4..<8).map { cluster[$0].executed } }

  /// A false state that former members certify, at the end of their epoch if `next` is given.
  private func forged(
    at sequence: SequenceNumber, by voters: [ReplicaID] = [0, 1, 2], next: [Member]? = nil
  ) throws -> CheckpointCertificate {
    let summary = cluster.summary(
      at: sequence, timestamp: Timestamp(cluster.now), root: SHA256.hash(Array("forged".utf8)),
      epoch: next == nil ? 0 : 1, members: try next.map { try Membership($0) })
    return cluster.certificate(summary, by: voters)
  }

  // Red if a certificate is accepted for a sequence after its epoch.
  @Test(
    "F67: former members can't halt a network with a state from its future",
    arguments: [[0, 1], [0, 1, 2]])
  mutating func f67LiveReplicas(voters: [ReplicaID]) throws {
    #expect(executed == [10, 10, 10, 10] && cluster[4].epoch == 1)
    let certificate = try forged(at: 1_000, by: voters, next: newcomers)
    for index in 4..<8 {
      let fault = cluster.send(cluster.manifest(certificate), to: index)
      #expect(fault == .badCertificate(.outsideTerm(0, 1_000)))
    }
    try execute(11...14)
    #expect(executed == [14, 14, 14, 14])
  }

  // Red if only the verifier checks terms. It may be a copy from before the epoch ended.
  @Test("F67: a manifest that was verified before its epoch ended is checked again")
  mutating func f67StaleVerifier() throws {
    let certificate = try forged(at: 1_000, next: newcomers)
    let early = Verifier(genesis: cluster.genesis, scheme: cluster.scheme)
    for index in 4..<8 {
      cluster.handle(.message(try early.verify(cluster.manifest(certificate))), at: index)
    }
    try execute(11...14)
    #expect(executed == [14, 14, 14, 14])
  }

  // Red if a light client accepts an epoch's certificates for any sequence.
  @Test("F67: a light client that followed the epochs refuses former members")
  func f67LightClients() throws {
    var client = LightClient(genesis: cluster.genesis, timeOfDay: 0, scheme: cluster.scheme)
    try client.follow(cluster[4].changes)
    try client.verify(try #require(cluster[4].stableCheckpoint))
    let latest = client.latest
    for next in [nil, newcomers] {
      let certificate = try forged(at: 1_000, next: next)
      #expect(throws: LightClient.VerificationError.certificate(.outsideTerm(0, 1_000))) {
        try client.verify(certificate)
      }
      // A client that knows only the genesis must accept them.
      var newcomer = LightClient(genesis: cluster.genesis, timeOfDay: 0, scheme: cluster.scheme)
      try newcomer.verify(certificate)
    }
    #expect(client.latest == latest)
    let block = cluster.block(5, [cluster.request(90)])
    #expect(throws: LightClient.VerificationError.certificate(.outsideTerm(0, 5))) {
      try client.verify(cluster.decision(block))
    }
  }

  // Red if a certificate isn't compared with the known end of its epoch.
  @Test("F67: former members can't end their epoch again")
  func f67OtherEnds() throws {
    let verifier = cluster[4].verifier
    let known = try #require(cluster[4].changes.first)
    #expect(verifier.validationError(of: known) == nil)
    let next = try Membership(newcomers)
    let other = EpochChange(
      certificate: try forged(at: 4, next: newcomers), members: next)
    #expect(verifier.validationError(of: other) == .otherEnd(0, 4))
    let early = EpochChange(
      certificate: try forged(at: 2, next: newcomers), members: next)
    #expect(verifier.validationError(of: early) == .otherEnd(0, 4))
    let late = EpochChange(
      certificate: try forged(at: 8, next: newcomers), members: next)
    #expect(verifier.validationError(of: late) == .outsideTerm(0, 8))
  }

  // Red if votes or locks of an earlier epoch are accepted for any sequence.
  @Test("F67: votes, decisions and locks outside their signers' term are refused")
  func f67Votes() throws {
    let verifier = cluster[4].verifier
    for (sequence, rejection) in [
      (4, nil), (5, .improper("a vote outside its signer's term")),
    ] as [(SequenceNumber, MessageError?)] {
      let vote = Message.commit(cluster.vote(.commit, for: .zero, at: sequence, by: 1))
      #expect(verifier.rejection(of: vote) == rejection)
    }
    let outside = MessageError.badCertificate(.outsideTerm(0, 5))
    let blocks = cluster.blocks(1...5)
    for count in 4...5 {
      let locks = blocks.prefix(count).map { cluster.lock($0, by: [1, 2]) }
      let change = Message.viewChange(cluster.viewChange(to: 1, by: 1, locks: locks))
      #expect(verifier.rejection(of: change) == (count == 4 ? nil : outside))
    }
    let decision = cluster.decision(blocks[4])
    let message = Message.decision(cluster.seal(.decision, decision, epoch: 1, by: 4))
    #expect(verifier.rejection(of: message) == outside)
  }
}
