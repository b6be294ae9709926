import WitanNetwork
import Testing
import Witan
import WitanCrypto
import WitanDraw

@Suite struct DiscoveryTests {
  private let network = DiscoveryCluster.network

  /// A single node whose peers are only keys.
  private struct Lone {
    let authority = SimulatedAuthority(seed: 1)
    var node: Discovery
    var now: Micros = .seconds(100)
    var effects: [Discovery.Effect] = []

    init(_ parameters: Discovery.Parameters = .init()) {
      node = Discovery(
        signer: authority.signer(0), scheme: .simulated(authority),
        network: DiscoveryCluster.network,
        address: 0, isDialable: true, bootstrap: [1], parameters: parameters, draw: Draw(seed: 1))
    }

    func record(
      _ key: UInt64, at address: NodeIndex, sequence: UInt64 = 1, isDialable: Bool = true
    ) -> PeerRecord {
      PeerRecord(
        signedBy: authority.signer(key), network: DiscoveryCluster.network, address: address,
        sequence: sequence, isDialable: isDialable)
    }

    mutating func give(_ input: Discovery.Input) {
      effects = []
      node.handle(input, at: now, into: &effects)
    }

    mutating func tick(_ count: Int = 1) {
      for _ in 0..<count {
        now = now + .seconds(2)
        give(.tick)
      }
    }

    /// Lets the bootstrap machine ask the node, and answer its question with records.
    mutating func tell(_ records: [PeerRecord], from machine: NodeIndex = 1) {
      tick(4)
      give(.received(.found(records, answerer: record(1, at: 1)), from: machine))
    }

    var refusals: [Discovery.Refusal] {
      effects.compactMap { if case .refused(let refusal, _) = $0 { refusal } else { nil } }
    }
  }

  @Test func `nodes find their neighbourhood from one bootstrap machine`() {
    var parameters = Discovery.Parameters()
    parameters.bucketSize = 16
    var cluster = DiscoveryCluster(honest: 30, parameters: parameters)
    cluster.run(ticks: 40)
    for node in 0..<30 {
      // At most half of all keys and a few more are in one bucket, which has room for 16.
      #expect(cluster.known(to: node).count >= 24)
      #expect(!cluster.known(to: node).contains(node))
    }
    #expect(cluster.refused.isEmpty)
  }

