import Testing
import Witan
import WitanCrypto

@testable import WitanEvents

/// Recording by nodes, without a simulator.
struct ReplicaRecorderTests {
  /// Four replicas with recorders in one process. Messages arrive at once.
  private struct Quartet {

    let authority = SimulatedAuthority(seed: 5)
    let genesis: Genesis
    var hosts: [Host] = []
    var recorders: [ReplicaRecorder] = []
    private var inbox: [(Int, HostEvent)] = []
    private static let now = Moment(2, timeOfDay: 2)

    init() throws {
      let authority = authority
      let members = (0..<4 as Range<UInt32>).map {
        Member(id: ReplicaID($0), key: authority.signer(UInt64($0)).publicKey, power: 1)
      }
      let root = try Deployment(NoApplication()).root
      genesis = try Genesis(name: "quartet", members: members, applicationRoot: root)
      for index in 0..<4 as Range<UInt32> {
        hosts.append(
          try Host(
            genesis: genesis, identity: ReplicaID(index), signer: authority.signer(UInt64(index)),
            scheme: .simulated(authority), at: Self.now, application: Deployment(NoApplication())))
        var recorder = ReplicaRecorder()
        recorder.began(genesis)
        recorder.present(NodeID(ReplicaID(index)), as: ReplicaID(index))
        recorders.append(recorder)
      }
      for index in 0..<4 { perform(at: index) }
    }

    /// Lets all replicas execute a request.
    mutating func ask(_ number: UInt64) throws {
      let request = Request(
        number: number, expiry: 100, operations: [[1]], signer: authority.signer(9),
        chain: genesis.digest)
      for index in 0..<4 {
        inbox.append((index, .request(try hosts[index].verifier.verify(request))))
      }
      while !inbox.isEmpty {
        let (index, event) = inbox.removeFirst()
        hosts[index].handle(event, at: Self.now)
        perform(at: index)
      }
    }

    private mutating func perform(at index: Int) {
      while let action = hosts[index].next() {
        recorders[index].record(action, by: NodeID(index))
        switch action {
        case .write, .rewrite: hosts[index].handle(.written(journalSize: 0), at: Self.now)
        case .archive: hosts[index].handle(.archived, at: Self.now)
        case .send(let message, let receiver):
          let receivers = receiver.map { [Int($0.rawValue)] } ?? (0..<4).filter { $0 != index }
          for other in receivers { hear(message, from: index, at: other) }
        default: break
        }
      }
      let replica = hosts[index].replica
      recorders[index].record(
        ReplicaGauges(
          waiting: hosts[index].waitingRequests,
          awaited: replica.phase == .active ? nil : replica.view),
        by: NodeID(index))
    }

    private mutating func hear(_ message: Message, from sender: Int, at index: Int) {
      recorders[index].received(message, by: NodeID(index), from: NodeID(sender))
      if let verified = try? hosts[index].verifier.verify(message) {
        inbox.append((index, .message(verified)))
      }
    }
  }

  @Test func `a node records its members, its requests and its blocks`() throws {
    var quartet = try Quartet()
    for number in 1...3 as ClosedRange<UInt64> { try quartet.ask(number) }
    for index in 0..<4 {
      #expect(quartet.hosts[index].replica.executed == 3)
      let events = quartet.recorders[index].events
      for kind in [EventKind.prepared, .decided, .executed] {
        #expect(events.filter { $0.kind == kind }.map(\.slot) == [1, 2, 3])
      }
      #expect(events.contains { $0.kind == .mempoolChanged })
      #expect(events.count { $0.kind == .memberSeated } == 4)
    }
  }

  @Test func `a proof is recorded completely and once`() throws {
    let authority = SimulatedAuthority(seed: 5)
    func vote(_ digest: Digest) -> SignedStatement {
      Statement(.prepare, epoch: 0, view: 2, sequence: 7, digest: digest)
        .signed(by: 3, with: authority.signer(3), chain: .zero)
    }
    let evidence = Evidence.conflict(vote(SHA256.hash([1])), vote(SHA256.hash([2])))
    var recorder = ReplicaRecorder()
    recorder.record(.evidence(evidence), by: NodeID(0))
    recorder.record(.evidence(evidence), by: NodeID(1))
    #expect(recorder.events.map { $0.fieldsText?.contains("evidence") } == [true, false])
    var monitor = Monitor()
    for event in recorder.events { monitor.record(event) }
    let incident = try #require(monitor.incidents.first)
    #expect(monitor.incidents.count == 1 && incident.culprit == 3)
    #expect(incident.fault.conflict == .prepare && incident.conviction.sequence == 7)
    #expect(try Evidence(decoding: incident.evidence) == evidence)
  }

  @Test func `refusal reasons have unique names`() {
    #expect(Set(RefusalReason.allCases.map(\.words)).count == RefusalReason.allCases.count)
    #expect(RefusalReason(.badSignature).words == "bad signature")
    // Rejections and events agree on which messages prove a fault.
    for rejection in [.badSignature, .equivocation, .duplicate] as [MessageError] {
      #expect(RefusalReason(rejection).impliesFaultySender == rejection.impliesFaultySender)
    }
  }
}
