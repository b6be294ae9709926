import Witan
import WitanEvents
import WitanNode

/// The duties of a cluster's members as one node sees them, in the terms of an `InactivityWatch`.
///
/// | rollup | cluster |
/// |---|---|
/// | slot | a block that this node voted on |
/// | committee | all members |
/// | attestation by gossip | a prepare or commit that this node received |
/// | attestation on L1 | a commit in the block's certificate |
/// | missed proposal | a leader that was replaced after a time-out, and whose block wasn't decided |
/// | epoch | 128 blocks, or fewer after five seconds |
///
/// A Byzantine leader can keep its proposals from a correct member, which then can't vote. So a
/// member that is connected to this node is excused until it has missed blocks of proposers with
/// more than f voting power, one of which is correct.
struct MemberDuties {
  /// The events of a block that isn't judged yet.
  private struct Round {
    var voters: Set<NodeID> = []
    /// False if this node only caught up, and so heard no votes.
    var isWitnessed = false
    var silentLeader: ReplicaID?
  }

  private struct OpenEpoch {
    let members: Digest
    let began: Micros
    let first: UInt32
    var next: UInt32
  }

  private(set) var watch: InactivityWatch
  private let node: NodeID
  private var rounds: [UInt32: Round] = [:]
  /// Executed blocks, which wait for late votes.
  private var waiting: [Summary] = []
  private var last: UInt32 = 0
  private var epoch: OpenEpoch?
  private var epochs: UInt64 = 0
  /// For each member, the proposers of the blocks that it has missed since its last vote.
  private var missed: [ReplicaID: Set<ReplicaID>] = [:]

  private struct Summary {
    let header: BlockHeader
    let members: Membership
    let signers: [ReplicaID]
    let time: Micros
  }

  private static let grace: Micros = .seconds(1)
  private static let epochLimit = (blocks: UInt32(128), time: Micros.seconds(5))

  init(of replica: ReplicaID, in genesis: Genesis) {
    node = NodeID(replica)
    watch = InactivityWatch(trusting: node, memory: 64)
    enrol(genesis.members, at: genesis.timestamp)
  }

  mutating func add(_ batch: NodeRecorder.Batch) {
    let judged = waiting.first.map { Event.slot($0.header.height) } ?? last
    waiting += batch.blocks.map {
      Summary(header: $0.header, members: $0.members, signers: $0.signers, time: $0.time)
    }
    last = waiting.last.map { Event.slot($0.header.height) } ?? last
    // A Byzantine member can vote for any sequence.
    for event in batch.events where event.slot >= judged && Int(event.slot) <= Int(last) + 1_024 {
      if event.kind == .proposalAccepted { rounds[event.slot, default: Round()].isWitnessed = true }
      let kind = StatementKind(rawValue: event.detail)
      guard event.kind == .messageReceived, kind == .prepare || kind == .commit else { continue }
      rounds[event.slot, default: Round()].voters.insert(event.subject)
    }
    for (leader, before) in batch.silences
    where rounds[Event.slot(before.next)]?.silentLeader == nil {
      rounds[Event.slot(before.next), default: Round()].silentLeader = leader
    }
  }

  /// Judges the blocks whose votes have had time to arrive.
  mutating func advance(to now: Micros, connected: Set<ReplicaID>) {
    let due = waiting.prefix { $0.time + Self.grace <= now }
    for block in due { judge(block, connected) }
    waiting.removeFirst(due.count)
    let first = waiting.first.map { Event.slot($0.header.height) } ?? last &+ 1
    rounds = rounds.filter { $0.key >= first }
    if let epoch, epoch.began + Self.epochLimit.time <= now { finishEpoch() }
  }

  private mutating func finishEpoch() {
    watch.finishEpoch()
    epoch = nil
  }

  private mutating func enrol(_ members: Membership, at time: Micros) {
    for member in members.members {
      let event = Event(.validatorKey, at: time, subject: NodeID(member.id))
      for part in Fingerprint(member.key.bytes)?.events(like: event) ?? [] { watch.add(part) }
    }
  }

  private mutating func hasMissedCorrectProposer(_ member: ReplicaID, in block: Summary) -> Bool {
    missed[member, default: []].insert(block.header.proposer)
    var seats = SeatSet()
    for seat in missed[member, default: []].compactMap(block.members.seat) { seats.insert(seat) }
    return block.members.quorum.includesCorrect(block.members.power(of: seats))
  }

  private mutating func judge(_ block: Summary, _ connected: Set<ReplicaID>) {
    let slot = Event.slot(block.header.height)
    guard let round = rounds[slot], round.isWitnessed, slot < Event.noSlot else { return }
    func record(_ kind: EventKind, by actor: NodeID = .noNode, to subject: NodeID = .noNode) {
      let value = kind == .epochStart ? epochs : block.header.height.rawValue
      watch.add(
        Event(kind, at: block.time, slot: slot, actor: actor, subject: subject, value: value))
    }
    if let epoch,
      epoch.next != slot || epoch.members != block.members.digest
        || slot - epoch.first >= Self.epochLimit.blocks
    {
      finishEpoch()
    }
    if epoch == nil {
      epoch = OpenEpoch(members: block.members.digest, began: block.time, first: slot, next: slot)
      enrol(block.members, at: block.time)
      record(.epochStart)
      for member in block.members.members { record(.committeeMember, to: NodeID(member.id)) }
      epochs += 1
    }
    epoch?.next = slot + 1
    let proposer = NodeID(block.header.proposer)
    record(.slotStart)
    record(.proposerAssigned, to: round.silentLeader.map { NodeID($0) } ?? proposer)
    record(.blockReceived, by: proposer, to: node)
    record(.attestationCreated, by: node)
    for member in block.members.members.map(\.id) where NodeID(member) != node {
      if round.voters.contains(NodeID(member)) || block.signers.contains(member) {
        missed[member] = nil
      } else if hasMissedCorrectProposer(member, in: block) || !connected.contains(member) {
        continue
      }
      record(.attestationReceived, by: NodeID(member), to: node)
    }
    for signer in block.signers { record(.attestationOnL1, by: NodeID(signer)) }
    record(.l1Block)
    record(.pendingBlock, by: proposer)
    let hash = Fingerprint(block.header.digest.bytes)?.events(
      like: Event(.blockHash, at: block.time))
    for part in hash ?? [] { watch.add(part) }
  }
}
