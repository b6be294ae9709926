import Witan
import WitanEvents

/// What the adversaries of a cluster share.
struct Attackers: Sendable {
  var coalitions: [Coalition] = []
  /// The roles that begin after the start.
  var laterRoles: [AdversaryRole] = []
  /// The number of times that the set of faulty machines changed.
  var changes = 0
  /// The number of their messages that were checked against the `MessageRules`.
  var judged = 0
}

/// Adversaries in a cluster.
extension Cluster {
  /// Gives an adversary control of a machine, in the coalition with this number.
  package mutating func corrupt(
    _ machine: Int, with adversary: any Adversary, coalition: Int = 0
  ) {
    while attackers.coalitions.count <= coalition { attackers.coalitions.append(Coalition()) }
    let id = machines[machine].id
    if attackers.coalitions[coalition].signers[id] == nil {
      attackers.coalitions[coalition].signers[id] =
        [machines[machine].signer] + machines[machine].laterSigners
    }
    machines[machine].coalition = coalition
    machines[machine].adversary = adversary
    recordCorruption()
    act(at: machine) { $0.begin(&$1) }
  }

  /// Gives machines to an adversary of the library; unknown names are ignored. Twins need their
  /// second machines from the configuration.
  package mutating func cast(_ role: AdversaryRole) { cast([role]) }

  /// Gives each machine the strategy that consists of its roles, in the coalition of the first.
  package mutating func cast(_ roles: [AdversaryRole]) {
    for role in roles where role.corruptedAt > fabric.now {
      attackers.laterRoles.append(role)
      fabric.queue.schedule(
        .adversary, node: 0, number: Self.restartNumber + UInt32(attackers.laterRoles.count),
        at: role.corruptedAt)
    }
    let roles = roles.filter {
      $0.corruptedAt <= fabric.now && $0.trigger.chance > 0 && $0.behaviour != nil
    }
    var done: NodeSet = []
    for role in roles {
      for name in role.machines where fabric.homes.indices.contains(name) && !done.contains(name) {
        done.insert(name)
        let rules = roles.filter { $0.machines.contains(name) }.compactMap {
          $0.behaviour?.make($0)
        }
        // Both twins have the same adversary.
        for machine in fabric.homes[name] {
          let rules =
            (role.corruptedAt > 0 ? [machines[machine].adversary].compactMap(\.self) : []) + rules
          if fabric.now > 0, machines[machine].isHonest {
            fabric.emit(.figures, machine, .misbehaved(.isCorrupted))
          }
          corrupt(
            machine, with: rules.count == 1 ? rules[0] : Strategy(rules), coalition: role.coalition)
        }
      }
    }
  }

  /// Has a machine sign a vote and send it to all replicas. It counts as faulty from then on. Only
  /// prepares, commits and checkpoint messages are votes.
  package mutating func broadcast(_ vote: Statement, from machine: Int) {
    if machines[machine].isHonest { corrupt(machine, with: TacticalAdversary(.omit([]))) }
    act(at: machine) { _, context in
      guard let signed = context.sign(vote),
        let message = try? Message(decoding: [ByteWriter.formatVersion] + signed.encoded)
      else { return }
      context.pass(message)
    }
  }

  /// The machines whose adversary counts as faulty.
  package var corrupted: NodeSet {
    NodeSet(machines.indices.filter { machines[$0].adversary?.isFaulty ?? false })
  }

  /// The machines exempt from all guarantees: those with faulty adversaries, and all twins.
  package var faulty: NodeSet {
    var faulty = corrupted
    for home in fabric.homes where home.count > 1 {
      for machine in home { faulty.insert(machine) }
    }
    return faulty
  }

  /// The misbehaviour of a machine so far.
  package func misbehaviour(of machine: Int) -> MisbehaviourCounts {
    machines[machine].misbehaviour
  }

  /// The counts of a machine's misbehaviour. Each increase is observed.
  private subscript(countsOf index: Int) -> MisbehaviourCounts {
    get { machines[index].misbehaviour }
    set {
      let old = exchange(&machines[index].misbehaviour, with: newValue)
      guard fabric.log.observed.contains(.figures), old != newValue else { return }
      for (act, counts) in zip(ByzantineAct.allCases, zip(old.byAct, newValue.byAct))
      where counts.0 != counts.1 {
        fabric.emit(.figures, index, .misbehaved(act))
      }
    }
  }

  private mutating func recordCorruption() {
    attackers.changes += 1
    if conformance != nil { exempt(faulty) }
  }

  // MARK: Interception

  /// Passes a message of the replica to its adversary.
  mutating func sendDishonestly(_ message: Message, from index: Int, to receiver: ReplicaID?) {
    var message = message
    // Most attacks on a proposal need its requests. In every third slot, the adversary gets only
    // their digests.
    if case .compactPrePrepare(let compact) = message,
      !compact.statement.sequence.rawValue.isMultiple(of: 3)
    {
      message = machines[index].host.whole(compact).map(Message.prePrepare) ?? message
    }
    let acts = act(at: index) { adversary, context in
      context.coalition.remember(message)
      adversary.send(message, to: Audience(receiver), &context)
    }
    let own = machines[index].id
    let others = fabric.homes.indices.lazy.map { ReplicaID(UInt32($0)) }.filter { $0 != own }
    self[countsOf: index].record(
      acts, insteadOf: message, for: Audience(receiver), among: others)
  }

