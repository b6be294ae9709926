import Witan

/// Combines several adversaries, called rules, on one machine. They form a pipeline: each rule
/// treats the messages that the earlier rules send or let pass as if the replica had sent them.
///
/// ```
/// replica ──▶ rule 1 ──▶ rule 2 ──▶ rule 3 ──▶ network
/// ```
///
/// Every rule sees each incoming message. The replica receives it unless some rule hides it.
struct Strategy: TunnelAdversary {
  private var rules: [any Adversary]
  /// The times at which rules asked to be woken.
  private var timers: [(rule: Int, due: Micros)] = []

  init(_ rules: [any Adversary]) { self.rules = rules }

  var isFaulty: Bool { rules.contains { $0.isFaulty } }

  mutating func begin(_ context: inout AdversaryContext) {
    visit(&context) { rule, _, context in rule.begin(&context) }
  }

  mutating func wake(_ context: inout AdversaryContext) {
    let now = context.now
    let due = timers.filter { $0.due <= now }.map(\.rule)
    timers.removeAll { $0.due <= now }
    visit(&context) { rule, index, context in
      for woken in due where woken == index { rule.wake(&context) }
    }
  }

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    context.pass(message, to: audience)
    visit(&context) { _, _, _ in }
  }

  mutating func receives(_ message: Message, _ context: inout AdversaryContext) -> Bool {
    var isHeard = true
    visit(&context) { rule, _, context in
      if !rule.receives(message, &context) { isHeard = false }
    }
    return isHeard
  }

  mutating func replaceReply(_ reply: Reply, _ context: inout AdversaryContext) -> Reply? {
    var reply: Reply? = reply
    visit(&context) { rule, _, context in reply = reply.flatMap { rule.replaceReply($0, &context) }
    }
    return reply
  }

  mutating func replaceAnswer(_ answer: Answer, _ context: inout AdversaryContext) -> Answer? {
    var answer: Answer? = answer
    visit(&context) { rule, _, context in
      answer = answer.flatMap { rule.replaceAnswer($0, &context) }
    }
    return answer
  }

  mutating func replaceFrame(_ frame: TunnelFrame, _ context: inout AdversaryContext)
    -> [TunnelFrame]
  {
    var frames = [frame]
    visit(&context) { rule, _, context in
      frames = frames.flatMap { rule.frames(insteadOf: $0, &context) }
    }
    return frames
  }

  mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  ) -> Response? {
    var response = response
    visit(&context) { rule, _, context in
      response = rule.answer(question, honestly: response, &context)
    }
    return response
  }

  /// Runs the pipeline. Each rule in turn handles the messages that have been sent so far, and is
  /// then called through `act`. The pending actions are kept outside the context meanwhile, because
  /// a rule may restrict or drop all actions that it finds there, including those of other rules.
  private mutating func visit(
    _ context: inout AdversaryContext,
    _ act: (inout any Adversary, Int, inout AdversaryContext) -> Void
  ) {
    var acts = context.acts
    context.acts = []
    for index in rules.indices {
      var passed: [AdversaryContext.Act] = []
      for earlier in acts {
        guard case .send(let message, let audience, let delay) = earlier else {
          passed.append(earlier)
          continue
        }
        rules[index].send(message, to: audience, &context)
        collect(from: &context, of: index, after: delay, into: &passed)
      }
      act(&rules[index], index, &context)
      collect(from: &context, of: index, after: 0, into: &passed)
      acts = passed
    }
    context.acts = acts
  }

  /// Moves a rule's actions from the context to `acts`, and records its timers. Adds `delay`, which
  /// earlier rules have imposed, to the delay of its messages.
  private mutating func collect(
    from context: inout AdversaryContext, of rule: Int, after delay: Micros,
    into acts: inout [AdversaryContext.Act]
  ) {
    for act in context.acts {
      switch act {
      case .send(_, .only([]), _): break
      case .send(let message, let audience, let own):
        acts.append(.send(message, to: audience, after: delay + own))
      case .wake(let span):
        timers.append((rule, context.now + span))
        acts.append(act)
      case .ask, .rush, .query, .crash: acts.append(act)
      }
    }
    context.acts.removeAll(keepingCapacity: true)
  }
}
