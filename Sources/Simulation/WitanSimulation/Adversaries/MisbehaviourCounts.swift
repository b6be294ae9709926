import Witan

/// Counts how often an adversary has deviated from the protocol, by kind of deviation.
package struct MisbehaviourCounts: Hashable, Sendable {
  /// Messages, replies and requests that the adversary made up or changed.
  package var fabricated: UInt64 = 0
  /// Messages of the replica that some receiver didn't get.
  package var withheld: UInt64 = 0
  /// Messages of the replica that were sent late.
  package var delayed: UInt64 = 0
  /// Received messages that were hidden from the replica.
  package var ignored: UInt64 = 0
  /// Responses of the application that were changed.
  package var wrongVerdicts: UInt64 = 0
  /// Crashes that the adversary caused on its own machine.
  package var crashes: UInt64 = 0

  package var isEmpty: Bool { self == MisbehaviourCounts() }

  /// The counts in the order of `ByzantineAct.allCases`. Crashes aren't among those acts.
  var byAct: [UInt64] { [fabricated, withheld, delayed, ignored, wrongVerdicts] }

  /// Counts what the adversary did when its replica wanted to send `message` to `audience`: whether
  /// it delayed or withheld the message, and what else it sent. `names` are all other replicas.
  mutating func record(
    _ acts: [AdversaryContext.Act], insteadOf message: Message, for audience: Audience,
    among names: some Sequence<ReplicaID>
  ) {
    var reached: [Audience] = []
    for case .send(let other, let to, let delay) in acts {
      guard other.isSame(as: message) else { continue }
      reached.append(to)
      if delay > 0 { delayed += 1 }
    }
    if !reached.contains(audience),
      names.contains(where: { id in audience.includes(id) && !reached.contains { $0.includes(id) } }
      )
    {
      withheld += 1
    }
    record(acts, but: message)
  }

  /// Counts fabricated messages and crashes among `acts`. Sending `message`, the replica's own,
  /// isn't misbehaviour.
  mutating func record(_ acts: [AdversaryContext.Act], but message: Message? = nil) {
    for act in acts {
      switch act {
      case .send(let other, let audience, _):
        let isHonest = message.map(other.isSame) ?? false
        if !isHonest, audience != .only([]) { fabricated += 1 }
      case .ask(_, let audience, _), .rush(_, let audience, _), .query(_, let audience):
        if audience != .only([]) { fabricated += 1 }
      case .crash: crashes += 1
      case .wake: break
      }
    }
  }

  /// Counts a changed or withheld reply.
  mutating func record(sent: SignedStatement?, insteadOf honest: SignedStatement) {
    if let sent { if sent != honest { fabricated += 1 } } else { withheld += 1 }
  }

  /// Counts a changed response of the application.
  mutating func record(answer: Response?, insteadOf honest: Response?) {
    let isSame =
      switch (answer, honest) {
      case (nil, nil): true
      case (.validated(let a, let verdict), .validated(let b, let other)):
        a == b && verdict == other
      case (.assembled(let digests), .assembled(let others)): digests == others
      case (.some, nil), (nil, .some), (.proved, .declined): false
      default: true
      }
    if !isSame { wrongVerdicts += 1 }
  }
}

extension Message {
  /// Whether two messages are equal. For signed messages it is enough to compare the signed
  /// statements, because those cover the whole message.
  fileprivate func isSame(as other: Message) -> Bool {
    guard let signed else { return self == other }
    return signed == other.signed
  }
}