  /// The reply that an adversary sends instead of the replica's.
  mutating func dishonest(_ reply: Reply, at index: Int, over connections: [UInt64]) -> Reply? {
    var sent: Reply? = reply
    let acts = act(at: index, over: connections) { sent = $0.replaceReply(reply, &$1) }
    self[countsOf: index].record(acts)
    self[countsOf: index].record(sent: sent?.signed, insteadOf: reply.signed)
    return sent
  }

  /// The answer that an adversary sends instead of the replica's.
  mutating func dishonest(_ answer: Answer, at index: Int, over connections: [UInt64]) -> Answer? {
    var sent: Answer? = answer
    let acts = act(at: index, over: connections) { sent = $0.replaceAnswer(answer, &$1) }
    self[countsOf: index].record(acts)
    self[countsOf: index].record(sent: sent?.signed, insteadOf: answer.signed)
    return sent
  }

  /// The response that an adversary gives instead of the application's.
  mutating func dishonest(
    _ answer: Response?, to question: Question, at index: Int
  ) -> Response? {
    var given = answer
    var state: Deployment?
    if case .execute(let execution) = question, execution.isCheckpoint {
      state = machines[index].host.application
    }
    let acts = act(at: index) { adversary, context in
      context.state = state
      given = adversary.answer(question, honestly: answer, &context)
    }
    self[countsOf: index].record(acts)
    self[countsOf: index].record(answer: given, insteadOf: answer)
    return given
  }

  /// Whether an adversary lets its replica receive a message.
  mutating func isHeard(_ message: Message, from sender: Int, at index: Int) -> Bool {
    var isHeard = true
    let acts = act(at: index) { adversary, context in
      context.sender = sender
      context.coalition.remember(message)
      isHeard = adversary.receives(message, &context)
    }
    self[countsOf: index].record(acts)
    if !isHeard { self[countsOf: index].ignored += 1 }
    return isHeard && machines[index].isUp
  }

  /// Wakes an adversary, restarts a machine that it crashed, or casts a later role.
  mutating func wakeAdversary(_ event: ScheduledEvent) {
    if event.number > Self.restartNumber {
      return cast(attackers.laterRoles[Int(event.number - Self.restartNumber) - 1])
    }
    if isPaused(event.node, for: event) { return }
    if event.number == Self.restartNumber {
      _ = restart(event.node)
    } else {
      let acts = act(at: event.node) { $0.wake(&$1) }
      self[countsOf: event.node].record(acts)
    }
  }

  private static let restartNumber: UInt32 = 1

  /// Calls an adversary, and performs its actions.
  @discardableResult
  private mutating func act(
    at index: Int, over connections: [UInt64] = [],
    _ body: (inout any Adversary, inout AdversaryContext) -> Void
  ) -> [AdversaryContext.Act] {
    guard var adversary = machines[index].adversary.take() else { return [] }
    var coalition = Coalition()
    swap(&coalition, &attackers.coalitions[machines[index].coalition])
    var context = AdversaryContext(
      of: &machines[index], at: index, homes: fabric.homes, now: fabric.now, genesis: genesis,
      application: configuration.application, hasClaims: configuration.judging != .none,
      coalition: consume coalition)
    let wasFaulty = adversary.isFaulty
    body(&adversary, &context)

    machines[index].adversaryDraw = context.draw
    machines[index].adversary = adversary
    if adversary.isFaulty != wasFaulty { recordCorruption() }
    attackers.coalitions[machines[index].coalition] = context.coalition
    for response in context.earlyResponses { send(response, from: index, over: connections) }
    for act in context.acts { perform(act, at: index) }
    return context.acts
  }

  private mutating func perform(_ act: AdversaryContext.Act, at index: Int) {
    switch act {
    case .send(let message, let audience, let delay):
      guard machines[index].state == .running else { return }
      switch audience {
      case .all: fabric.transmit(message, from: index, to: nil, at: fabric.now + delay)
      case .one(let id): fabric.transmit(message, from: index, to: id, at: fabric.now + delay)
      case .only, .allBut:
        for id in receivers(of: audience, from: index) {
          fabric.transmit(message, from: index, to: id, at: fabric.now + delay)
        }
      }
    case .ask(let request, let audience, let delay):
      guard machines[index].state == .running else { return }
      // A request to its own machine arrives directly.
      if audience == .one(machines[index].id) {
        let position = fabric.packets.add(
          .request(request), from: index, size: Fabric.clientMessageSize)
        return fabric.schedule(position, for: index, at: fabric.now + delay)
      }
      let targets = receivers(of: audience, from: index).flatMap(fabric.homes(of:))
      fabric.post(.request(request), from: index, to: targets, at: fabric.now + delay)
    case .query(let query, let audience):
      guard machines[index].state == .running else { return }
      let targets = receivers(of: audience, from: index).flatMap(fabric.homes(of:))
      fabric.post(.query(query), from: index, to: targets, at: fabric.now)
    case .wake(let delay):
      fabric.queue.schedule(.adversary, node: index, at: fabric.now + delay)
    case .crash(let span):
      die(index)
      fabric.queue.schedule(
        .adversary, node: index, number: Self.restartNumber, at: fabric.now + span)
    }
  }

  private func receivers(of audience: Audience, from index: Int) -> [ReplicaID] {
    fabric.homes.indices.lazy.map { ReplicaID(UInt32($0)) }.filter {
      $0 != machines[index].id && audience.includes($0)
    }
  }
}