  @Test func `Byzantine nodes are isolated, and their forged records don't spread`() {
    let honest = 30
    var cluster = DiscoveryCluster(honest: honest, attackers: 15) { cluster, attacker in
      (0..<16).map { index in
        // Some generate keys and never forge records, so they can't be detected.
        let kind = attacker % 2 == 0 ? 1 + index % 2 : index % 4
        let victim = cluster.nodes[(attacker * 7 + index) % honest].record
        switch kind {
        // A correct node's record with a changed address and the old signature.
        case 0:
          return PeerRecord(
            subject: victim.subject, address: NodeIndex(attacker), sequence: victim.sequence + 1,
            isDialable: true, signature: victim.signature)
        // The Byzantine node's own key at a correct machine.
        case 1:
          return PeerRecord(
            signedBy: cluster.signer(1_000 * attacker + index), network: DiscoveryCluster.network,
            address: victim.address, sequence: 9, isDialable: index % 8 < 4)
        // The Byzantine node's own key at an unused address.
        case 2:
          return PeerRecord(
            signedBy: cluster.signer(1_000 * attacker + index), network: DiscoveryCluster.network,
            address: NodeIndex(5_000 + index), sequence: 9, isDialable: index % 8 < 4)
        // A valid record of another network.
        default:
          return PeerRecord(
            signedBy: cluster.signer(attacker), network: SHA256.hash([2]),
            address: NodeIndex(attacker),
            sequence: 9, isDialable: true)
        }
      }
    }
    cluster.run(ticks: 60)
    for node in 0..<honest {
      let truth = Set(cluster.nodes.map(\.record))
      // Only authentic records are passed on.
      #expect(cluster.nodes[node].confirmed.allSatisfy(truth.contains))
      let others = cluster.nodes[node].confirmed.count { $0.address.offset < honest }
      #expect(others >= 12)
      #expect(
        cluster.nodes[node].known.allSatisfy { record in
          record.isAuthentic(.simulated(cluster.authority), network: network)
        })
    }
    #expect(cluster.refused.allSatisfy { $0.from.offset >= honest })
    #expect(Set(cluster.refused.map(\.from)).count == 7)
  }

  @Test func `a node's new record replaces the old one everywhere`() {
    var parameters = Discovery.Parameters()
    // No node answers here, and none may be removed for it.
    parameters.silences = 100
    var lone = Lone(parameters)
    lone.tell([lone.record(5, at: 5)])
    lone.tell([lone.record(5, at: 6, sequence: 2)])
    #expect(lone.node.known.contains(lone.record(5, at: 6, sequence: 2)))
    lone.tell([lone.record(5, at: 5)])
    let key = lone.authority.signer(5).publicKey
    #expect(lone.refusals == [.stale(key, known: 2, given: 1)])
    lone.tell([lone.record(5, at: 7, sequence: 2)])
    #expect(lone.refusals == [.contradictory(key)])
    #expect(lone.node.known.contains(lone.record(5, at: 6, sequence: 2)))
    #expect(!lone.node.isBanned(1, at: lone.now))
  }

  @Test func `a machine is banned after three invalid answers`() {
    var lone = Lone()
    let truth = lone.record(5, at: 5)
    let forged = PeerRecord(
      subject: truth.subject, address: 6, sequence: 1, isDialable: true, signature: truth.signature)
    lone.tell([forged])
    #expect(lone.refusals == [.forged(truth.subject)])
    lone.tell((2..<40).map { lone.record($0, at: NodeIndex(Int($0))) })
    #expect(lone.refusals == [.oversized(38)])
    #expect(lone.node.known.count == 1)
    lone.give(.received(.found([], answerer: lone.record(1, at: 1)), from: 1))
    #expect(lone.refusals == [.unasked])
    #expect(lone.node.isBanned(1, at: lone.now))
    lone.give(.received(.find(truth.subject, asker: lone.record(1, at: 1)), from: 1))
    #expect(lone.effects.isEmpty)
    lone.now = lone.now + .seconds(3_600)
    lone.give(.received(.find(truth.subject, asker: lone.record(1, at: 1)), from: 1))
    // The ban removed its entry, so the record is new.
    #expect(lone.effects.count == 2)
  }

  @Test func `a request must have the sender's own record and address`() {
    var lone = Lone()
    let other = lone.record(5, at: 5)
    lone.give(.received(.find(other.subject, asker: other), from: 6))
    #expect(lone.refusals == [.elsewhere(other.subject)])
    #expect(lone.node.known.isEmpty)
    lone.give(.received(.find(other.subject, asker: other), from: 5))
    #expect(lone.node.confirmed == [other])
    #expect(
      lone.effects == [.discovered(other), .send(.found([], answerer: lone.node.record), to: 5)])
  }

  @Test func `only confirmed records are passed on`() {
    var lone = Lone()
    lone.tell([lone.record(5, at: 5), lone.record(6, at: 6)])
    lone.give(.received(.find(lone.node.record.subject, asker: lone.record(5, at: 5)), from: 5))
    let asker = lone.record(7, at: 7)
    lone.give(.received(.find(asker.subject, asker: asker), from: 7))
    guard case .send(.found(let records, _), _)? = lone.effects.last else {
      Issue.record("no answer")
      return
    }
    #expect(Set(records.map(\.address)) == [1, 5])
  }

  @Test func `new nodes replace only nodes that don't answer`() {
    var parameters = Discovery.Parameters()
    parameters.bucketSize = 1
    var lone = Lone(parameters)
    func meet(_ key: UInt64) {
      let record = lone.record(key, at: NodeIndex(Int(key)))
      lone.give(.received(.find(record.subject, asker: record), from: record.address))
    }
    for key in 1...200 as ClosedRange<UInt64> { meet(key) }
    let first = Set(lone.node.known)
    for key in 201...400 as ClosedRange<UInt64> { meet(key) }
    let kept = Set(lone.node.known).intersection(first)
    #expect(kept == first)
    #expect((6...12).contains(first.count))
    // Its questions aren't answered.
    lone.tick(20)
    for key in 201...400 as ClosedRange<UInt64> { meet(key) }
    #expect(lone.node.known.count > 4)
    #expect(first.isDisjoint(with: lone.node.known))
  }

  @Test func `a machine has at most two entries`() {
    var lone = Lone()
    for key in 10..<60 as Range<UInt64> {
      let record = lone.record(key, at: 9)
      lone.give(.received(.find(record.subject, asker: record), from: 9))
    }
    #expect(lone.node.known.count == 2)
  }

  @Test func `a machine's own record replaces those from others`() {
    var lone = Lone()
    lone.tell((20..<23).map { lone.record($0, at: 9, isDialable: false) })
    #expect(lone.node.known.count { $0.address == 9 } == 2)
    let truth = lone.record(9, at: 9)
    lone.give(.received(.find(truth.subject, asker: truth), from: 9))
    #expect(lone.node.known.filter { $0.address == 9 } == [truth])
  }

  @Test func `silent nodes are removed, and found again when they return`() {
    var cluster = DiscoveryCluster(honest: 10)
    cluster.run(ticks: 20)
    #expect(cluster.known(to: 3).contains(4))
    cluster.silent = [4]
    cluster.run(ticks: 80)
    #expect((0..<10).allSatisfy { $0 == 4 || !cluster.known(to: $0).contains(4) })
    cluster.silent = []
    cluster.run(ticks: 30)
    #expect(cluster.known(to: 3).contains(4))
  }

  @Test func `the same seed gives the same`() {
    func run() -> [[PeerRecord]] {
      var cluster = DiscoveryCluster(honest: 12)
      cluster.run(ticks: 15)
      return cluster.nodes.map(\.known)
    }
    #expect(run() == run())
  }

  @Test func `a record has one encoding, and any change invalidates its signature`() throws {
    let lone = Lone()
    let scheme = SignatureScheme.simulated(lone.authority)
    let record = lone.record(5, at: 258, sequence: 77)
    let bytes = record.encoded
    #expect(bytes.count == PeerRecord.byteCount)
    #expect(try PeerRecord(decoding: bytes) == record)
    #expect(record.isAuthentic(scheme, network: network))
    #expect(!record.isAuthentic(scheme, network: SHA256.hash([9])))
    #expect(Array(bytes[32..<45]) == [2, 1, 0, 0, 77, 0, 0, 0, 0, 0, 0, 0, 1])
    for index in bytes.indices {
      var changed = bytes
      changed[index] ^= 0x81
      // Either decoding fails, or the signature is invalid.
      if let record = try? PeerRecord(decoding: changed) {
        #expect(!record.isAuthentic(scheme, network: network))
        #expect(record.encoded == changed)
      }
    }
    for count in bytes.indices {
      #expect(throws: Malformed.truncated) { try PeerRecord(decoding: Array(bytes[..<count])) }
    }
  }
}
