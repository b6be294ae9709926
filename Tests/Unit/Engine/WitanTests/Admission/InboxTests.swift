import Testing
import WitanTestSupport

@testable import Witan

struct InboxTests {
  private var cluster: ManualCluster
  private var inbox = Inbox()
  private let limits = AdmissionLimits(members: 4, parameters: Parameters())
  private let block: Block

  init() throws {
    cluster = try ManualCluster(faulty: [3])
    block = cluster.block(1, [cluster.request(1)])
  }

  /// Returns the senders of the dropped frames.
  @discardableResult
  private mutating func add(_ frame: [UInt8], of sender: Sender, times: Int = 1) -> [Sender] {
    let members = cluster.genesis.members
    return (0..<times).flatMap { number in
      let source: FrameSource =
        if case .replica(let id) = sender { .replica(id) } else { .client(UInt64(number)) }
      return inbox.add(frame, from: source, of: sender, among: members, within: limits)
    }.map(\.sender)
  }

  /// Begins all checks for which the threads have room.
  private mutating func begin() -> [Unchecked] {
    let verifier = cluster[0].verifier
    var begun: [Unchecked] = []
    while let action = inbox.next(verifier: { _, _ in verifier }) {
      if case .check(let frame) = action { begun.append(frame) }
      if case .checkInBackground(let frames) = action { begun += frames }
    }
    return begun
  }

  @Test(arguments: [Sender.address(1), .replica(3), .replica(77)], [1_000, 500_000])
  mutating func `a flooder displaces only its own frames, and others overtake it`(
    flooder: Sender, bytes: Int
  ) {
    let frame = [UInt8](repeating: 1, count: bytes)
    var dropped = add(frame, of: flooder, times: (20 << 20) / bytes)
    _ = begin()
    for honest in [Sender.address(2), .replica(1)] { dropped += add(frame, of: honest) }
    #expect(Set(dropped) == [flooder] && inbox.bytes <= limits.replicaBytes + limits.clientBytes)
    #expect(Set(begin().map(\.label.sender)).isSuperset(of: [.address(2), .replica(1)]))
  }

  @Test mutating func `votes don't wait behind clients' work, nor queries behind requests`() {
    let request = cluster.request(1)
    add(Message.request(request).encoded, of: .replica(1), times: 500)
    add(
      Message.endorsement(cluster.vote(.endorsement, for: .zero, at: 0, by: 1)).encoded,
      of: .replica(1),
      times: 500)
    add(Call.request(request).encoded, of: .address(1), times: 500)
    _ = begin()
    let vote = cluster.prepare(block, by: 1).encoded
    let query = Call.query(cluster.query([1])).encoded
    add(vote, of: .replica(1))
    add(query, of: .address(1))
    #expect(begin().map(\.frame) == [vote, query])
  }

  @Test mutating func `each member has room for its longest frame, and for no longer one`() {
    let longest = [UInt8](repeating: 1, count: limits.replicaFrameBytes)
    #expect(add(longest + [1], of: .replica(0)) == [.replica(0)])
    var dropped = add(longest, of: .replica(0))
    for id in 1..<UInt32(50) { dropped += add(longest, of: .replica(ReplicaID(id)), times: 9) }
    #expect(!dropped.contains(.replica(0)) && inbox.bytes <= limits.replicaBytes)
  }

  // MARK: Statistics

  private mutating func receive(_ frames: [[UInt8]]) -> SenderTraffic {
    for frame in frames { cluster.handle(.frame(frame, from: .replica(3)), at: 0) }
    return cluster.nodes[0].host.engine.statistics[.replica(3)]
  }

  @Test mutating func `an unrequested block is dropped before it is checked`() {
    let frame = Message.block(cluster.seal(.block, block, at: 1, by: 3)).encoded
    #expect(receive([frame]).bytes == UInt64(frame.count) && cluster.nodes[0].latest.isEmpty)
  }

  @Test mutating func `a member is blamed only for what no correct member sends`() {
    let frames = [cluster.prepare(block, by: 3), .request(cluster.request(1))].map(\.encoded)
    #expect(receive(frames + frames).invalidBytes == 0)
    #expect(receive([frames[1].dropLast()]).invalidBytes > 0)
  }

  /// The answer to a probe takes five seconds, which may explain a clock that seems to be behind.
  @Test(arguments: [(7, 7), (0, 0), (-4, 0), (-7, -2)])
  mutating func `a member's statistics have its last vote and its clock`(seen: Int, offset: Int) {
    let probe = Probe(nonce: cluster[0].rounds.nonce, sentAt: cluster.now, isAnswer: true)
    cluster.now = cluster.now + .seconds(5)
    cluster.clockOffset = .seconds(60)
    let body = StatusBody(
      isChangingView: false, stable: 0, held: 0, probe: probe,
      time: Timestamp(cluster.now + .seconds(UInt64(60 + seen))))
    let messages = [cluster.prepare(block, by: 3), .status(cluster.seal(.status, body, by: 3))]
    let traffic = receive(messages.map(\.encoded))
    #expect(traffic.lastVote == cluster.moment.timeOfDay && traffic.clockOffset == .seconds(offset))
  }
}
