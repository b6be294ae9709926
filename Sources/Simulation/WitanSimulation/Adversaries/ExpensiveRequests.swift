import Witan

/// Valid requests that use nearly all of their budget, and the keys and addresses that an adversary
/// sends them from.
private struct ExpensiveRequests: Sendable {
  /// Longer requests would be slow to simulate, so they fill only small budgets.
  private static let mostWrites = 16
  private static let write = KeyValueStore.Command.put(key: Array("Z".utf8), value: [1]).bytes

  private(set) var addresses: UInt32 = 1
  /// The number of keys at each address.
  private var keys: UInt64 = 1
  private var number: UInt64 = 0

  static func includes(_ request: Request) -> Bool { request.operations.first == write }

  mutating func begin(_ context: inout AdversaryContext) {
    addresses = min(context.draw.integer(in: 1...8), AdversaryContext.addresses)
    keys = context.draw.pick([1, 4, 4_096]) ?? 1
  }

  /// A cheap request makes a leader underestimate the ones that follow.
  mutating func next(at address: UInt32, isCheap: Bool = false, _ context: AdversaryContext)
    -> Request?
  {
    number += 1
    // A write costs two units: one for its row, and one for its event.
    let writes = isCheap ? 1 : min(Self.mostWrites, Int(context.parameters.requestBudget - 1) / 2)
    return context.request(
      number, Array(repeating: Self.write, count: writes),
      asClient: UInt16(truncatingIfNeeded: UInt64(address) * keys + number % keys))
  }
}

/// As the leader, fills each slot with expensive requests. Byzantine machines execute them in no
/// time, so its own replica never holds it back. As a backup, it sends such requests to the leader.
///
/// It proposes the clients' requests only at the end of its turn, in a block that has no budget left
/// for them, and then falls silent.
struct SlowBlocks: Adversary {
  /// Two requests leave a little of a block's budget, so that a third one still runs.
  private static let requestsPerBlock = 3
  /// The number of blocks in a turn: a window of the default size.
  private static let ticksPerTurn: UInt64 = 128

  private var requests = ExpensiveRequests()
  private var ticks: UInt64 = 0
  private var sendsCheapRequests = false
  /// The view that it leads, and the time at which it began to.
  private var turn: (view: ViewID, began: Micros)?
  /// The clients' requests that its replica holds, and those that its queue has already offered for
  /// a block of this turn.
  private var ofClients: Set<Digest> = []
  private var heldBack: [Digest] = []
  /// Whether the last block of the turn is assembled, and whether it has been sent.
  private var isEnding = false
  private var isSilent = false

  mutating func begin(_ context: inout AdversaryContext) {
    requests.begin(&context)
    context.wake(after: 0)
  }

  mutating func wake(_ context: inout AdversaryContext) {
    context.wake(after: max(.milliseconds(1), Micros(context.parameters.turn) / Self.ticksPerTurn))
    ticks += 1
    followTurn(context)
    if turn == nil { return floodLeader(&context) }
    for _ in 0..<Self.requestsPerBlock where !isEnding {
      if let request = requests.next(at: 0, context) { context.ask(request, of: .one(context.id)) }
    }
  }

  private mutating func followTurn(_ context: AdversaryContext) {
    let view = ViewID(context.view, in: context.epoch)
    let leads = context.isLeader && !context.isChangingView
    guard turn?.view != (leads ? view : nil) else { return }
    turn = leads ? (view, context.now) : nil
    isEnding = false
    isSilent = false
  }

  private mutating func floodLeader(_ context: inout AdversaryContext) {
    if ticks.isMultiple(of: Self.ticksPerTurn / 8) { sendsCheapRequests = context.draw.chance(0.3) }
    let address = UInt32(ticks % UInt64(requests.addresses))
    guard let request = requests.next(at: address, isCheap: sendsCheapRequests, context) else {
      return
    }
    context.rush(request, from: address)
  }

  mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  ) -> Response? {
    switch (question, response) {
    case (.offer(let request), _) where !ExpensiveRequests.includes(request):
      ofClients.insert(request.digest)
    case (.withdraw(let digests), _): ofClients.subtract(digests)
    case (.execute(let execution), _): ofClients.subtract(execution.requests.map(\.digest))
    case (_, .assembled(let digests)?): return .assembled(block(from: digests, context))
    default: break
    }
    return response
  }

  private mutating func block(from digests: [Digest], _ context: AdversaryContext) -> [Digest] {
    followTurn(context)
    let own = digests.filter { !ofClients.contains($0) }
    heldBack = (heldBack + digests.filter { !heldBack.contains($0) }).filter(ofClients.contains)
    guard let turn, context.now - turn.began >= Micros(context.parameters.turn) * 15 / 16,
      own.count >= Self.requestsPerBlock, !heldBack.isEmpty, !isEnding
    else { return own }
    isEnding = true
    return own + exchange(&heldBack, with: [])
  }

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    guard message.kind == .prePrepare else { return context.pass(message, to: audience) }
    followTurn(context)
    if !isSilent { context.pass(message, to: audience) }
    isSilent = isEnding
  }
}

/// Delivers each client's request to the other members before the client does, behind a backlog of
/// expensive requests. It keeps repeating that, so that it is also the first after a refusal. It
/// neither proposes nor forwards those requests.
struct RequestCopier: Adversary {
  private static let backlog = 16
  /// Shorter than a client's pause after a refusal.
  private static let period = Micros.milliseconds(250)

  private var requests = ExpensiveRequests()
  /// The latest request of each client, until it has run.
  private var copied: [Request] = []
  /// A refused request is offered again with each copy, so that several copiers would answer each
  /// other's copies without end.
  private var seen: Set<Digest> = []

  mutating func begin(_ context: inout AdversaryContext) {
    requests.begin(&context)
    context.wake(after: 0)
  }

  mutating func wake(_ context: inout AdversaryContext) {
    context.wake(after: Self.period)
    if !copied.isEmpty { deliver(copied, &context) }
  }

  mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  ) -> Response? {
    switch (question, response) {
    case (.offer(let request), _) where !ExpensiveRequests.includes(request):
      guard seen.insert(request.digest).inserted else { break }
      copied = copied.filter { $0.client != request.client }.suffix(7) + [request]
      deliver([request], &context)
    case (.execute(let execution), _):
      copied.removeAll { copy in execution.requests.contains { $0.digest == copy.digest } }
    case (_, .assembled(let digests)?):
      return .assembled(digests.filter { digest in !copied.contains { $0.digest == digest } })
    default: break
    }
    return response
  }

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    if case .request = message { return }
    context.pass(message, to: audience)
  }

  private mutating func deliver(_ copies: [Request], _ context: inout AdversaryContext) {
    // It moves to its next address before the members refuse the present one as busy.
    let step = context.now.rawValue / AdmissionLimits.longWait.rawValue
    let address = UInt32(step % UInt64(requests.addresses))
    for _ in 0..<Self.backlog {
      if let request = requests.next(at: address, context) { context.rush(request, from: address) }
    }
    for request in copies { context.rush(request, from: address) }
  }
}
