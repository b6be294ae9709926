/// Chooses the steps of one list: first a known way to some situation, and then new ones.
struct StepPlan<App: ReplicatedApplication> {
  typealias Chooser = @Sendable (inout Draw, Sandbox<App>) throws -> Step<App>?

  private var beginning: ArraySlice<Step<App>>
  /// The test's own closure.
  private let choose: Chooser?
  /// Each list has its own mixture. With all kinds in all lists, the destructive ones would end each long workflow.
  private let mixture: [(kind: String, weight: Int)]
  private let odds: CommandOdds
  private let length: Int
  private var count = 0
  /// The kind of the last step, and how often it is tried again with other fields if it is refused.
  private var retry: (kind: String?, left: Int) = (nil, 0)
  /// The kinds whose retries have all failed since the last success.
  private var refused: [String?] = []
  /// The senders and commands since then.
  private var tried: Set<Pair<PublicKey, [UInt8]>> = []
  /// Whether the last step was part of the known way.
  private(set) var isRepeating = false

  init(in exploration: Exploration<App>, choose: Chooser?, _ draw: inout Draw) {
    beginning = exploration.beginning(&draw)
    odds = exploration.odds
    self.choose = choose
    let weights = beginning.isEmpty ? [1, 1, 2, 4] : [0, 0, 1, 1, 2, 4]
    mixture = Kinds<App.Command>().names.map {
      ($0, min(16, exploration.odds.rarity(of: $0)) * (draw.pick(weights) ?? 1))
    }
    length = draw.integer(in: beginning.isEmpty ? 8...64 : 4...16)
  }

  /// Nil at the end of the list. A refused step has changed nothing, so its retry begins in the same state.
  mutating func next(in state: Sandbox<App>, afterRefusal: Bool, _ draw: inout Draw) throws -> Step<
    App
  >? {
    isRepeating = !beginning.isEmpty
    if let step = beginning.popFirst() { return step }
    var step: Step<App>
    if afterRefusal, retry.left > 0 {
      retry.left -= 1
      step = try state.randomStep(ofKind: retry.kind, &draw)
      // Often only one client may send a command, and the same step would only be refused again.
      let operation = step.operation
      let untried = state.clients.map(\.key).filter { !tried.contains(Pair($0, operation)) }
      if !untried.contains(step.sender) { step.sender = draw.pick(untried) ?? step.sender }
    } else {
      count += 1
      refused = afterRefusal ? refused + [retry.kind] : []
      guard count <= length else { return nil }
      if let chosen = try choose?(&draw, state) {
        retry = (nil, 0)
        step = chosen
      } else {
        retry = (pickKind(in: state, &draw), 5)
        step = try state.randomStep(ofKind: retry.kind, &draw)
        step.delay = state.randomDelay(&draw)
      }
    }
    tried = (afterRefusal ? tried : []).union([Pair(step.sender, step.operation)])
    return state.isEarly && count <= length / 2 ? earlyStep(like: step, in: state, &draw) : step
  }

  /// Avoids the kinds that can't succeed yet, or that were just refused. They are still tried now and then, since a
  /// command that succeeds too early is a bug, too.
  private func pickKind(in state: Sandbox<App>, _ draw: inout Draw) -> String? {
    let likely = mixture.filter {
      odds.isPrepared($0.kind, by: state.known.kinds) && !refused.contains($0.kind)
    }
    let weighted = likely.flatMap { repeatElement($0.kind, count: $0.weight) }
    return (draw.chance(0.9) ? draw.pick(weighted) : nil) ?? draw.pick(mixture)?.kind
  }

  /// The chosen command if the former revision has it too, and otherwise a random one of that revision.
  private func earlyStep(like step: Step<App>, in state: Sandbox<App>, _ draw: inout Draw) -> Step<
    App
  > {
    let same = try? CBOR.decodeStrictly(App.Former.Command.self, from: step.operation)
    let random =
      same == nil || draw.chance(0.25) ? try? state.random(App.Former.Command.self, &draw) : nil
    return (random ?? same).map { Step(by: step.sender, former: $0, after: step.delay) } ?? step
  }
}
