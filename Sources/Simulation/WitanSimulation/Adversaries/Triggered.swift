import Witan
import WitanDraw

/// Wraps an adversary so that it acts only while the trigger of its role holds, and only towards
/// the role's victims. In all other cases the machine follows the protocol.
struct Triggered<Inner: Adversary>: TunnelAdversary {
  private var inner: Inner
  private let role: AdversaryRole
  private var trigger: Trigger { role.trigger }
  private let defaultVictims: Adversaries.DefaultVictims
  private var retirement = Retirement()
  private var laggards: NodeSet = []

  init(_ inner: Inner, by role: AdversaryRole, defaultVictims: Adversaries.DefaultVictims) {
    self.inner = inner
    self.role = role
    self.defaultVictims = defaultVictims
  }

  var isFaulty: Bool { trigger.phase == .retired ? retirement.hasLeft : inner.isFaulty }

  mutating func begin(_ context: inout AdversaryContext) {
    context.victims = role.victims
    inner.begin(&context)
    restrain(&context, isOn: isOn(nil, &context))
  }

  mutating func wake(_ context: inout AdversaryContext) {
    let isOn = isOn(nil, &context)
    inner.wake(&context)
    restrain(&context, isOn: isOn)
  }

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    guard isOn(message, &context) else { return context.pass(message, to: audience) }
    inner.send(message, to: audience, &context)
    guard let victims = victims(in: context) else { return }
    context.confine(to: victims)
    context.pass(message, to: audience.outside(victims))
  }

  mutating func replaceReply(_ reply: Reply, _ context: inout AdversaryContext) -> Reply? {
    isOn(nil, &context) ? inner.replaceReply(reply, &context) : reply
  }

  mutating func replaceAnswer(_ answer: Answer, _ context: inout AdversaryContext) -> Answer? {
    isOn(nil, &context) ? inner.replaceAnswer(answer, &context) : answer
  }

  mutating func replaceFrame(_ frame: TunnelFrame, _ context: inout AdversaryContext)
    -> [TunnelFrame]
  {
    guard Inner.self is any TunnelAdversary.Type, isOn(nil, &context) else { return [frame] }
    return inner.frames(insteadOf: frame, &context)
  }

  mutating func receives(_ message: Message, _ context: inout AdversaryContext) -> Bool {
    if trigger.phase == .retired { retirement.record(message) }
    if role.target == .laggards { recordPosition(in: message, context) }
    guard isOn(message, &context) else { return true }
    let isHeard = inner.receives(message, &context)
    restrain(&context, isOn: true)
    return isHeard
  }

  mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  ) -> Response? {
    guard isOn(nil, &context) else { return response }
    let answer = inner.answer(question, honestly: response, &context)
    restrain(&context, isOn: true)
    return answer
  }

  private func victims(in context: AdversaryContext) -> NodeSet? {
    context.victims ?? (defaultVictims == .half ? context.half : nil)
  }

  /// The victims that the role names for a message, if any.
  private func namedVictims(of message: Message?, _ context: AdversaryContext) -> NodeSet? {
    var named = role.victims
    if named == nil, let target = role.target {
      let members = context.members
      let leader = members[members.leader(of: message?.position.view ?? context.view)].id
      named =
        switch target {
        case .leader: [Int(leader.rawValue)]
        case .backups:
          NodeSet(members.members.filter { $0.id != leader }.map { Int($0.id.rawValue) })
        case .laggards: laggards
        }
    }
    guard trigger.phase == .retired else { return named }
    return named?.intersection(retirement.successors) ?? retirement.successors
  }

  /// Updates `laggards`. A replica is added when its status shows that it is behind the adversary's
  /// replica, and removed when a status or commit shows that it has caught up.
  private mutating func recordPosition(in message: Message, _ context: AdversaryContext) {
    guard message.kind == .status || message.kind == .commit, let signed = message.signed else {
      return
    }
    if signed.statement.sequence >= context.executed {
      laggards.remove(Int(signed.signer.rawValue))
    } else if message.kind == .status {
      laggards.insert(Int(signed.signer.rawValue))
    }
  }

  private func isInPhase(_ context: AdversaryContext) -> Bool {
    switch trigger.phase {
    case nil: return true
    case .leading: return context.isLeader
    case .following: return !context.isLeader && !context.isChangingView
    case .changingView: return context.isChangingView
    case .checkpointDue:
      let stable = context.stableCheckpoint?.sequence ?? 0
      return context.executed.next.distance(after: stable) >= context.parameters.checkpointInterval
    case .retired: return context.term != nil
    }
  }

  /// Restricts the messages that the inner adversary sends on its own initiative to the victims.
  /// While the trigger is off, drops all its actions except timers, which keep it waking up.
  private func restrain(_ context: inout AdversaryContext, isOn: Bool) {
    if !isOn {
      context.acts.removeAll { if case .wake = $0 { false } else { true } }
    } else if let victims = victims(in: context) {
      context.confine(to: victims)
    }
  }

  /// Returns whether the trigger's conditions hold for `message`, or for the replica's own state if
  /// that is nil. Also sets `victims` and `term` in the context for this role.
  private mutating func isOn(_ message: Message?, _ context: inout AdversaryContext) -> Bool {
    let term = trigger.phase == .retired ? retirement.pastTerm(&context) : nil
    context.term = term
    context.victims = namedVictims(of: message, context)
    guard isInPhase(context), trigger.includes(context.now) else { return false }
    let position = message?.position
    let view = position?.view ?? context.view
    let sequence = position?.sequence ?? context.executed.next
    guard trigger.views?.contains(view) ?? true, trigger.sequences?.contains(sequence) ?? true
    else { return false }
    return context.draw.chance(trigger.chance)
  }
}

extension Message {
  /// The message's view and sequence number, each nil if triggers ignore it for this kind of
  /// message.
  fileprivate var position: (view: View?, sequence: SequenceNumber?) {
    guard let statement = signed?.statement else { return (nil, nil) }
    return switch statement.kind {
    case .prePrepare, .prepare, .commit: (statement.view, statement.sequence)
    case .checkpoint, .decision, .block, .fetchBlock, .fetchRequests: (nil, statement.sequence)
    case .viewChange, .newView, .fetchViewChanges: (statement.view, nil)
    case .status, .fetchState, .manifest, .chunk, .evidence, .endorsement, .feed, .reply, .answer:
      (nil, nil)
    }
  }
}

extension AdversaryContext {
  /// Restricts the receivers of all messages, requests and queries in `acts` to the victims.
  fileprivate mutating func confine(to victims: NodeSet) {
    acts = acts.map { act in
      switch act {
      case .send(let message, let audience, let delay):
        .send(message, to: audience.among(victims), after: delay)
      case .ask(let request, let audience, let delay):
        .ask(request, of: audience.among(victims), after: delay)
      case .rush(let request, let audience, let address):
        .rush(request, to: audience.among(victims), from: address)
      case .query(let query, let audience): .query(query, of: audience.among(victims))
      case .wake, .crash: act
      }
    }
  }
}
