import Witan
import WitanDraw
import WitanGossip
import WitanText

/// Peer discovery and churn.
extension Cluster {
  /// The maximum number of nodes with discovery. Each of them keeps the records of all others.
  package static let discoveryLimit = 1_024

  // MARK: Inspecting

  /// The signed records of other nodes that a node keeps; empty without discovery.
  public func peers(of node: Int) -> [PeerRecord] { discoveryNetwork?.known(to: node) ?? [] }

  /// Has a node look for peers now.
  public mutating func discoverPeers(_ node: Int) {
    guard node >= machines.count || machines[node].state == .running else { return }
    discoveryNetwork?.ask(node, at: now, over: &network, into: &queue)
  }

  // MARK: Starting

  /// Starts discovery from a few bootstrap nodes.
  mutating func beginDiscovery(
    _ gossip: Gossip, among all: [Int], _ gossipNetwork: GossipNetwork
  ) throws(Diagnostic) {
    guard all.count <= Self.discoveryLimit else {
      throw Diagnostic(
        "discovery is limited to \(Self.discoveryLimit) nodes",
        remedy: "give fewer, or bootstrap 0")
    }
    let dialable = all.filter { gossipNetwork.reachability.classes[$0] == .open }
    // Bootstrap nodes are busy: followers take this role if there are any.
    let servers = lightClients.isEmpty ? dialable : dialable.filter { $0 >= machines.count }
    let keys = all.map { signer(of: $0).publicKey }
    var books = [DiscoveryNetwork.Book?](repeating: nil, count: network.nodes)
    for node in all {
      books[node] = DiscoveryNetwork.Book(network: genesis.digest, members: keys, scheme: scheme)
      books[node]?.announce(NodeIndex(node), by: signer(of: node), sequence: 1)
    }
    discoveryNetwork = DiscoveryNetwork(
      books: books, bootstrap: Array(servers.prefix(gossip.bootstrap)),
      dialable: NodeSet(dialable), every: gossip.discoveryInterval, draw: draw.split("discovery"))
  }

  /// The key of a machine or of a follower.
  private func signer(of node: Int) -> Signer {
    node < machines.count
      ? machines[node].signer : followerSigners[lightClient(of: node) - machines.count]
  }

  // MARK: Discovery

  /// A node looks for peers, and dials some of those it knows.
  mutating func discoverPeers(_ event: ScheduledEvent) {
    let node = event.node
    if isPaused(node, for: event) { return }
    discoveryNetwork?.tick(event, at: now, over: &network, into: &queue)
    dialPeers(node)
  }

  /// A discovery message arrives.
  mutating func receiveDiscovery(_ event: ScheduledEvent) {
    let node = event.node
    if isPaused(node, for: event) { return }
    discoveryNetwork?.arrive(event.number, at: now, over: &network, into: &queue)
    guard let gossipNetwork, gossipNetwork.nodes[node].dials.count < gossipNetwork.parameters.degree
    else { return }
    dialPeers(node)
  }

  /// Has a node dial known peers. Members dial other members first.
  private mutating func dialPeers(_ node: Int) {
    guard var gossipNetwork = self.gossipNetwork.take(), let discoveryNetwork else { return }
    let known = discoveryNetwork.known(to: node).map(\.address.offset)
    let degree = gossipNetwork.parameters.degree
    gossipNetwork.giveUpDialling(node)
    let isAmongOthers = node < machines.count && !lightClients.isEmpty
    if isAmongOthers {
      let members = known.filter { $0 < machines.count }
      gossipNetwork.dialPeers(node, members, upTo: degree, draw: &acquaintanceDraw)
    }
    gossipNetwork.dialPeers(
      node, known, upTo: isAmongOthers ? 2 * degree : degree, draw: &acquaintanceDraw)
    gossipNetwork.redial(node, at: now, over: &network, into: &queue)
    self.gossipNetwork = gossipNetwork
  }

  /// A machine that comes up joins gossip and discovery.
  mutating func enterGossip(_ node: Int) {
    gossipNetwork?.enter(node, at: now, over: &network, into: &queue)
    discoveryNetwork?.enter(node, at: now, into: &queue)
    if !lightClients.isEmpty { lightClients[lightClient(of: node)].returnOnline() }
  }

  /// A machine that goes down leaves gossip and discovery.
  mutating func leaveGossip(_ node: Int) {
    gossipNetwork?.leave(node, at: now, over: &network, into: &queue)
    discoveryNetwork?.leave(node)
  }

  /// Has a machine misbehave as a neighbour.
  mutating func misbehaveAsNeighbour(_ machine: Int, when trigger: Trigger) {
    guard gossipNetwork != nil else { return }
    let misbehaviour = GossipMisbehaviour(
      trigger, draw: draw.split("misbehaviour", UInt64(machine)))
    gossipNetwork?.nodes[machine].misbehaviour = misbehaviour
    discoveryNetwork?.corrupt(machine, misbehaviour)
  }

  /// The number of times that a machine misbehaved as a neighbour.
  func gossipMisbehaviour(of machine: Int) -> UInt64 {
    (gossipNetwork?.nodes[machine].misbehaviour?.count ?? 0)
      + (discoveryNetwork?.misbehaviour(of: machine) ?? 0)
  }

  // MARK: Churn

  /// Has followers come and go.
  mutating func beginChurn(stay: Distribution, absence: Distribution) {
    let draw = draw.split("churn")
    for node in machines.count + clients.count..<network.nodes {
      churns.append(Churn(node: NodeIndex(node), stay: stay, absence: absence, draw: draw))
      scheduleChurn(of: node)
    }
  }

  private mutating func scheduleChurn(of node: Int) {
    guard let change = churns[lightClient(of: node) - machines.count].next() else { return }
    queue.schedule(.churn, node: node, number: change.isUp ? 1 : 0, at: change.time)
  }

  /// A follower comes or goes.
  mutating func comeOrGo(_ event: ScheduledEvent) {
    if event.number == 1 {
      enterGossip(event.node)
    } else {
      leaveGossip(event.node)
    }
    scheduleChurn(of: event.node)
  }
}
