import Testing
import WitanCrypto

@testable import Witan

/// F67: attacks by former members on clients and replicas that were away. Each test names the
/// changes to the core that turn it red.
struct TrustFaults {
  let network: Network
  static let day: Micros = .seconds(86_400)

  init() throws {
    var parameters = Parameters.withoutDelays
    parameters.epochLength = 64
    network = try Network(4, parameters: parameters)
  }

  private func client(
    at time: Micros, from checkpoint: TrustedCheckpoint? = nil
  ) -> LightClient {
    LightClient(
      genesis: network.genesis, from: checkpoint, timeOfDay: Timestamp(time), scheme: network.scheme
    )
  }

  // Red if the age of a client's knowledge isn't checked.
  @Test("F67: a client without news for the trusting period follows no members")
  func f67Expiry() throws {
    let change = try network.renewal(in: 1, at: 64)
    var inTime = client(at: Micros(LightClient.trustingPeriod))
    try inTime.follow([change])
    #expect(inTime.epoch == 1)
    var late = client(at: Micros(LightClient.trustingPeriod) + 1)
    let fault = LightClient.VerificationError.expired(since: 0, period: .seconds(14 * 86_400))
    #expect(throws: fault) { try late.follow([change]) }
    #expect(throws: fault) { try late.verify(network.certificate(network.summary(at: 32))) }
    let header = network.header(after: nil)
    #expect(throws: fault) {
      try late.verify(network.committed(header), of: header)
    }
    #expect(late.epoch == 0 && late.latest == nil)
    // A network whose members never change has no former ones.
    let fixed = try Network(4)
    var eternal = LightClient(
      genesis: fixed.genesis, timeOfDay: Timestamp(Self.day * 1_000), scheme: fixed.scheme)
    try eternal.verify(fixed.certificate(fixed.summary(at: 32)))
  }

  @Test("F67: a late client trusts what another client of its process has followed")
  func f67CatchingUp() throws {
    let late = Micros(LightClient.trustingPeriod) + Self.day
    var other = client(at: Self.day)
    try other.follow([network.renewal(in: 1, at: 64)])
    other.confirm(at: Timestamp(late))
    var quorumClient = QuorumClient(
      genesis: network.genesis, signer: network.client(), timeOfDay: Timestamp(late),
      scheme: network.scheme)
    #expect(quorumClient.light.isExpired)
    var effects: [QuorumClient.Effect] = []
    quorumClient.catchUp(with: other, at: 0, into: &effects)
    quorumClient.catchUp(with: client(at: late), at: 0, into: &effects)
    quorumClient.light.timeOfDay = Timestamp(late)
    #expect(quorumClient.light.epoch == 1 && !quorumClient.light.isExpired && effects.count == 1)
  }

  // Red if a trusted checkpoint's members aren't used.
  @Test("F67: a client from a trusted checkpoint refuses earlier members")
  func f67TrustedCheckpoint() throws {
    let change = try network.renewal(in: 1, at: 64)
    let checkpoint = try TrustedCheckpoint(change.certificate, members: change.members)
    #expect(try TrustedCheckpoint(decoding: checkpoint.encoded) == checkpoint)
    #expect(throws: CertificateError.mismatch("the members in office")) {
      try TrustedCheckpoint(change.certificate, members: network.members)
    }
    var client = client(at: 0, from: checkpoint)
    #expect(client.epoch == 1 && client.latest == change.certificate)
    #expect(throws: LightClient.VerificationError.forgotten(0)) {
      try client.verify(network.certificate(network.summary(at: 1_000)))
    }
    let present = network.summary(at: 96, epoch: 1, members: change.members)
    try client.verify(network.withKeys(of: 1).certificate(present, epoch: 1))
    try client.follow([try network.renewal(in: 2, at: 128)])
    #expect(client.epoch == 2)
  }

  @Test(arguments: [QuorumClient.Read.fast(), .attested(since: 0)], [2, 3])
  func `the answers of a quorum renew a client's trust`(read: QuorumClient.Read, count: Int) {
    var client = ClientHarness(network)
    for tag in UInt64(1)...3 {
      client.handle(.read(tag: tag, question: [1], read))
      #expect((client.query == nil) == (tag == 3 && count < 3))
      client.receive(
        .result([7]), to: client.query?.query, at: 8, from: Array(network.ids.prefix(count)))
      client.now = client.now + Self.day * 10
    }
  }

  // Red if a client trusts the members that it knew before.
  @Test("F67: a client without news for the trusting period ends its requests")
  func f67Sessions() throws {
    for days in [UInt64(13), 15] {
      var client = ClientHarness(network)
      client.synchronize(at: 3)
      client.now = client.now + Self.day * 10
      client.synchronize(at: 4)
      // The period starts again with these replies.
      client.handle(.submit(tag: 7, operations: [[1]]))
      #expect(client.finished.isEmpty)
      client.now = client.now + Self.day * days
      client.handle(.read(tag: 8, question: [1], .fast()))
      #expect(client.finished[8] == (days < 14 ? nil : .failure(.notSent(.expired))))
      #expect((client.finished[7] == nil) == (days < 14))
      #expect((client.quorumClient.timerDue != nil) == (days < 14))
      #expect(client.quorumClient.unfinished == (days < 14 ? 2 : 0))
    }
  }

  // Red if a replica can't start from a checkpoint, or trusts the genesis' members anyway.
  @Test("F67: a replica from a trusted checkpoint refuses other successors")
  func f67LongRange() throws {
    let terms = try TermFaults()
    var cluster = terms.cluster
    let truth = try #require(cluster[4].changes.first)
    let others = try Membership([cluster.member(0), cluster.member(1)])
    let summary = cluster.summary(at: 4, timestamp: 1, epoch: 1, members: others)
    let forged = EpochChange(certificate: cluster.certificate(summary), members: others)
    let manifest = cluster.manifest(forged.certificate, lineage: [forged], epoch: 1)
    // A verifier that knows only the genesis must accept it.
    let early = Verifier(genesis: cluster.genesis, scheme: cluster.scheme)
    #expect(throws: Never.self) { try early.verify(manifest) }
    let checkpoint = try TrustedCheckpoint(truth.certificate, members: truth.members)
    let informed = Verifier(genesis: cluster.genesis, from: checkpoint, scheme: cluster.scheme)
    #expect(throws: MessageError.self) { try informed.verify(manifest) }

    cluster.crash(7)
    cluster.nodes[7].records = []
    try cluster.restart(7, from: checkpoint)
    #expect(cluster[7].epoch == 1 && cluster[7].executed == 0 && cluster.fault == nil)
    cluster.send(manifest, to: 7)
    cluster.elapse(.seconds(30))
    #expect(cluster[7].executed == 10 && cluster[7].verifier.members(of: 1) == truth.members)
  }
}
