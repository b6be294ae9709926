import Witan

extension GossipRouter {
  mutating func receive(
    _ rpc: RPC, from peer: NodeIndex, at now: Micros, into effects: inout [Effect]
  ) {
    guard let slot = peers.slot(of: peer), !peers[slot].isBanned else { return }
    switch rpc {
    case .message(let message): receive(message, from: slot, at: now, into: &effects)
    case .control(let control): receive(control, from: slot, at: now, into: &effects)
    }
  }

  private mutating func receive(
    _ message: GossipMessage<Payload>, from slot: Int, at now: Micros, into effects: inout [Effect]
  ) {
    // Messages of topics without subscription are ignored.
    guard let topic = index(of: message.topic), topics[topic].isJoined else { return }
    if let offset = seen.find(message.id) {
      recordDuplicate(offset, from: slot, at: now, into: &effects)
      return
    }
    let peer = peers[slot].node
    guard parameters.awaitsValidation else {
      remember(message, verdict: .accepted, from: peer, at: now)
      effects.append(.deliver(message, from: peer))
      forward(message, topic: topic, except: slot, into: &effects)
      return
    }
    let hasRoom = pending.count < Self.pendingLimit
    remember(message, verdict: hasRoom ? .pending : .ignored, from: peer, at: now)
    guard hasRoom else { return }
    pending.append(Pending(message: message, from: peer))
    effects.append(.deliver(message, from: peer))
  }

  /// A neighbour that sends a copy of a message shares the blame if the message is invalid.
  private mutating func recordDuplicate(
    _ position: Int, from slot: Int, at now: Micros, into effects: inout [Effect]
  ) {
    let entry = seen[position]
    let peer = peers[slot].node
    if entry.verdict == .rejected { return blame(peer, at: now, into: &effects) }
    guard entry.verdict == .pending,
      let index = pending.firstIndex(where: { $0.message.id == entry.id }),
      pending[index].from != peer, !pending[index].others.contains(peer)
    else { return }
    pending[index].others.append(peer)
  }

  mutating func judge(
    _ id: MessageID, _ judgement: ValidationResult, at now: Micros, into effects: inout [Effect]
  ) {
    guard let position = seen.find(id) else { return }
    guard let index = pending.firstIndex(where: { $0.message.id == id }) else {
      // The message was forwarded before it was judged, or was judged twice.
      guard judgement == .reject, seen[position].verdict == .accepted, seen[position].first != node
      else { return }
      seen[position].verdict = .rejected
      return blame(seen[position].first, at: now, into: &effects)
    }
    let waiting = pending.remove(at: index)
    switch judgement {
    case .ignore: seen[position].verdict = .ignored
    case .reject:
      seen[position].verdict = .rejected
      for peer in [waiting.from] + waiting.others { blame(peer, at: now, into: &effects) }
    case .accept:
      seen[position].verdict = .accepted
      keep(waiting.message, position)
      guard let topic = self.index(of: waiting.message.topic), topics[topic].isJoined else {
        return
      }
      forward(
        waiting.message, topic: topic, except: peers.slot(of: waiting.from), into: &effects)
    }
  }

  mutating func publish(
    _ message: GossipMessage<Payload>, at now: Micros, into effects: inout [Effect]
  ) {
    guard seen.find(message.id) == nil else { return }
    remember(message, verdict: .accepted, from: node, at: now)
    let topic = index(adding: message.topic)
    var receivers = topics[topic].mesh
    if !topics[topic].isJoined {
      topics[topic].lastPublished = now
      fillFanout(topic: topic)
      receivers = topics[topic].fanout
    }
    if parameters.floodPublish {
      for slot in topics[topic].subscribers where !peers[slot].isBanned { receivers.insert(slot) }
    }
    for slot in receivers { effects.append(.send(.message(message), to: peers[slot].node)) }
  }

  private func forward(
    _ message: GossipMessage<Payload>, topic: Int, except slot: Int?, into effects: inout [Effect]
  ) {
    for other in topics[topic].mesh where other != slot {
      effects.append(.send(.message(message), to: peers[other].node))
    }
  }

  private mutating func remember(
    _ message: GossipMessage<Payload>, verdict: SeenMessages.Status, from peer: NodeIndex,
    at now: Micros
  ) {
    seen.insert(
      .init(
        id: message.id, arrived: now, first: peer, window: .max, offset: .max, verdict: verdict))
    if verdict == .accepted, let offset = seen.find(message.id) { keep(message, offset) }
  }

  private mutating func keep(_ message: GossipMessage<Payload>, _ index: Int) {
    guard let kept = history.keep(message) else { return }
    (seen[index].window, seen[index].offset) = kept
  }
}
