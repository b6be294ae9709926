import Witan
import WitanDraw
import WitanGossip

/// The signed address of a simulated machine.
public typealias PeerRecord = SignedAddress<NodeIndex>

/// Peer discovery over a simulated network: an `AddressBook` for each node, as on real nodes, and
/// the frames between them.
///
/// The owner provides the network and the event queue, and passes on the events. Only nodes that
/// can be dialled are asked; answers return on the same link.
struct DiscoveryNetwork: Sendable {
  typealias Book = AddressBook<NodeIndex>

  private struct Node: Sendable {
    var book: Book
    var round = 0
    var isUp = false
    /// The number of crashes. Events for earlier lives are ignored.
    var life: UInt32 = 0
    /// Forges the addresses of others.
    var misbehaviour: GossipMisbehaviour?
  }

  /// The interval between discovery rounds.
  let interval: Micros
  /// The frames on their way.
  var transport = Transport<[UInt8]>(.acquaintance)
  /// By node; nil for nodes without discovery.
  private var nodes: [Node?]
  private let bootstrap: [Int]
  private let dialable: NodeSet
  private let total: Int
  private let draw: Draw

  init(
    books: [Book?], bootstrap: [Int], dialable: NodeSet, every interval: Micros, draw: Draw
  ) {
    self.bootstrap = bootstrap
    self.dialable = dialable
    self.interval = interval
    self.draw = draw.split("rendezvous")
    nodes = books.map { $0.map { Node(book: $0) } }
    total = books.count { $0 != nil }
  }

  mutating func corrupt(_ node: Int, _ misbehaviour: GossipMisbehaviour) {
    nodes[node]?.misbehaviour = misbehaviour
  }

  /// The number of times that a node misbehaved.
  func misbehaviour(of node: Int) -> UInt64 { nodes[node]?.misbehaviour?.count ?? 0 }

  /// The peers that a node knows.
  func known(to node: Int) -> [PeerRecord] { nodes[node]?.book.records ?? [] }

  // MARK: Starting and stopping

  /// A node starts, and looks for peers periodically.
  mutating func enter(_ node: Int, at now: Micros, into queue: inout EventQueue) {
    guard let life = nodes[node]?.life, nodes[node]?.isUp == false else { return }
    nodes[node]?.isUp = true
    var phase = draw.split("phase", UInt64(node) << 32 | UInt64(life))
    let wait = Micros(phase.integer(in: 0...max(1, interval.rawValue) - 1))
    queue.schedule(.discovery, node: node, number: life, at: now + wait)
  }

  /// A node stops. It keeps its known peers.
  mutating func leave(_ node: Int) {
    guard nodes[node]?.isUp == true else { return }
    nodes[node]?.isUp = false
    nodes[node]?.life &+= 1
  }

  // MARK: Events

  /// A node's discovery round is due.
  mutating func tick(
    _ event: ScheduledEvent, at now: Micros, over network: inout Network,
    into queue: inout EventQueue
  ) {
    guard nodes[event.node]?.life == event.number, nodes[event.node]?.isUp == true else {
      return
    }
    queue.schedule(event.ticket, at: now + interval)
    guard let round = nodes[event.node]?.round else { return }
    nodes[event.node]?.round += 1
    if Book.asks(inRound: round, isAnyMissing: known(to: event.node).count < total - 1) {
      ask(event.node, at: now, over: &network, into: &queue)
    }
  }

  /// Has a node ask the next bootstrap node, and the next of those that it knows.
  mutating func ask(
    _ node: Int, at now: Micros, over network: inout Network, into queue: inout EventQueue
  ) {
    guard let asker = nodes[node], asker.isUp else { return }
    let known = asker.book.records.map(\.address.offset).filter(dialable.contains)
    for peers in [bootstrap.filter { $0 != node }, known] where !peers.isEmpty {
      let peer = peers[(node + asker.round) % peers.count]
      send(asker.book.question, from: node, to: peer, at: now, over: &network, into: &queue)
    }
  }

  /// A message arrives.
  mutating func arrive(
    _ index: UInt32, at now: Micros, over network: inout Network, into queue: inout EventQueue
  ) {
    guard let packet = transport.take(index, over: network), nodes[packet.receiver]?.isUp == true
    else { return }
    guard let answer = nodes[packet.receiver]?.book.receive(packet.content) else { return }
    send(
      falsified(answer, by: packet.receiver, at: now), from: packet.receiver, to: packet.sender,
      at: now, over: &network, into: &queue)
  }

  private mutating func send(
    _ frame: [UInt8], from sender: Int, to receiver: Int, at now: Micros,
    over network: inout Network, into queue: inout EventQueue
  ) {
    transport.send(
      .init(content: frame, sender: sender, receiver: receiver, size: frame.count),
      at: now, over: &network, into: &queue)
  }

  /// A false neighbour claims that all peers it knows have its own address.
  private mutating func falsified(_ answer: [UInt8], by node: Int, at now: Micros) -> [UInt8] {
    guard nodes[node]?.misbehaviour?.strike(at: now) != nil,
      let records = try? Book.Message(decoding: answer).records
    else { return answer }
    let forged = records.map {
      PeerRecord(
        subject: $0.subject, address: NodeIndex(node), sequence: $0.sequence &+ 1,
        signature: $0.signature)
    }
    return Book.Message(isQuestion: false, forged).encoded
  }
}
