import Witan

extension GossipRouter {
  /// Removes a neighbour from the mesh, or refuses its graft; returns the message for it.
  mutating func prune(
    _ slot: Int, topic: Int, backoff: Micros, at now: Micros
  ) -> GossipControl.Prune {
    topics[topic].mesh.remove(slot)
    backOff(slot, topic: topic, until: now + backoff)
    return GossipControl.Prune(topics[topic].topic, backoff: backoff)
  }

  mutating func backOff(_ slot: Int, topic: Int, until: Micros) {
    let peer = peers[slot].node
    if let index = topics[topic].backoffs.firstIndex(where: { $0.peer == peer }) {
      topics[topic].backoffs[index].until = max(topics[topic].backoffs[index].until, until)
      return
    }
    if topics[topic].backoffs.count == TopicState.backoffLimit {
      topics[topic].backoffs.removeFirst()
    }
    topics[topic].backoffs.append(.init(peer: peer, until: until))
  }

  /// Whether a neighbour can be added to the mesh.
  func mayGraft(_ slot: Int, topic: Int, at now: Micros) -> Bool {
    topics[topic].subscribers.contains(slot) && !topics[topic].mesh.contains(slot)
      && !peers[slot].isBanned
      && (topics[topic].backoff(of: peers[slot].node).map { $0 <= now } ?? true)
  }

  /// Neighbours that can be added to the mesh, in random order.
  mutating func candidates(
    topic: Int, at now: Micros, where isFit: (PeerTable.Peer) -> Bool = { _ in true }
  ) -> [Int] {
    var candidates = topics[topic].subscribers.filter {
      mayGraft($0, topic: topic, at: now) && isFit(peers[$0])
    }
    draw.shuffle(&candidates)
    return candidates
  }

  /// Chooses the neighbours that get messages of a topic without subscription.
  mutating func fillFanout(topic: Int) {
    let room = parameters.degree - topics[topic].fanout.count
    guard room > 0 else { return }
    var others = topics[topic].subscribers.filter {
      !topics[topic].fanout.contains($0) && !peers[$0].isBanned
    }
    draw.shuffle(&others)
    for slot in others.prefix(room) { topics[topic].fanout.insert(slot) }
  }
}

// MARK: - Heartbeat

extension GossipRouter {
  /// Control messages by neighbour, so that each gets one packet per heartbeat.
  typealias Outbox = [GossipControl]

  mutating func heartbeat(at now: Micros, into effects: inout [Effect]) {
    for slot in peers.slots {
      peers[slot].haves = 0
      peers[slot].asked = 0
      peers[slot].wants = 0
    }
    offenders.forgive(at: now)
    let horizon = now - parameters.seenFor
    seen.removeAll(before: horizon)
    // Judgements that take longer than `seenFor` are ignored.
    pending.removeAll { seen.find($0.message.id) == nil }
    var outbox = Outbox(repeating: GossipControl(), count: (peers.slots.max() ?? 0) + 1)
    for topic in topics.indices {
      topics[topic].backoffs.removeAll { $0.until <= now }
      if topics[topic].isJoined {
        mend(topic, at: now, into: &outbox)
      } else if !topics[topic].fanout.isEmpty {
        if now - topics[topic].lastPublished > parameters.fanoutFor {
          topics[topic].fanout.removeAll()
        } else {
          fillFanout(topic: topic)
        }
      }
      announce(topic, into: &outbox)
    }
    for slot in peers.slots { send(outbox[slot], to: slot, into: &effects) }
    history.shift()
    // Remove unused topics, so that an attacker can't fill memory with topic names.
    topics.removeAll {
      !$0.isJoined && $0.subscribers.isEmpty && $0.fanout.isEmpty && $0.backoffs.isEmpty
    }
  }

  /// Brings the mesh back between D_low and D_high.
  private mutating func mend(_ topic: Int, at now: Micros, into outbox: inout Outbox) {
    let backoff = parameters.pruneBackoff
    var newcomers: [Int] = []
    var count = topics[topic].mesh.count
    if count < parameters.degreeLow {
      newcomers = Array(candidates(topic: topic, at: now).prefix(parameters.degree - count))
      for slot in newcomers { topics[topic].mesh.insert(slot) }
    } else if count > parameters.degreeHigh {
      for slot in surplus(of: topic) {
        outbox[slot].prune.append(prune(slot, topic: topic, backoff: backoff, at: now))
      }
    }
    count = topics[topic].mesh.count
    let outbound = topics[topic].mesh.count { peers[$0].isOutbound }
    if count >= parameters.degreeLow, outbound < parameters.degreeOut {
      let dialled = candidates(topic: topic, at: now, where: \.isOutbound)
      newcomers += dialled.prefix(parameters.degreeOut - outbound)
    }
    for slot in newcomers {
      topics[topic].mesh.insert(slot)
      if !outbox[slot].graft.contains(topics[topic].topic) {
        outbox[slot].graft.append(topics[topic].topic)
      }
    }
  }

  /// The neighbours that leave a mesh that is too large: all but D random ones, of which this node
  /// dialled at least D_out.
  private mutating func surplus(of topic: Int) -> [Int] {
    var members = Array(topics[topic].mesh)
    draw.shuffle(&members)
    let outbound = members[..<parameters.degree].count { peers[$0].isOutbound }
    // Replace random neighbours by outbound ones until there are D_out.
    var missing = parameters.degreeOut - outbound
    var index = parameters.degree - 1
    var late = parameters.degree
    while missing > 0, late < members.count, index >= 0 {
      if !peers[members[late]].isOutbound {
        late += 1
      } else if peers[members[index]].isOutbound {
        index -= 1
      } else {
        members.swapAt(index, late)
        missing -= 1
      }
    }
    return Array(members[parameters.degree...])
  }

  /// Announces recent messages to neighbours outside the mesh.
  private mutating func announce(_ topic: Int, into outbox: inout Outbox) {
    guard !history.isEmpty else { return }
    var ids = history.ids(of: topics[topic].topic, heartbeats: parameters.historyGossip)
    guard !ids.isEmpty else { return }
    var others = topics[topic].subscribers.filter {
      !topics[topic].mesh.contains($0) && !topics[topic].fanout.contains($0)
        && !peers[$0].isBanned
    }
    draw.shuffle(&others)
    let share = Int(parameters.gossipFactor * Double(others.count))
    let limit = parameters.maxHaveLength
    if ids.count > limit {
      // Neighbours get different selections, which cover all messages together.
      draw.shuffle(&ids)
      ids.removeSubrange(limit...)
    }
    for slot in others.prefix(max(parameters.degreeLazy, share)) {
      outbox[slot].have.append(.init(topics[topic].topic, ids))
    }
  }
}
