import Witan
import WitanDraw

/// What an adversary knows of its replica and the cluster during one call. The context also
/// collects the adversary's actions, which the simulator performs when the call returns.
public struct AdversaryContext: Sendable {
  /// An action of an adversary.
  package enum Act: Sendable {
    /// Sends a message after a delay.
    case send(Message, to: Audience, after: Micros)
    /// Sends a request as a client, after a delay.
    case ask(Request, of: Audience, after: Micros)
    /// Sends a request as a client, from one of the adversaries' client addresses. It bypasses the
    /// network, and arrives without any delay.
    case rush(Request, to: Audience, from: UInt32)
    /// Sends a query as a client.
    case query(Query, of: Audience)
    /// Calls the adversary's `wake` after a delay.
    case wake(after: Micros)
    /// Crashes the adversary's machine, and restarts it after the given time.
    case crash(for: Micros)
  }

  /// The number of addresses from which all adversaries together can send as clients.
  static let addresses: UInt32 = 5

  public let now: Micros
  /// The time of day on the machine's clock.
  private(set) var timeOfDay: Timestamp = 0
  /// The index of the machine. Twins are two machines with one replica ID.
  public let machine: Int
  /// Whether this machine is the second of two twins, which share one replica ID and key.
  public let isSecondTwin: Bool
  /// The machines on the opposite side of all pairs of twins: all second twins if this machine is a
  /// first twin, and vice versa. Empty if this machine has no twin.
  public let otherSide: NodeSet
  /// The ID of the replica.
  public let id: ReplicaID
  public let epoch: Epoch
  public let view: View
  /// Whether the replica is in a view change, waiting for `view` to open.
  public let isChangingView: Bool
  /// The leader of `view`.
  public let leader: ReplicaID
  /// The members of the epoch.
  public let members: Membership
  /// The last sequence number that the replica executed.
  public let executed: SequenceNumber
  /// The last decision that the replica executed, or nil if it no longer keeps that decision.
  public internal(set) var lastDecision: Decision?
  /// The digest of the last block that the replica executed.
  public let lastBlock: Digest
  /// The replica's last stable checkpoint, or nil if it has none since the genesis.
  public internal(set) var stableCheckpoint: CheckpointCertificate?
  /// The replica's current view timeout: how long it waits for progress before a view change.
  public let viewTimeout: Micros
  /// The machine that sent the incoming message. Set only during a call of `receives`.
  public internal(set) var sender: Int?
  /// The digest of the genesis.
  public let chain: Digest
  public let parameters: Parameters
  /// The replica's own verifier, which knows the members of recent epochs.
  public let verifier: Verifier
  let application: SimulatedApplication
  /// Whether the scenario's clients add claims (statements that a solver must prove) to commands.
  package let hasClaims: Bool
  /// Whether the application asks clients for a deposit.
  public var needsDeposit: Bool { application == .deposits }
  /// The replicas that the adversary's role tells it to attack, or nil if the role names none.
  public internal(set) var victims: NodeSet?
  var keys = SimulatedKeys()
  /// The last epoch in which the replica was a member, with that epoch's members. Set only for an
  /// adversary whose role is to attack after it has left the membership.
  var term: Term?
  /// The adversary's own random choices.
  public var draw: Draw
  /// The keys and messages that this adversary shares with those that cooperate with it.
  package var coalition: Coalition
  /// Extra replies or answers for the client. They are sent before the one that the adversary
  /// returns from `replaceReply` or `replaceAnswer`.
  var earlyResponses: [Packet.Content] = []
  /// The actions taken so far.
  package internal(set) var acts: [Act] = []

  /// Creates the context for a machine's adversary. `machine` isn't changed: it is `inout` only
  /// because the compiler would otherwise copy it.
  init(
    of machine: inout Machine, draw: Draw, homes: [[Int]], now: Micros, genesis: Genesis,
    application: SimulatedApplication = .store, hasClaims: Bool = false,
    coalition: consuming Coalition
  ) {
    self.init(
      machine: machine.index, replica: machine.host.engine.replica, draw: draw,
      homes: homes, now: now, genesis: genesis, application: application, hasClaims: hasClaims,
      coalition: coalition)
    lastDecision = machine.host.decision(at: executed)
    stableCheckpoint = machine.host.stableCheckpoint
    timeOfDay = machine.clock.moment(at: now).timeOfDay
  }

  @inline(never)
  init(
    machine index: Int, replica: borrowing Replica, draw: Draw, homes: [[Int]], now: Micros,
    genesis: Genesis, application: SimulatedApplication = .store, hasClaims: Bool = false,
    coalition: consuming Coalition
  ) {
    self.now = now
    self.machine = index
    isSecondTwin = index >= homes.count
    let isTwin = homes[Int(replica.id.rawValue)].count > 1
    let side = index >= homes.count ? 0 : 1
    otherSide = isTwin ? NodeSet(homes.compactMap { $0.count > 1 ? $0[side] : nil }) : []
    id = replica.id
    epoch = replica.epoch
    view = replica.view
    isChangingView = replica.phase == .changingView
    leader = replica.currentLeader
    members = replica.currentMembers
    executed = replica.executed
    lastBlock = replica.lastBlock
    viewTimeout = replica.viewTimeout
    chain = genesis.digest
    parameters = replica.parameters
    verifier = replica.verifier
    self.application = application
    self.hasClaims = hasClaims
    self.draw = draw
    // Move the coalition instead of copying it, because it holds thousands of messages.
    self.coalition = consume coalition
  }

  // MARK: Seeing

