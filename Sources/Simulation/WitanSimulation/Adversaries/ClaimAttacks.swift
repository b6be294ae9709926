import Witan

/// Signs requests with claims, under changing client keys.
private struct ClaimRequests: Sendable {
  private var number: UInt64 = 0

  /// Nil unless the scenario runs a store with claims.
  mutating func next(_ command: KeyValueStore.Command, _ context: AdversaryContext) -> Request? {
    guard context.hasClaims, context.application.isStore else { return nil }
    number += 1
    return context.request(number, [command.bytes], asClient: UInt16(number % 64))
  }

  /// A request whose claim keeps a solver busy until the time limit for this budget.
  mutating func endless(budget: UInt32, _ context: AdversaryContext) -> Request? {
    next(.solve(number << 16 | UInt64(context.machine), taking: .hours(1), budget: budget), context)
  }
}

/// An adversary that tries to make the blocks of correct leaders wait for busy solvers.
///
/// It has true claims, the baits, proved by so few members that they need its own statement for a
/// quorum. It gives endless claims to the other members. Then it sends requests with the baits, and
/// its statement that it has proved them. It never votes, so each such block needs the vote of a
/// member that hasn't proved the claim.
struct ClaimAmbush: Adversary {
  private static let ticksPerTurn: UInt64 = 16
  /// More than a node of a usual size has workers.
  private static let endlessClaims = 6

  private var requests = ClaimRequests()
  private var baits: [(command: KeyValueStore.Command, holders: Audience)] = []
  /// The time at which the endless claims have reached their limit, and new baits are due.
  private var roundEnd: Micros = 0

  mutating func begin(_ context: inout AdversaryContext) { context.wake(after: 0) }

  mutating func wake(_ context: inout AdversaryContext) {
    context.wake(after: max(.milliseconds(1), Micros(context.parameters.turn) / Self.ticksPerTurn))
    guard context.now < roundEnd else { return beginRound(&context) }
    for bait in baits {
      guard let request = requests.next(bait.command, context) else { continue }
      context.pass(.request(request), to: bait.holders)
      endorse(request, &context)
    }
  }

  private mutating func beginRound(_ context: inout AdversaryContext) {
    let budget = context.parameters.claimBudget
    let time = Micros.milliseconds(context.draw.pick([1, 1, 300]) ?? 1)
    var victims: Set<ReplicaID> = []
    baits = (0..<context.draw.integer(in: 1...3)).map { index in
      let holders = drawHolders(&context)
      victims.formUnion(context.others.filter { !holders.contains($0) })
      let number = context.now.rawValue << 2 | UInt64(index)
      return (.solve(number, taking: time, budget: budget), Audience(holders))
    }
    for bait in baits {
      if let request = requests.next(bait.command, context) {
        context.pass(.request(request), to: bait.holders)
      }
    }
    // A member and its address are two senders, each with a share of the solver.
    for index in 0..<Self.endlessClaims {
      guard let request = requests.endless(budget: budget, context) else { break }
      let audience = Audience(victims.sorted())
      if index.isMultiple(of: 2) {
        context.pass(.request(request), to: audience, after: .milliseconds(20))
      } else {
        context.ask(request, of: audience, after: .milliseconds(20))
      }
    }
    roundEnd = context.now + ModelClaim(digest: .zero, isTrue: true, budget: budget).timeLimit
  }

  /// Draws correct members until they form a quorum with the coalition.
  private func drawHolders(_ context: inout AdversaryContext) -> [ReplicaID] {
    let faulty = context.members.members.map(\.id).filter { context.signer(of: $0) != nil }
    var holders: [ReplicaID] = []
    for member in context.draw.shuffled(context.others)
    where !faulty.contains(member) && !context.members.hasQuorum(faulty + holders) {
      holders.append(member)
    }
    return holders
  }

  /// Sends the coalition's statements for a request, to drawn receivers and after a drawn delay. Some
  /// are dated back so far that they count on arrival, but not a moment later.
  private func endorse(_ request: Request, _ context: inout AdversaryContext) {
    let nextLeader = context.members[context.members.leader(of: context.view.next)].id
    let some = context.others.filter { _ in context.draw.chance(0.5) }
    let audience =
      context.draw.pick([.all, .one(context.leader), .one(nextLeader), Audience(some)]) ?? .all
    let delay = Micros(context.draw.choice(upTo: context.viewTimeout.rawValue / 4))
    let limit = Micros(Statement.endorsementTolerance)
    let margin = delay + Micros(context.draw.choice(upTo: context.viewTimeout.rawValue / 4))
    let age = context.draw.pick([0, 0, limit - margin, limit / 2 - margin]) ?? 0
    let statement = Statement.endorsement(
      of: request.digest, in: context.epoch, at: Timestamp(Micros(context.timeOfDay) - age))
    for member in context.members.members {
      guard let signed = context.sign(statement, as: member.id) else { continue }
      context.pass(.endorsement(signed), to: audience, after: delay)
    }
  }

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    switch message {
    case .prepare, .commit, .endorsement, .request: break
    default: context.pass(message, to: audience)
    }
  }
}

/// An adversary that, as the leader, replaces the first block of each of its views by one with
/// endless claims, and proposes nothing after it. No client has paid for these claims.
struct EndlessClaims: Adversary {
  private var requests = ClaimRequests()
  private var attacked: ViewID?

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    let view = ViewID(context.view, in: context.epoch)
    if message.kind == .prePrepare, attacked == view { return }
    guard case .prePrepare(let proposal) = message else {
      return context.pass(message, to: audience)
    }
    let count = min(context.draw.integer(in: 1...8), Int(context.parameters.blockRequestLimit))
    let budget = context.parameters.claimBudget / (context.draw.pick([1, 1, 2, 3]) ?? 1)
    let endless = (0..<count).compactMap { _ in requests.endless(budget: budget, context) }
    guard !endless.isEmpty,
      let other = context.reseal(proposal, proposal.body.with(requests: endless))
    else { return context.pass(message, to: audience) }
    attacked = view
    context.pass(.prePrepare(other), to: audience)
  }
}

/// Says that it has proved the claims of each request, whatever its solver finds.
struct AlwaysEndorses: Adversary {
  mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  ) -> Response? {
    // A refusal without a reason is the application's, and not about claims.
    guard case .declined(let digest, let reason, _, _)? = response, !reason.isEmpty else {
      return response
    }
    return .proved(digest)
  }
}
