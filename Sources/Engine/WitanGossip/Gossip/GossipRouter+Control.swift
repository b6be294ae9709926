import Witan

// Control messages may come from an attacker, so each kind is limited.

extension GossipRouter {
  mutating func receive(
    _ control: GossipControl, from slot: Int, at now: Micros, into effects: inout [Effect]
  ) {
    for subscription in control.subscriptions { record(subscription, of: slot) }
    receive(graft: control.graft, from: slot, at: now, into: &effects)
    for prune in control.prune { receive(prune: prune, from: slot, at: now) }
    receive(have: control.have, from: slot, into: &effects)
    receive(want: control.want, from: slot, into: &effects)
  }

  private mutating func record(_ subscription: GossipControl.Subscription, of slot: Int) {
    guard subscription.isSubscribed else {
      guard let topic = index(of: subscription.topic) else { return }
      topics[topic].subscribers.remove(slot)
      topics[topic].fanout.remove(slot)
      return
    }
    let isKnown = index(of: subscription.topic) != nil
    guard isKnown || topics.count(where: { !$0.isJoined }) < Self.foreignTopicLimit else { return }
    let topic = index(adding: subscription.topic)
    topics[topic].subscribers.insert(slot)
  }

  // MARK: - Grafts and prunes

  private mutating func receive(
    graft wanted: [Topic], from slot: Int, at now: Micros, into effects: inout [Effect]
  ) {
    var answer = GossipControl()
    for topic in wanted {
      // Grafts of unknown topics aren't answered: an attacker could use them to cause traffic.
      guard let index = index(of: topic), topics[index].isJoined,
        !topics[index].mesh.contains(slot)
      else { continue }
      let isEarly = topics[index].backoff(of: peers[slot].node).map { now < $0 } ?? false
      // A neighbour that this node dialled may join a full mesh: an attacker can't choose to be
      // dialled.
      let hasRoom = topics[index].mesh.count < parameters.degreeHigh || peers[slot].isOutbound
      if isEarly || !hasRoom {
        answer.prune.append(prune(slot, topic: index, backoff: parameters.pruneBackoff, at: now))
      } else {
        topics[index].mesh.insert(slot)
      }
    }
    send(answer, to: slot, into: &effects)
  }

  private mutating func receive(
    prune: GossipControl.Prune, from slot: Int, at now: Micros
  ) {
    guard let topic = index(of: prune.topic), topics[topic].mesh.contains(slot) else { return }
    topics[topic].mesh.remove(slot)
    // Limit the backoff, so that a neighbour can't exclude this node for ever.
    let backoff = prune.backoff == 0 ? parameters.pruneBackoff : min(prune.backoff, .seconds(3_600))
    backOff(slot, topic: topic, until: now + backoff)
  }

  // MARK: - Announcements and requests

  private mutating func receive(
    have: [GossipControl.Have], from slot: Int, into effects: inout [Effect]
  ) {
    guard !have.isEmpty else { return }
    peers[slot].haves += 1
    guard peers[slot].haves <= parameters.maxHaves else { return }
    let room = parameters.maxHaveLength - peers[slot].asked
    guard room > 0 else { return }
    var wanted: [MessageID] = []
    // Identifiers beyond the limit aren't even looked up.
    var left = parameters.maxHaveLength
    for announcement in have {
      guard let topic = index(of: announcement.topic), topics[topic].isJoined else { continue }
      for id in announcement.ids.prefix(left) where seen.find(id) == nil { wanted.append(id) }
      left -= min(left, announcement.ids.count)
    }
    guard !wanted.isEmpty else { return }
    draw.shuffle(&wanted)
    if wanted.count > room { wanted.removeSubrange(room...) }
    peers[slot].asked += wanted.count
    var control = GossipControl()
    control.want = wanted
    send(control, to: slot, into: &effects)
  }

  private mutating func receive(
    want: [MessageID], from slot: Int, into effects: inout [Effect]
  ) {
    let peer = peers[slot].node
    for id in want {
      guard peers[slot].wants < parameters.maxHaveLength else { return }
      peers[slot].wants += 1
      guard let offset = seen.find(id), seen[offset].verdict == .accepted else { continue }
      let entry = seen[offset]
      guard
        let message = history.give(
          window: entry.window, offset: entry.offset, to: peer, times: parameters.retransmission)
      else { continue }
      effects.append(.send(.message(message), to: peer))
    }
  }
}
