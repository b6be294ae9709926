import Witan
import WitanDraw
import WitanEvents

/// Stands between a machine's host and the network. It shows the machine's adversary all that the
/// host receives and sends, and performs the adversary's actions.
struct Interceptor: Sendable {
  /// Nil only while the adversary is being called. It is moved out for the call, so that mutating
  /// it doesn't copy its state.
  private(set) var adversary: (any Adversary)?
  /// The number of the adversary's coalition.
  private(set) var coalition = 0
  private(set) var misbehaviour = MisbehaviourCounts()
  private var draw: Draw

  init(draw: Draw) { self.draw = draw }

  /// Gives control to an adversary, in place of any earlier one.
  mutating func install(
    _ adversary: any Adversary, coalition: Int, at machine: inout Machine,
    in environment: inout Environment
  ) {
    while environment.coalitions.count <= coalition { environment.coalitions.append(Coalition()) }
    if environment.coalitions[coalition].signers[machine.id] == nil {
      environment.coalitions[coalition].signers[machine.id] = machine.signers
    }
    self.coalition = coalition
    self.adversary = adversary
    record(isFaulty: adversary.isFaulty, at: &machine, in: &environment)
    call(at: &machine, in: &environment) { $0.begin(&$1) }
  }

  private func record(isFaulty: Bool, at machine: inout Machine, in environment: inout Environment)
  {
    environment.fabric.byzantine.recordAdversary(of: machine.index, isFaulty: isFaulty)
    if isFaulty { environment.checker.exempt(&machine) }
  }

  // MARK: Intercepting

  /// Hands an outgoing message of the replica to the adversary, which decides what is really sent.
  mutating func send(
    _ message: Message, to receiver: ReplicaID?, from machine: inout Machine,
    in environment: inout Environment
  ) {
    var message = message
    // A compact pre-prepare names its requests only by digest, but most attacks on a proposal need
    // the requests themselves. Give the adversary the full pre-prepare, except at every third
    // sequence number, so that the compact form is attacked as well.
    if case .compactPrePrepare(let compact) = message,
      !compact.statement.sequence.rawValue.isMultiple(of: 3)
    {
      message = machine.host.fullProposal(of: compact).map(Message.prePrepare) ?? message
    }
    let acts = call(at: &machine, in: &environment) { adversary, context in
      context.coalition.remember(message)
      adversary.send(message, to: Audience(receiver), &context)
    }
    let others = environment.fabric.replicas(besides: machine.id)
    count(at: machine.index, on: &environment.fabric) {
      $0.record(acts, insteadOf: message, for: Audience(receiver), among: others)
    }
  }

  /// The reply that the adversary sends instead of the replica's.
  mutating func replace(
    _ reply: Reply, over connections: [UInt64], at machine: inout Machine,
    in environment: inout Environment
  ) -> Reply? {
    var sent: Reply? = reply
    let acts = call(at: &machine, over: connections, in: &environment) {
      sent = $0.replaceReply(reply, &$1)
    }
    count(at: machine.index, on: &environment.fabric) { $0.record(acts) }
    count(at: machine.index, on: &environment.fabric) {
      $0.record(sent: sent?.signed, insteadOf: reply.signed)
    }
    return sent
  }

  /// The answer that the adversary sends instead of the replica's.
  mutating func replace(
    _ answer: Answer, over connections: [UInt64], at machine: inout Machine,
    in environment: inout Environment
  ) -> Answer? {
    var sent: Answer? = answer
    let acts = call(at: &machine, over: connections, in: &environment) {
      sent = $0.replaceAnswer(answer, &$1)
    }
    count(at: machine.index, on: &environment.fabric) { $0.record(acts) }
    count(at: machine.index, on: &environment.fabric) {
      $0.record(sent: sent?.signed, insteadOf: answer.signed)
    }
    return sent
  }

  /// The frames that the adversary sends instead of one of its machine's tunnel.
  mutating func replace(
    _ frame: TunnelFrame, at machine: inout Machine, in environment: inout Environment
  ) -> [TunnelFrame] {
    var sent = [frame]
    call(at: &machine, in: &environment) { sent = $0.frames(insteadOf: frame, &$1) }
    count(at: machine.index, on: &environment.fabric) { counts in
      counts.fabricated += UInt64(sent.count { $0 != frame })
    }
    return sent
  }

  /// The response that the adversary gives instead of the application's.
  mutating func replace(
    _ response: Response?, to question: Question, at machine: inout Machine,
    in environment: inout Environment
  ) -> Response? {
    var given = response
    let acts = call(at: &machine, in: &environment) { adversary, context in
      given = adversary.answer(question, honestly: response, &context)
    }
    count(at: machine.index, on: &environment.fabric) { $0.record(acts) }
    count(at: machine.index, on: &environment.fabric) {
      $0.record(answer: given, insteadOf: response)
    }
    return given
  }

