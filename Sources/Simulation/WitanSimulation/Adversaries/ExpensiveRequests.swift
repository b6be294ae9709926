import Witan

/// Generates valid requests that use nearly all of a request's cost budget. It also chooses how
/// many client keys and addresses the adversary sends them from.
private struct ExpensiveRequests: Sendable {
  /// The most writes in one request. Longer requests would be slow to simulate, so the requests
  /// come close to the budget only in scenarios where it is small.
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

  /// Signs the next request with one of the keys of `address`. With `isCheap`, the request has only
  /// one write, which makes a leader underestimate the cost of the requests that follow.
  mutating func next(at address: UInt32, isCheap: Bool = false, _ context: AdversaryContext)
    -> Request?
  {
    number += 1
    // Fit the writes into the budget. Each costs two units: one for its row, and one for its event.
    let writes = isCheap ? 1 : min(Self.mostWrites, Int(context.parameters.requestBudget - 1) / 2)
    return context.request(
      number, Array(repeating: Self.write, count: writes),
      asClient: UInt16(truncatingIfNeeded: UInt64(address) * keys + number % keys))
  }
}

/// An adversary that delays clients with expensive requests. As the leader, it fills each block
/// with them. Byzantine machines execute them in no time, so only the correct replicas are slowed
/// down. As a backup, it sends such requests to the other replicas, including the leader.
///
/// It proposes the real clients' requests only at the end of its turn (the time for which it may
/// lead), in a block that has no budget left for them. After that block it proposes nothing more.
struct SlowBlocks: Adversary {
  /// Two expensive requests leave a little of a block's cost budget, so a third one still runs.
  private static let requestsPerBlock = 3
  /// How often the adversary wakes during one turn as leader, each time with requests for one
  /// block. This many blocks fill a window of the default size.
  private static let ticksPerTurn: UInt64 = 128

  private var requests = ExpensiveRequests()
  private var ticks: UInt64 = 0
  private var sendsCheapRequests = false
  /// The view that the replica leads, and the time at which it began to lead. Nil while it doesn't
  /// lead an open view.
  private var turn: (view: ViewID, began: Micros)?
  /// `ofClients` has the real clients' requests that wait at the replica. `heldBack` has those of
  /// them that the replica wanted to propose, but that the adversary left out of the block.
  private var ofClients: Set<Digest> = []
  private var heldBack: [Digest] = []
  /// `isEnding` is set once the last block of this leader's turn is assembled, and `isSilent` once
  /// that block has been sent. Later proposals are dropped.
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

/// An adversary that tries to starve clients by delivering their requests first. It sends a copy of
/// each request to the other members, behind a backlog of its own expensive requests from the same
/// address. It repeats this periodically, so that its copy also comes first after the members have
/// refused the request as busy. It neither proposes nor forwards the copied requests.
struct RequestCopier: Adversary {
  private static let backlog = 16
  /// The interval between repeated deliveries. It is shorter than a client's back-off after a
  /// refusal, so the copy arrives before the client tries again.
  private static let period = Micros.milliseconds(250)
  /// How long it repeats a request that its replica hasn't admitted at once. A claim that no quorum
  /// proves is declined only after minutes, and a flood for all that time is slow to simulate.
  private static let patienceWithClaims = Micros.seconds(10)

  private var requests = ExpensiveRequests()
  /// The latest request of each recent client, kept until that request has been executed, and the
  /// time until which it is repeated.
  private var copied: [(request: Request, until: Micros)] = []
  /// The requests that were already copied, so that each triggers only one immediate delivery. A
  /// refused request is offered to the application again with each copy that arrives, so several
  /// copiers would otherwise respond to each other's copies for ever.
  private var seen: Set<Digest> = []

  mutating func begin(_ context: inout AdversaryContext) {
    requests.begin(&context)
    context.wake(after: 0)
  }

  mutating func wake(_ context: inout AdversaryContext) {
    context.wake(after: Self.period)
    let due = copied.filter { context.now < $0.until }.map(\.request)
    if !due.isEmpty { deliver(due, &context) }
  }

  mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  ) -> Response? {
    switch (question, response) {
    case (.offer(let request), _) where !ExpensiveRequests.includes(request):
      guard seen.insert(request.digest).inserted else { break }
      let until =
        if case .admitted? = response { Micros(.max) } else {
          context.now + Self.patienceWithClaims
        }
      copied = copied.filter { $0.request.client != request.client }.suffix(7) + [(request, until)]
      deliver([request], &context)
    case (.execute(let execution), _):
      copied.removeAll { copy in execution.requests.contains { $0.digest == copy.request.digest } }
    case (_, .assembled(let digests)?):
      return .assembled(
        digests.filter { digest in !copied.contains { $0.request.digest == digest } })
    default: break
    }
    return response
  }

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    if case .request = message { return }
    context.pass(message, to: audience)
  }

  private mutating func deliver(_ copies: [Request], _ context: inout AdversaryContext) {
    // Members refuse requests that have waited for long behind others of their address. Change the
    // address often enough to stay ahead of those refusals.
    let step = context.now.rawValue / (AdmissionLimits.longestRequestWait / 2).rawValue
    let address = UInt32(step % UInt64(requests.addresses))
    for _ in 0..<Self.backlog {
      if let request = requests.next(at: address, context) { context.rush(request, from: address) }
    }
    for request in copies { context.rush(request, from: address) }
  }
}