  /// Whether the replica leads its view.
  public var isLeader: Bool { leader == id }
  public var others: [ReplicaID] { members.members.map(\.id).filter { $0 != id } }

  /// The later half of the members outside the coalition: the default victims of equivocators. All
  /// members of a coalition choose the same half.
  public var half: NodeSet {
    let correct = members.members.map(\.id).filter { coalition.signers[$0] == nil }
    return NodeSet(correct.suffix(correct.count / 2).map { Int($0.rawValue) })
  }

  /// Whether the leader of `view` belongs to the coalition.
  func isLedByCoalition(_ view: View) -> Bool {
    coalition.signers[members[members.leader(of: view)].id] != nil
  }

  // MARK: Acting

  public mutating func pass(
    _ message: Message, to audience: Audience = .all, after delay: Micros = 0
  ) {
    acts.append(.send(message, to: audience, after: delay))
  }

  /// Sends a request that the adversary signed as a client.
  public mutating func ask(
    _ request: Request, of audience: Audience = .all, after delay: Micros = 0
  ) {
    acts.append(.ask(request, of: audience, after: delay))
  }

  /// Delivers a request to the other replicas without any network delay. It appears to come from a
  /// client at `address`, which is below `addresses`.
  mutating func rush(_ request: Request, from address: UInt32) {
    acts.append(.rush(request, to: .all, from: address))
  }

  public mutating func ask(_ query: Query, of audience: Audience = .all) {
    acts.append(.query(query, of: audience))
  }

  public mutating func wake(after delay: Micros) { acts.append(.wake(after: delay)) }

  public mutating func crash(for span: Micros) { acts.append(.crash(for: span)) }

  // MARK: Signing

  /// Signs a statement as the replica `name`, by default the adversary's own. Returns nil if the
  /// coalition doesn't have that replica's key.
  public func sign(_ statement: Statement, as name: ReplicaID? = nil) -> SignedStatement? {
    let name = name ?? id
    return signer(of: name).map { statement.signed(by: name, with: $0, chain: chain) }
  }

  public func seal<Body>(
    _ kind: StatementKind, _ body: Body, epoch: Epoch? = nil, view: View = 0,
    sequence: SequenceNumber = 0
  ) -> Sealed<Body>? {
    signer(of: id).map {
      Sealed(
        kind, body, epoch: epoch ?? self.epoch, view: view, sequence: sequence, by: id, with: $0,
        chain: chain)
    }
  }

  /// Creates a client request, signed with the replica's key. By default, the request expires a
  /// quarter of the session horizon after the last executed block.
  public func request(
    _ number: UInt64, _ operations: [[UInt8]], expiry: SequenceNumber? = nil
  ) -> Request? {
    signer(of: id).map { request(number, operations, expiry: expiry, by: $0) }
  }

  /// Creates a client request, signed with an extra client key of this machine instead of the
  /// replica's key. Each value of `key` selects a different client.
  func request(_ number: UInt64, _ operations: [[UInt8]], asClient key: UInt16) -> Request? {
    keys[1 << 32 + machine << 16 + Int(key)].map { request(number, operations, by: $0) }
  }

  private func request(
    _ number: UInt64, _ operations: [[UInt8]], expiry: SequenceNumber? = nil, by signer: Signer
  ) -> Request {
    Request(
      number: number,
      expiry: expiry ?? executed.advanced(by: max(1, parameters.sessionHorizon / 4)),
      operations: operations, signer: signer, chain: chain)
  }

  /// The coalition's signing key for a replica, or nil if it has none. Of several keys, prefers the
  /// one in the current membership, and otherwise takes the first.
  package func signer(of name: ReplicaID) -> Signer? {
    guard let signers = coalition.signers[name] else { return nil }
    let known = members.seat(of: name).map { members[$0].key }
    return signers.first { $0.publicKey == known } ?? signers.first
  }
}

/// Adversaries that share their keys and the messages they see.
package struct Coalition: Sendable {
  /// The epoch, view and sequence number of a proposal.
  package struct Position: Hashable, Sendable {
    package let epoch: Epoch
    package let view: View
    package internal(set) var sequence: SequenceNumber

    init(_ statement: Statement) {
      epoch = statement.epoch
      view = statement.view
      sequence = statement.sequence
    }
  }

  package internal(set) var signers: [ReplicaID: [Signer]] = [:]
  /// The replicas of the coalition that were members of the network, and have left it.
  var former: Set<ReplicaID> = []
  /// The recent messages that any replica of the coalition sent or received, oldest first.
  package private(set) var heard: [Message] = []
  /// The latest client requests and queries that any replica of the coalition received.
  package private(set) var calls: [Call] = []
  /// The conflicting blocks that the coalition's leaders proposed when they equivocated.
  package private(set) var secondBlocks: [Position: Sealed<Block>] = [:]

  /// Roughly how many messages in `heard`, and how many `secondBlocks`, are remembered.
  static let memory = 1_024

  /// Remembers the conflicting block of an equivocation. If too many are stored, first forgets
  /// those with old sequence numbers.
  mutating func propose(_ block: Sealed<Block>, at index: Position) {
    if secondBlocks.count >= Self.memory {
      secondBlocks = secondBlocks.filter {
        index.sequence.distance(after: $0.key.sequence) < UInt64(Self.memory / 2)
      }
    }
    secondBlocks[index] = block
  }

  mutating func remember(call: Call) { calls = calls.suffix(63) + [call] }

  package mutating func remember(_ message: Message) {
    if heard.count >= 2 * Self.memory { heard.removeFirst(Self.memory) }
    heard.append(message)
  }
}
