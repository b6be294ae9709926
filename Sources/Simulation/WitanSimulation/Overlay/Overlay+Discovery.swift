import Witan
import WitanDraw
import WitanGossip
import WitanText

/// Peer discovery and churn.
extension Overlay {
  /// Starts discovery from a few bootstrap nodes.
  mutating func beginDiscovery(
    among all: [Int]
  ) throws(Diagnostic) {
    guard all.count <= Cluster.discoveryLimit else {
      throw Diagnostic(
        "discovery is limited to \(Cluster.discoveryLimit) nodes",
        remedy: "give fewer, or bootstrap 0")
    }
    let dialable = all.filter { gossipNetwork.reachability.classes[$0] == .open }
    // Bootstrap nodes are busy: listeners take this role if there are any.
    let servers = listeners.isEmpty ? dialable : dialable.filter { $0 >= machineCount }
    let keys = all.map { signer(of: $0).publicKey }
    var books = [DiscoveryNetwork.Book?](repeating: nil, count: gossipNetwork.nodes.count)
    for node in all {
      books[node] = DiscoveryNetwork.Book(network: genesis.digest, members: keys, scheme: scheme)
      books[node]?.announce(NodeIndex(node), by: signer(of: node), sequence: 1)
    }
    discoveryNetwork = DiscoveryNetwork(
      books: books, bootstrap: Array(servers.prefix(gossip.bootstrap)),
      dialable: NodeSet(dialable), every: gossip.discoveryInterval, draw: draw.split("discovery"))
  }

  /// A node looks for peers, and dials some of those it knows.
  mutating func discoverPeers(_ event: ScheduledEvent, on fabric: inout Fabric) {
    let node = event.node
    discoveryNetwork?.tick(event, at: fabric.now, over: &fabric.network, into: &fabric.queue)
    dialPeers(node, on: &fabric)
  }

  /// A discovery message arrives.
  mutating func receiveDiscovery(_ event: ScheduledEvent, on fabric: inout Fabric) {
    let node = event.node
    discoveryNetwork?.arrive(
      event.number, at: fabric.now, over: &fabric.network, into: &fabric.queue)
    guard gossipNetwork.nodes[node].dials.count < gossipNetwork.parameters.degree
    else { return }
    dialPeers(node, on: &fabric)
  }

  /// Has a node dial known peers. Members dial other members first.
  private mutating func dialPeers(_ node: Int, on fabric: inout Fabric) {
    guard let discoveryNetwork else { return }
    let known = discoveryNetwork.known(to: node).map(\.address.offset)
    let degree = gossipNetwork.parameters.degree
    gossipNetwork.giveUpDialling(node)
    let isAmongOthers = node < machineCount && !listeners.isEmpty
    if isAmongOthers {
      let members = known.filter { $0 < machineCount }
      gossipNetwork.dialPeers(node, members, upTo: degree, draw: &acquaintanceDraw)
    }
    gossipNetwork.dialPeers(
      node, known, upTo: isAmongOthers ? 2 * degree : degree, draw: &acquaintanceDraw)
    gossipNetwork.redial(node, at: fabric.now, over: &fabric.network, into: &fabric.queue)
  }

  /// A machine that comes up joins gossip and discovery.
  mutating func enter(_ node: Int, on fabric: inout Fabric) {
    gossipNetwork.enter(node, at: fabric.now, over: &fabric.network, into: &fabric.queue)
    discoveryNetwork?.enter(node, at: fabric.now, into: &fabric.queue)
    if !listeners.isEmpty { listeners[listener(at: node)].returnOnline() }
  }

  /// A machine that goes down leaves gossip and discovery.
  mutating func leave(_ node: Int, on fabric: inout Fabric) {
    gossipNetwork.leave(node, at: fabric.now, over: &fabric.network, into: &fabric.queue)
    discoveryNetwork?.leave(node)
  }

  /// Has a machine misbehave as a neighbour.
  mutating func misbehaveAsNeighbour(_ machine: Int, when trigger: Trigger) {
    let misbehaviour = GossipMisbehaviour(
      trigger, draw: draw.split("misbehaviour", UInt64(machine)))
    gossipNetwork.nodes[machine].misbehaviour = misbehaviour
    discoveryNetwork?.corrupt(machine, misbehaviour)
  }

  /// The number of times that a machine misbehaved as a neighbour.
  func gossipMisbehaviour(of machine: Int) -> UInt64 {
    (gossipNetwork.nodes[machine].misbehaviour?.count ?? 0)
      + (discoveryNetwork?.misbehaviour(of: machine) ?? 0)
  }

  /// Has listeners come and go.
  mutating func beginChurn(stay: Distribution, absence: Distribution, on fabric: inout Fabric) {
    let draw = draw.split("churn")
    for node in listenerNodes {
      churns.append(Churn(node: NodeIndex(node), stay: stay, absence: absence, draw: draw))
      scheduleChurn(of: node, on: &fabric)
    }
  }

  private mutating func scheduleChurn(of node: Int, on fabric: inout Fabric) {
    guard let change = churns[listener(at: node) - machineCount].next() else { return }
    fabric.queue.schedule(.churn, node: node, number: change.isUp ? 1 : 0, at: change.time)
  }

  /// A listener comes or goes.
  mutating func comeOrGo(_ event: ScheduledEvent, on fabric: inout Fabric) {
    if event.number == 1 {
      enter(event.node, on: &fabric)
    } else {
      leave(event.node, on: &fabric)
    }
    scheduleChurn(of: event.node, on: &fabric)
  }
}