  /// Whether the adversary lets its replica receive a message.
  mutating func admits(
    _ message: Message, from sender: Int, at machine: inout Machine,
    in environment: inout Environment
  ) -> Bool {
    var isHeard = true
    let acts = call(at: &machine, in: &environment) { adversary, context in
      context.sender = sender
      context.coalition.remember(message)
      isHeard = adversary.receives(message, &context)
    }
    count(at: machine.index, on: &environment.fabric) { $0.record(acts) }
    if !isHeard { count(at: machine.index, on: &environment.fabric) { $0.ignored += 1 } }
    return isHeard && machine.isUp
  }

  mutating func wake(at machine: inout Machine, in environment: inout Environment) {
    let acts = call(at: &machine, in: &environment) { $0.wake(&$1) }
    count(at: machine.index, on: &environment.fabric) { $0.record(acts) }
  }

  /// Has the machine sign a prepare, a commit or a checkpoint message, and send it to all replicas.
  mutating func broadcast(
    _ vote: Statement, from machine: inout Machine, in environment: inout Environment
  ) {
    call(at: &machine, in: &environment) { _, context in
      guard let signed = context.sign(vote),
        let message = try? Message(decoding: [ByteWriter.formatVersion] + signed.encoded)
      else { return }
      context.pass(message)
    }
  }

  /// Applies `change` to the counts of misbehaviour. If the run records figures, also emits an
  /// observation for each kind of act whose count has changed.
  private mutating func count(
    at machine: Int, on fabric: inout Fabric, _ change: (inout MisbehaviourCounts) -> Void
  ) {
    let old = misbehaviour
    change(&misbehaviour)
    guard fabric.log.observed.contains(.figures), old != misbehaviour else { return }
    for (act, counts) in zip(ByzantineAct.allCases, zip(old.byAct, misbehaviour.byAct))
    where counts.0 != counts.1 {
      fabric.emit(.figures, machine, .misbehaved(act))
    }
  }

  // MARK: Acting

  /// Calls the adversary, and performs its actions.
  @discardableResult
  private mutating func call(
    at machine: inout Machine, over connections: [UInt64] = [], in environment: inout Environment,
    _ body: (inout any Adversary, inout AdversaryContext) -> Void
  ) -> [AdversaryContext.Act] {
    guard var adversary = adversary.take() else { return [] }
    var context = AdversaryContext(
      of: &machine, draw: draw, homes: environment.fabric.homes, now: environment.fabric.now,
      genesis: environment.genesis, application: environment.configuration.application,
      hasClaims: environment.configuration.solverKind != .none,
      coalition: exchange(&environment.coalitions[coalition], with: Coalition()))
    context.keys = environment.configuration.keys
    let wasFaulty = adversary.isFaulty
    body(&adversary, &context)

    draw = context.draw
    self.adversary = adversary
    if adversary.isFaulty != wasFaulty {
      record(isFaulty: adversary.isFaulty, at: &machine, in: &environment)
    }
    environment.coalitions[coalition] = context.coalition
    for response in context.earlyResponses {
      machine.send(response, over: connections, in: &environment)
    }
    for act in context.acts { perform(act, at: &machine, on: &environment.fabric) }
    return context.acts
  }

  private func perform(
    _ act: AdversaryContext.Act, at machine: inout Machine, on fabric: inout Fabric
  ) {
    let index = machine.index
    func receivers(_ audience: Audience) -> [ReplicaID] {
      fabric.replicas(besides: machine.id).filter(audience.includes)
    }
    switch act {
    case .wake(let delay): fabric.queue.schedule(.adversary, node: index, at: fabric.now + delay)
    case .crash(let span):
      machine.crash(on: &fabric)
      fabric.queue.schedule(.restart, node: index, at: fabric.now + span)
    case _ where machine.state != .running: break
    case .send(let message, .all, let delay):
      fabric.transmit(message, from: index, to: nil, at: fabric.now + delay)
    case .send(let message, .one(let id), let delay):
      fabric.transmit(message, from: index, to: id, at: fabric.now + delay)
    case .send(let message, let audience, let delay):
      for id in receivers(audience) {
        fabric.transmit(message, from: index, to: id, at: fabric.now + delay)
      }
    // A request to the adversary's own machine bypasses the network.
    case .ask(let request, .one(machine.id), let delay):
      let packet = fabric.packets.add(
        .request(request), from: index, size: Fabric.clientMessageSize)
      fabric.schedule(packet, for: index, at: fabric.now + delay)
    case .ask(let request, let audience, let delay):
      let targets = receivers(audience).flatMap(fabric.homes(of:))
      fabric.post(.request(request), from: index, to: targets, at: fabric.now + delay)
    case .rush(let request, let audience, let address):
      for target in receivers(audience).flatMap(fabric.homes(of:)) {
        let packet = fabric.packets.add(
          .request(request), from: index, size: Fabric.clientMessageSize)
        fabric.packets[packet].address = address
        fabric.schedule(packet, for: target, at: fabric.now)
      }
    case .query(let query, let audience):
      let targets = receivers(audience).flatMap(fabric.homes(of:))
      fabric.post(.query(query), from: index, to: targets, at: fabric.now)
    }
  }
}
