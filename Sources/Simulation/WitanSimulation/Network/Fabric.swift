import Witan
import WitanDraw

/// What all parts of a cluster share: virtual time, the network with its packets, and the log of
/// observations.
///
/// Nodes are numbered: machines first (one for each replica, then the second machines of twins),
/// then clients.
package struct Fabric: Sendable {
  /// The `cause` of faults that a test injects directly. A planned fault has its index as its
  /// cause.
  package static let byHand = -1
  /// The assumed size of messages from and to clients.
  static let clientMessageSize = 256

  var now: Micros = 0
  var queue = EventQueue()
  /// The number of events so far, and of delivered packets.
  var events: UInt64 = 0
  var delivered = 0
  var network: Network
  var packets = PacketStore()
  var log: ObservationLog
  var byzantine: ByzantineMachines
  /// `names` gives the replica ID of each machine, and `homes` the machines of each replica. A
  /// replica has two machines if it is twinned.
  let names: [ReplicaID]
  let homes: [[Int]]
  /// The machines that began as followers. A broadcast reaches a follower only if the sender knows
  /// that it has become a member.
  let followers: Range<Int>
  let clients: Range<Int>
  /// For each client, the machine of its organisation, if it calls through one.
  let ownMachines: [Int?]

  private var seatedFollowers: [Int] = []
  /// The active `lose` faults, each of which drops certain kinds of message.
  private var losses: [Loss] = []
  /// For each machine, its group of connected machines, as `emitParts` last computed it.
  private var parts: [Int] = []
  private let countsTraffic: Bool

  init(_ configuration: Cluster.Configuration, draw: Draw) {
    let twins = configuration.twinnedReplicas
    names = (Array(0..<configuration.names) + twins).map { ReplicaID(UInt32($0)) }
    var homes = (0..<configuration.names).map { [$0] }
    for (second, replica) in zip(configuration.names..., twins) { homes[replica].append(second) }
    self.homes = homes
    followers = configuration.followerIndices
    clients = names.count..<names.count + configuration.clients
    ownMachines = configuration.ownMachines
    byzantine = ByzantineMachines(twins: NodeSet(twins.flatMap { homes[$0] }))
    network = Network(nodes: clients.upperBound, conditions: configuration.conditions, draw: draw)
    log = ObservationLog(watching: configuration.watch, isDigested: configuration.keepsLog)
    countsTraffic = configuration.keepsLog
  }

  var correctMachines: NodeSet { NodeSet(names.indices.filter { !byzantine.faulty.contains($0) }) }

  var typicalLatency: Micros { Micros(network.conditions.quality.latency.median) }

  func replicas(besides own: ReplicaID) -> [ReplicaID] {
    names[..<homes.count].filter { $0 != own }
  }

  func homes(of id: ReplicaID) -> [Int] {
    let index = Int(id.rawValue)
    return homes.indices.contains(index) ? homes[index] : []
  }

  @inline(__always)
  mutating func emit(_ kind: Watch, _ node: Int, _ event: @autoclosure () -> Observation.Event) {
    guard log.observed.contains(kind) else { return }
    log.add(Observation(time: now, node: node, event: event()), of: kind, isSetup: events == 0)
  }

  /// Reports that a machine has broken a rule, unless the fault is nil.
  mutating func report(
    _ fault: String?, kind: Violation.Kind = .contradiction, height: SequenceNumber = 0,
    at machine: Int
  ) {
    if let fault { emit(.reports, machine, .lapsed(fault, kind: kind, height: height)) }
  }

  // MARK: Packets

  /// Notes which of the original followers are among `members`, so that the next broadcast reaches
  /// them too.
  mutating func findSeatedFollowers(among members: Membership) {
    seatedFollowers = members.members.map { Int($0.id.rawValue) }.filter(followers.contains)
  }

  /// Delivers a request to some replicas, by default to all, after a delay. The request comes from
  /// none of the simulated clients; administrators send theirs in this way.
  package mutating func send(
    _ request: Request, to receivers: [ReplicaID]? = nil, after delay: Micros = 0
  ) {
    emit(.clients, clients.upperBound, .asked(request))
    let packet = packets.add(.request(request), from: 0, size: Self.clientMessageSize)
    for index in receivers?.flatMap(homes(of:)) ?? Array(names.indices) {
      schedule(packet, for: index, at: now + delay)
    }
    settleUnsent(packet)
  }

  /// Sends a message to one replica or to all others.
  mutating func transmit(
    _ message: Message, from index: Int, to receiver: ReplicaID?, at departure: Micros
  ) {
    if log.observed.contains(.messages) { emit(.messages, index, .sent(message, to: receiver)) }

    let isWeighed =
      countsTraffic || network.conditions.nodeBandwidth != nil
      || network.conditions.quality.bandwidth != nil
    let size = Self.size(of: message, isWeighed: isWeighed)
    let position = packets.add(.message(message), from: index, size: size)
    if let receiver {
      route(position, from: index, to: homes(of: receiver), at: departure)
    } else if followers.isEmpty {
      route(position, from: index, to: 0..<names.count, at: departure)
    } else {
      let members =
        Array(0..<followers.lowerBound) + seatedFollowers
        + Array(followers.upperBound..<names.count)
      route(position, from: index, to: members, at: departure)
    }
    if countsTraffic {
      let copies =
        receiver.map { homes(of: $0).count } ?? names.count - followers.count
        + seatedFollowers.count - 1
      log.statistics.recordSent(message, copies: copies, size: size)
    }
    settleUnsent(position)
  }

  /// Sends a message from or to a client.
  mutating func post(
    _ content: Packet.Content, from node: Int, to targets: some Sequence<Int>, at departure: Micros
  ) {
    let position = packets.add(content, from: node, size: Self.clientMessageSize)
    route(position, from: node, to: targets, at: departure)
    settleUnsent(position)
  }

  private mutating func route(
    _ position: UInt32, from index: Int, to targets: some Sequence<Int>, at departure: Micros
  ) {
    let message = network.nextMessage(from: index)
    let size = packets[position].size
    let own = index < names.count ? names[index] : nil
    for target in targets
    where target != index && (target >= names.count || names[target] != own) {
      let fate = network.fate(
        of: message, from: index, to: target, bytes: size,
        isTunnelled: packets[position].isTunnelled, at: departure)
      if let clog = fate.clog {
        packets[position].pending += 1
        network.hold(position, for: target, in: clog)
        continue
      }
      if fate.arrival == nil || fate.flippedBit != nil {
        breakConnection(between: index, target, at: departure)
      }
      guard let arrival = fate.arrival else {
        emitLoss(position, to: target)
        continue
      }
      if let bit = fate.flippedBit {
        damage(position, bit: bit, for: target, at: arrival)
      } else {
        schedule(position, for: target, at: arrival)
      }
      if let echo = fate.echo { schedule(position, for: target, at: echo) }
    }
  }

  mutating func schedule(_ index: UInt32, for target: Int, at arrival: Micros) {
    packets[index].pending += 1
    queue.schedule(.delivery, node: target, number: index, at: arrival)
  }

  /// Removes a packet that has no receivers.
  private mutating func settleUnsent(_ index: UInt32) {
    if packets[index].pending == 0 { packets.remove(index) }
  }

  /// Delivers a packet with a flipped bit.
  private mutating func damage(_ index: UInt32, bit: UInt64, for target: Int, at arrival: Micros) {
    emitLoss(index, to: target)
    // Damaged messages from and to clients don't arrive at all.
    guard case .message(let message) = packets.content(at: index) else { return }
    var bytes = message.encoded
    let flipped = bit % UInt64(bytes.count * 8)
    bytes[Int(flipped / 8)] ^= 1 << UInt8(flipped % 8)
    let sender = packets[index].sender
    let damaged = packets.add(.frame(bytes), from: sender, size: bytes.count)
    schedule(damaged, for: target, at: arrival)
  }

  mutating func emitLoss(_ index: UInt32, to target: Int) {
    guard log.observed.contains(.deliveries),
      case .message(let message) = packets.content(at: index)
    else {
      return
    }
    let sender = packets[index].sender
    emit(.deliveries, target, .lost(message, from: sender))
  }

  mutating func emitRejection(_ rejection: MessageError, of packet: UInt32, at machine: Int) {
    var signed: SignedStatement?
    if case .message(let message) = packets.content(at: packet) { signed = message.signed }
    let report = Report.rejected(rejection, kind: signed?.statement.kind, from: signed?.signer)
    emit(.reports, machine, .report(report))
  }

  /// A packet arrives at a node with limited bandwidth, which may still be receiving earlier ones.
  mutating func beginReceiving(_ packet: UInt32, at node: Int) {
    guard let time = network.receipt(at: node, bytes: packets[packet].size, now: now) else {
      return drop(packet, at: node)
    }
    queue.schedule(.receipt, node: node, number: packet, at: time)
  }

  /// Whether a packet must be dropped on arrival: its link was cut while it was on its way, or a
  /// `lose` fault matches it. `lose` faults spare senders that have an adversary.
  @inline(__always)
  mutating func loses(_ packet: UInt32, at node: Int) -> Bool {
    let sender = packets[packet].sender
    if network.hasCuts, network.isCut(from: sender, to: node) { return true }
    guard !losses.isEmpty, case .message(let message) = packets.content(at: packet),
      !byzantine.intercepted.contains(sender)
    else { return false }
    return losses.contains { $0.affects(message, from: sender, to: node) }
  }

  /// Drops a packet that has arrived, and reports the loss.
  mutating func drop(_ index: UInt32, at node: Int) {
    breakConnection(between: packets[index].sender, node, at: now)
    emitLoss(index, to: node)
    packets.settle(index)
  }

  /// Verifies a packet, and stores the result.
  mutating func verifyPacket(at index: UInt32, using verifier: Verifier) {
    var message: Verified<Message>?
    var verification: Packet.Verification?
    do throws(MessageError) {
      switch packets.content(at: index) {
      case .message(let unchecked):
        message = try verifier.verify(unchecked, from: sender(of: index))
      case .frame(let bytes): message = try verifier.verify(frame: bytes, from: sender(of: index))
      case .request(let request): verification = .request(try verifier.verify(request))
      case .query(let query): verification = .query(try verifier.verify(query))
      case .reply, .answer, .tunnelled: throw .unsolicited
      }
    } catch {
      verification = .refused(error)
    }
    packets.keep(message, verification, by: verifier.horizon, at: index)
  }

  /// The replica that sent a packet, as the receiver's connection would have authenticated it.
  private mutating func sender(of index: UInt32) -> ReplicaID { names[packets[index].sender] }

  /// The size of a message in bytes. Votes and other bare statements have a fixed size. Any other
  /// message must be encoded to be measured, so it counts as 0 unless `isWeighed` says that sizes
  /// matter.
  private static func size(of message: Message, isWeighed: Bool) -> Int {
    switch message {
    case .prepare, .commit, .checkpoint, .fetchBlock, .endorsement: voteSize
    default: isWeighed ? message.encoded.count : 0
    }
  }

  private static let voteSize: Int = {
    let signer = SimulatedAuthority(seed: 0).signer(0)
    let statement = Statement(.prepare, epoch: 0, digest: .zero)
    return Message.prepare(statement.signed(by: 0, with: signer, chain: .zero)).encoded.count
  }()

  /// Tells a client that its connection to a machine has broken; does nothing between two machines.
  /// This accompanies a lost packet, because a real connection loses a frame only when it breaks,
  /// and the client notices that.
  mutating func breakConnection(between one: Int, _ other: Int, at time: Micros) {
    let client = max(one, other) - names.count
    guard client >= 0 else { return }
    queue.schedule(.brokenConnection, node: client, number: UInt32(min(one, other)), at: time)
  }

  /// Simulates the link for a message that a test delivers itself, and returns the arrival times:
  /// none if the message is lost, and two if it is duplicated. A message that the link would hold
  /// back or damage counts as lost.
  package mutating func arrivals(ofBytes size: Int, from sender: Int, to receiver: Int) -> [Micros]
  {
    let message = network.nextMessage(from: sender)
    let fate = network.fate(of: message, from: sender, to: receiver, bytes: size, at: now)
    return fate.flippedBit == nil ? [fate.arrival, fate.echo].compactMap(\.self) : []
  }

  // MARK: Faults

  package var conditions: Conditions {
    get { network.conditions }
    set { network.set(newValue) }
  }

  /// Whether messages can get through from one node to another.
  package func carries(from sender: Int, to receiver: Int) -> Bool {
    network.carries(from: sender, to: receiver)
  }

  /// Whether messages between two nodes get through in both directions.
  func connects(_ one: Int, _ other: Int) -> Bool {
    carries(from: one, to: other) && carries(from: other, to: one)
  }

  /// Splits the machines into groups, in addition to other cuts. Those in no group are isolated.
  package mutating func partition(_ groups: [NodeSet], cause: Int = byHand) {
    network.cut(Cut.between(groups, of: names.count, cause: cause))
    emitParts()
  }

  /// Drops messages from some machines to others, in one direction.
  package mutating func cut(from senders: NodeSet, to receivers: NodeSet, cause: Int = byHand) {
    network.cut([Cut(cause: cause, senders: senders, receivers: receivers)])
    emitParts()
  }

  mutating func cutClients(from machines: NodeSet, cause: Int) {
    network.cut([
      Cut(cause: cause, senders: NodeSet(clients), receivers: machines),
      Cut(cause: cause, senders: machines, receivers: NodeSet(clients)),
    ])
  }

  /// Holds messages from some machines to others until the fault is mended.
  mutating func clog(from senders: NodeSet, to receivers: NodeSet, cause: Int = byHand) {
    network.clog(Clog(cause: cause, senders: senders, receivers: receivers))
    emitParts()
  }

  /// Starts to drop the messages that `loss` matches, unless their sender has an adversary.
  mutating func lose(_ loss: Loss) { losses.append(loss) }

  /// Changes the quality of some links.
  package mutating func set(
    _ quality: LinkQuality, from senders: NodeSet, to receivers: NodeSet, cause: Int = byHand
  ) {
    network.set(quality, from: senders, to: receivers, cause: cause)
  }

  /// Changes the quality of all links of a node, replacing an earlier change; nil removes it.
  package mutating func setQuality(_ quality: LinkQuality?, of node: Int) {
    let cause = Self.byHand - 1 - node
    mend(cause)
    guard let quality else { return }
    set(quality, from: [node], to: NodeSet(0..<network.nodes), cause: cause)
    set(quality, from: NodeSet(0..<network.nodes), to: [node], cause: cause)
  }

  /// Gives some machines and all clients good links among each other. Other faults stay.
  mutating func favour(_ machines: NodeSet) {
    for index in losses.indices {
      for machine in machines { losses[index].receivers.remove(machine) }
    }
    network.favour(NodeSet(Array(machines) + clients))
  }

  /// Removes all cuts, clogs and changes of links. Held messages are sent.
  package mutating func heal() { mend(nil) }

  /// Removes the network faults with this `cause`, or all of them if it is nil, and sends the
  /// packets that they held back.
  mutating func mend(_ cause: Int?) {
    let freed = network.mend(cause)
    for (index, receiver) in freed {
      let sender = packets[index].sender
      let message = network.nextMessage(from: sender)
      let fate = network.fate(
        of: message, from: sender, to: receiver, bytes: packets[index].size, at: now)
      if let clog = fate.clog {
        network.hold(index, for: receiver, in: clog)
      } else if let arrival = fate.arrival {
        queue.schedule(.delivery, node: receiver, number: index, at: arrival)
      } else {
        packets.settle(index)
      }
    }
    losses.removeAll { $0.cause == cause ?? $0.cause }
    emitParts()
  }

  /// Reports which machines are connected, directly or through others, if that changed.
  mutating func emitParts() {
    guard log.observed.contains(.figures) else { return }
    var latest = [Int](repeating: -1, count: names.count)
    var count = 0
    for first in names.indices where latest[first] < 0 {
      latest[first] = count
      var near = [first]
      while let node = near.popLast() {
        for other in names.indices where latest[other] < 0 && connects(node, other) {
          latest[other] = count
          near.append(other)
        }
      }
      count += 1
    }
    let before = parts.isEmpty ? latest.map { _ in 0 } : parts
    parts = latest
    if latest != before { emit(.figures, 0, .parted(latest)) }
  }
}
