import Witan
import WitanDraw

/// An adversary's view of the cluster, and the actions it takes.
public struct AdversaryContext: Sendable {
  /// An action of an adversary.
  package enum Act: Sendable {
    /// Sends a message after a delay.
    case send(Message, to: Audience, after: Micros)
    /// Sends a client's request after a delay.
    case ask(Request, of: Audience, after: Micros)
    /// Sends a client's request from another address, and faster than any link.
    case rush(Request, to: Audience, from: UInt32)
    /// Sends a client's query.
    case query(Query, of: Audience)
    /// Calls the adversary's `wake` after a delay.
    case wake(after: Micros)
    /// Crashes its machine, and restarts it after a while.
    case crash(for: Micros)
  }

  /// The number of addresses from which all adversaries together can send as clients.
  static let addresses: UInt32 = 5

  public let now: Micros
  /// The index of the machine. Twins are two machines with one replica ID.
  public let machine: Int
  /// Whether it is the second of twins.
  public let isSecondTwin: Bool
  /// The first machines of all twins, or the second ones: those that this machine's twin belongs
  /// to.
  public let otherSide: NodeSet
  /// The ID of the replica.
  public let id: ReplicaID
  public let epoch: Epoch
  public let view: View
  /// Whether the replica waits for that view to open.
  public let isChangingView: Bool
  /// The leader of that view.
  public let leader: ReplicaID
  /// The members of the epoch.
  public let members: Membership
  /// The last sequence number that the replica executed.
  public let executed: SequenceNumber
  /// The last decision that it executed, while it is kept.
  public internal(set) var lastDecision: Decision?
  /// The digest of the last block that it executed.
  public let lastBlock: Digest
  /// Its last stable checkpoint; nil at the genesis.
  public internal(set) var stableCheckpoint: CheckpointCertificate?
  /// The time that it currently waits for progress.
  public let viewTimeout: Micros
  /// The machine that sent the message that has arrived.
  public internal(set) var sender: Int?
  /// The digest of the genesis.
  public let chain: Digest
  public let parameters: Parameters
  /// The replica's own verifier, which knows the members of recent epochs.
  public let verifier: Verifier
  let application: SimulatedApplication
  /// Whether clients send claims.
  package let hasClaims: Bool
  /// Whether the application asks clients for a deposit.
  public var needsDeposit: Bool { application == .deposits }
  /// The victims that the role names, if any.
  public internal(set) var victims: NodeSet?
  var keys = SimulatedKeys()
  /// The last term in which it served, if it acts after its retirement.
  var term: Term?
  /// The adversary's own random choices.
  public var draw: Draw
  /// The keys and messages that the coalition shares.
  package var coalition: Coalition
  /// Replies or answers that the client gets before the one that is being replaced.
  var earlyResponses: [Packet.Content] = []
  /// The actions taken so far.
  package internal(set) var acts: [Act] = []

  /// The machine isn't changed. It is `inout` since the compiler would copy it otherwise.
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
    // Moved, not copied: it holds thousands of messages.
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

  /// Whether the coalition leads a view.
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

  /// Delivers a request to the other replicas at once, from one of the adversaries' `addresses`.
  mutating func rush(_ request: Request, from address: UInt32) {
    acts.append(.rush(request, to: .all, from: address))
  }

  public mutating func ask(_ query: Query, of audience: Audience = .all) {
    acts.append(.query(query, of: audience))
  }

  public mutating func wake(after delay: Micros) { acts.append(.wake(after: delay)) }

  public mutating func crash(for span: Micros) { acts.append(.crash(for: span)) }

  // MARK: Signing

  /// Signs a statement as a member of the coalition, by default itself; nil for another replica.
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

  /// A client's request signed with the replica's key. It is valid as long as those of other
  /// clients by default.
  public func request(
    _ number: UInt64, _ operations: [[UInt8]], expiry: SequenceNumber? = nil
  ) -> Request? {
    signer(of: id).map { request(number, operations, expiry: expiry, by: $0) }
  }

  /// The same, signed with one of the keys that this machine has as a client.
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

  /// The coalition's key for a replica: the one that the members know, or else the first.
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
  /// The members of the coalition that have left office.
  var former: Set<ReplicaID> = []
  /// The messages that any of them sent or received, latest last.
  package private(set) var heard: [Message] = []
  /// The latest calls of clients that any of them received.
  package private(set) var calls: [Call] = []
  /// The second blocks that they proposed.
  package private(set) var secondBlocks: [Position: Sealed<Block>] = [:]

  /// The number of messages and of blocks remembered.
  static let memory = 1_024

  /// Remembers a second block, and forgets old ones.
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
