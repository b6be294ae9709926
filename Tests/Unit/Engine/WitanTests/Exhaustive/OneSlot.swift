import WitanCrypto

@testable import Witan

/// The first sequence of a network of four: up to two blocks that the leader may propose, and all
/// votes on them.
struct OneSlot {
  /// An event for a replica. Blocks and replicas are numbered.
  enum Event: Hashable {
    case proposal(block: Int)
    case verdict(block: Int)
    case prepare(by: Int, block: Int)
    case commit(by: Int, block: Int)

    func renamed(_ seat: (Int) -> Int) -> Event {
      switch self {
      case .prepare(let by, let block): .prepare(by: seat(by), block: block)
      case .commit(let by, let block): .commit(by: seat(by), block: block)
      case .proposal, .verdict: self
      }
    }
  }

  let network: Network
  let blocks: [Block]
  private let observations: [Event: HostEvent]

  init(blocks count: Int) throws {
    let authority = SimulatedAuthority(seed: 3)
    let members = (0..<4).map {
      Member(id: $0.replicaID, key: authority.signer(UInt64($0)).publicKey)
    }
    network = Network(
      authority: authority,
      genesis: try Genesis(
        name: "one slot", members: members, applicationRoot: Deployment(NoApplication()).root))
    // The leader proposes the first block itself, at time 0.
    blocks = (0..<count).map { [network] index in
      Block(
        height: 1, previous: network.chain, proposer: 0, timestamp: 0, epoch: 0,
        requests: [network.request(operations: [[UInt8(index)]])])
    }
    let verifier = network.verifier
    var observations: [Event: HostEvent] = [:]
    for (index, block) in blocks.enumerated() {
      observations[.proposal(block: index)] = .message(
        try verifier.verify(network.propose(block, by: 0)))
      observations[.verdict(block: index)] = .response(.validated(block.digest, .valid))
      for seat in 0..<4 {
        observations[.prepare(by: seat, block: index)] = .message(
          try verifier.verify(network.prepare(block, by: seat)))
        observations[.commit(by: seat, block: index)] = .message(
          try verifier.verify(network.commit(block, by: seat)))
      }
    }
    self.observations = observations
  }

  /// A replica in its initial state. The leader has a request and waits for the verdict on its
  /// draft.
  func participant(seat: Int) throws -> Participant {
    let host = try Host(
      genesis: network.genesis, identity: seat.replicaID, signer: network.signer(seat),
      scheme: network.scheme, at: Participant.moment, application: Deployment(NoApplication()))
    var participant = Participant(seat: seat, host: host, digests: blocks.map(\.digest))
    if seat == 0 {
      participant.handle(.request(try host.verifier.verify(blocks[0].requests[0])))
    }
    return participant
  }

  func apply(_ event: Event, to participant: inout Participant) {
    if let observation = observations[event] { participant.handle(observation) }
  }
}

/// A host with a record of its broadcasts. Its disk and application respond at once, except for
/// verdicts.
struct Participant {
  /// Broadcasts about the slot: one bit for each kind and block.
  struct Sent: OptionSet, Hashable {
    let rawValue: UInt8

    static func proposal(_ block: Int) -> Sent { Sent(rawValue: 1 << block) }
    static func prepare(_ block: Int) -> Sent { Sent(rawValue: 4 << block) }
    static func commit(_ block: Int) -> Sent { Sent(rawValue: 16 << block) }
  }

  /// The part of a replica's state that its handling of the slot's messages reads or that others
  /// can observe.
  ///
  /// Replicas with equal standings behave equally: `Replica+Agreement` decides only by these
  /// fields. It also writes evidence, quotas and timers but doesn't read them.
  struct Standing: Hashable {
    var view: UInt64
    var isActive: Bool
    var proposal: Int?
    var isValid: Bool
    /// The block that each seat voted for, plus one; zero if none.
    var prepares: SIMD4<Int8>
    var commits: SIMD4<Int8>
    var isPrepared: Bool
    var lock: Int?
    var isDecided: Bool
    var executed: UInt64
    var sent: Sent
    var decided: Int?

    func renamed(_ seat: (Int) -> Int) -> Standing {
      var copy = self
      for index in 0..<4 {
        copy.prepares[seat(index)] = prepares[index]
        copy.commits[seat(index)] = commits[index]
      }
      return copy
    }
  }

  static let moment = Moment(0, timeOfDay: 0)

  let seat: Int
  private var host: Host
  let digests: [Digest]
  private(set) var sent: Sent = []
  private(set) var decided: Int?
  /// The number of messages that the last event caused.
  private(set) var sentLast = 0
  /// The first fault of the replica.
  private(set) var fault: String?
  /// The last block whose lock was written.
  private var locked: Digest?

  init(seat: Int, host: Host, digests: [Digest]) {
    self.seat = seat
    self.host = host
    self.digests = digests
    self.host.delegated = .validation
    perform()
  }

  var replica: Replica { host.replica }

  mutating func handle(_ event: HostEvent) {
    sentLast = 0
    host.handle(event, at: Self.moment)
    perform()
    fault = fault ?? replica.violatedInvariant
  }

  private mutating func perform() {
    while let action = host.next() {
      switch action {
      case .write(let records):
        for case .locked(let lock) in records { locked = lock.digest }
        host.handle(.written(journalSize: 0), at: Self.moment)
      case .ask(.offer(let request)):
        if let response = host.respond(to: .offer(request)) {
          host.handle(.response(response), at: Self.moment)
        }
      case .send(let message, let receiver):
        sentLast += 1
        if receiver == nil { record(message) }
      case .report(.decided(let certificate, _)):
        if decided != nil { fault = "two decisions" }
        decided = index(of: certificate.digest)
      default: break
      }
    }
  }

  private mutating func record(_ message: Message) {
    switch message {
    case .prePrepare(let proposal): say(.proposal(index(of: proposal.body.digest)))
    case .prepare(let vote): say(.prepare(index(of: vote.statement.digest)))
    case .commit(let vote):
      if locked != vote.statement.digest { fault = "a commit before its lock is on disk" }
      say(.commit(index(of: vote.statement.digest)))
    default: break
    }
  }

  private mutating func say(_ statement: Sent) {
    if !sent.insert(statement).inserted { fault = "\(statement) was sent twice" }
  }

  private func index(of digest: Digest) -> Int { digests.firstIndex(of: digest) ?? -1 }

  private func votes(_ tally: VoteTally) -> SIMD4<Int8> {
    var votes = SIMD4<Int8>()
    for seat in 0..<4 {
      if let vote = tally.vote(of: Seat(seat)) { votes[seat] = Int8(index(of: vote.digest) + 1) }
    }
    return votes
  }

  var standing: Standing {
    let slot = replica.window[1]
    return Standing(
      view: replica.view.rawValue, isActive: replica.phase == .active,
      proposal: slot.proposal.map { index(of: $0.header.digest) },
      isValid: slot.state == .valid, prepares: votes(slot.prepares),
      commits: votes(slot.commits), isPrepared: slot.isPrepared,
      lock: slot.lock.map { index(of: $0.header.digest) }, isDecided: slot.isDecided,
      executed: replica.executed.rawValue, sent: sent, decided: decided)
  }
}
