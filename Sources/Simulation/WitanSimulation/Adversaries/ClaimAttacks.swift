import Witan

/// Signs requests with claims, under changing client keys.
private struct ClaimRequests: Sendable {
  private var number: UInt64 = 0

  /// Nil unless the scenario runs a store with claims.
  mutating func next(_ commands: [KeyValueStore.Command], _ context: AdversaryContext) -> Request? {
    guard context.hasClaims, context.application.isStore else { return nil }
    number += 1
    return context.request(number, commands.map(\.bytes), asClient: UInt16(number % 1_024))
  }

  /// A request whose claim keeps a solver busy until the time limit for this budget.
  mutating func endless(budget: UInt32, _ context: AdversaryContext) -> Request? {
    next(
      [.solve(number << 16 | UInt64(context.machine), taking: .hours(1), budget: budget)], context)
  }
}

/// An adversary that tries to make the blocks of correct leaders wait for busy solvers.
///
/// It has true claims, the baits, proved by so few members that they need its own statement for a
/// quorum. It gives endless claims to the other members. Then it sends requests with the baits, and
/// its statement that it has proved them. It never votes, so each such block needs the vote of a
/// member that hasn't proved the claim.
///
/// The requests come in a steady trickle, or in bursts of hundreds that overflow small buffers.
struct ClaimAmbush: Adversary {
  private struct Bait {
    let command: KeyValueStore.Command
    /// The members that prove it. The others are its victims.
    let holders: Audience
    /// The time of its burst, or nil if it is sent once in each tick.
    let burstTime: Micros?
  }

  private static let ticksPerTurn: UInt64 = 16
  /// More than a node of a usual size has workers.
  private static let endlessClaims = 6
  /// Among n members, a request causes n² messages, and again in each round for as long as it lacks
  /// a quorum, which is likelier in a large cluster. So the bursts shrink with n³. This is the limit
  /// on their product for the whole coalition, which leaves hundreds of requests for seven members.
  private static let burstLimit = 300_000

  private var requests = ClaimRequests()
  private var baits: [Bait] = []
  private var burstSize = 0
  /// The time at which the endless claims have reached their limit, and new baits are due.
  private var roundEnd: Micros = 0

  /// Listens for a moment, to learn which members are up.
  mutating func begin(_ context: inout AdversaryContext) {
    context.wake(after: Micros(context.parameters.turn) / 4)
  }

  mutating func wake(_ context: inout AdversaryContext) {
    // A short attempt of a solver doesn't get shorter with the turn, so neither do the ticks below it.
    let tick = max(.milliseconds(100), Micros(context.parameters.turn) / Self.ticksPerTurn)
    // The trickle can last for minutes, so a whole coalition sends only as much as one member would.
    context.wake(after: tick * UInt64(max(1, context.coalition.signers.count)))
    guard context.now < roundEnd else { return beginRound(&context) }
    let now = context.now
    for bait in baits where bait.burstTime ?? now <= now {
      for _ in 0..<(bait.burstTime == nil ? 1 : burstSize) {
        guard let request = requests.next([bait.command], context) else { break }
        context.pass(.request(request), to: bait.holders)
        endorse(request, &context)
      }
    }
    baits.removeAll { $0.burstTime.map { $0 <= now } ?? false }
  }

  private mutating func beginRound(_ context: inout AdversaryContext) {
    let groups = (0..<context.draw.integer(in: 1...3)).map { _ in drawHolders(&context) }
    // Bursts need slow baits, which no member can prove once the endless claims have arrived.
    let hasBursts = roundEnd == 0 && context.draw.chance(0.5)
    let preparation =
      hasBursts ? prepareBursts(for: groups, &context) : prepareTrickle(for: groups, &context)

    let victims = Audience(context.others.filter { id in groups.contains { !$0.contains(id) } })
    let budget = context.parameters.claimBudget
    // A member and its address are two senders, each with a share of the solver.
    for index in 0..<Self.endlessClaims {
      guard let request = requests.endless(budget: budget, context) else { break }
      if index.isMultiple(of: 2) {
        context.pass(.request(request), to: victims, after: preparation)
      } else {
        context.ask(request, of: victims, after: preparation)
      }
    }
    let lastBurst = baits.compactMap(\.burstTime).max() ?? context.now
    roundEnd = lastBurst + ModelClaim(digest: .zero, isTrue: true, budget: budget).timeLimit
  }

  /// Has each group of holders prove one bait. Returns the time after which the victims' solvers
  /// may be kept busy.
  private mutating func prepareTrickle(for groups: [[ReplicaID]], _ context: inout AdversaryContext)
    -> Micros
  {
    let time = Micros.milliseconds(context.draw.pick([1, 1, 300]) ?? 1)
    baits = zip(UInt64(0)..., groups).map { index, holders in
      let number = context.now.rawValue << 2 | index
      return Bait(
        command: .solve(number, taking: time, budget: context.parameters.claimBudget),
        holders: Audience(holders), burstTime: nil)
    }
    for bait in baits {
      guard let request = requests.next([bait.command], context) else { break }
      context.pass(.request(request), to: bait.holders)
    }
    return .milliseconds(20)
  }

  /// Has each group of holders prove a bait for each burst, and returns the time that this takes.
  private mutating func prepareBursts(for groups: [[ReplicaID]], _ context: inout AdversaryContext)
    -> Micros
  {
    let time = Micros.milliseconds(150)
    // The bursts follow each other at intervals of a leader's turn. Each stays in the queues for as
    // long as it lacks a quorum, so a large cluster gets only one.
    let bursts: UInt64 = context.members.count <= 7 ? 4 : 1
    let preparation = time * 4 * bursts * UInt64(groups.count)
    let cube = context.members.count * context.members.count * context.members.count
    burstSize = min(
      context.draw.integer(in: 300...450), 2 * Int(context.parameters.blockRequestLimit),
      Self.burstLimit / (cube * groups.count * max(1, context.coalition.signers.count)))
    for holders in groups {
      for burst in 0..<bursts {
        let number = UInt64(context.machine) << 48 | UInt64(baits.count)
        let bait = Bait(
          command: .solve(number, taking: time, budget: context.parameters.claimBudget / 2),
          holders: Audience(holders),
          burstTime: context.now + preparation + .seconds(1)
            + Micros(context.parameters.turn) * burst)
        baits.append(bait)
        // The false claim keeps the holders from passing this request on to the victims. They still
        // remember their ruling on the bait.
        guard let request = requests.next([bait.command, .refutable], context) else { break }
        context.pass(.request(request), to: bait.holders)
      }
    }
    return preparation
  }

  /// Draws correct members until they form a quorum with the coalition. Prefers those that have
  /// been heard recently, because a member that is down proves nothing.
  private func drawHolders(_ context: inout AdversaryContext) -> [ReplicaID] {
    let faulty = context.members.members.map(\.id).filter { context.signer(of: $0) != nil }
    let heard = Set(context.coalition.heard.suffix(256).compactMap(\.signed?.signer))
    let others = context.draw.shuffled(context.others)
    var holders: [ReplicaID] = []
    for member in others.filter(heard.contains) + others.filter({ !heard.contains($0) })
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
