import Witan
import WitanDraw
import WitanGossip

extension GossipNetwork {
  /// Has each node dial D random others that it can reach without a relay, so that each has about
  /// twice as many neighbours. If there are no more nodes than that, all are linked.
  mutating func acquaint(_ members: [Int], draw: Draw) {
    let relays = relays
    let isSmall = members.count <= 2 * parameters.degree + 1
    for (index, node) in members.enumerated() {
      var draw = draw.split("neighbours", UInt64(node))
      var chosen = NodeSet(nodes[node].dials)
      chosen.insert(node)
      func take(_ other: Int) {
        guard !chosen.contains(other),
          reachability.isLinkable(NodeIndex(node), NodeIndex(other), relays: relays)
        else { return }
        chosen.insert(other)
        nodes[node].dials.append(other)
      }
      if isSmall {
        // One of two nodes dials, since both ends of a link count.
        for other in members[(index + 1)...] { take(other) }
        continue
      }
      let target = nodes[node].dials.count + parameters.degree
      // Most picks are new and reachable; the limit is for cases where few are.
      for _ in 0..<16 * parameters.degree where nodes[node].dials.count < target {
        take(members[draw.integer(in: 0...members.count - 1)])
      }
    }
  }

  /// Forgets dialled peers that didn't become neighbours.
  mutating func giveUpDialling(_ node: Int) {
    guard let router = nodes[node].router else { return }
    nodes[node].dials.removeAll { !router.isNeighbour(NodeIndex($0)) }
  }

  /// Has a node dial others until it has `count` of them.
  mutating func dialPeers(_ node: Int, _ others: [Int], upTo count: Int, draw: inout Draw) {
    guard let router = nodes[node].router else { return }
    let wanted = NodeSet(others)
    var room = count - nodes[node].dials.count { wanted.contains($0) }
    guard room > 0 else { return }
    for other in draw.shuffled(others) where room > 0 && other != node {
      guard !router.isNeighbour(NodeIndex(other)), !nodes[node].dials.contains(other),
        reachability.isLinkable(NodeIndex(node), NodeIndex(other), relays: relays)
      else { continue }
      nodes[node].dials.append(other)
      room -= 1
    }
  }
}

extension Reachability {
  /// Whether two nodes can be linked without a relay.
  func isLinkable(_ near: NodeIndex, _ far: NodeIndex, relays: [NodeIndex]) -> Bool {
    switch path(from: near, to: far, relays: relays) {
    case .direct, .reversed, .punched: true
    case .relayed, .none: false
    }
  }
}
