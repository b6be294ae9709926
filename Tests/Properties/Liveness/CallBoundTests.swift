import Testing
import Witan
import WitanDraw
import WitanSimulation
import WitanTestSupport
import WitanTesting

/// The bound of `Documentation/Operate/Threats.md`, "How long a call can take", taken literally.
extension LivenessTests {
  @Test(.cases(isSweeping ? 16 : 4))
  func `an honest call succeeds within the bound, while faulty members attack`() {
    property { draw in
      let attack = Attack(&draw)
      draw.record(attack.scenario.description)
      let calls = try attack.run()
      let patient = calls.filter { $0.timeout >= attack.bound }
      for call in patient where !call.hasSucceeded || call.time > attack.bound {
        Issue.record("the bound is \(attack.bound), but \(call)")
        break
      }
      let longest = patient.map(\.time).max() ?? 0
      draw.cover(atLeast: 0.5, "a timeout allowed for the bound", when: !patient.isEmpty)
      draw.cover(
        atLeast: 0.2, "a call took longer than a turn",
        when: longest > attack.scenario.viewTimeout * 4)
      draw.cover(atLeast: 0.05, "a queue outlasted a turn", when: attack.hasLongQueue(in: calls))
    }
  }
}

/// Faulty members that attack for some rounds of all leaders, and clients that call meanwhile.
private struct Attack {
  struct Call: CustomStringConvertible {
    let client: Int
    let began: Micros
    let timeout: Micros
    var time: Micros = 0
    var failure: ClientError?

    var hasSucceeded: Bool { failure == nil }
    var description: String {
      "the call of client \(client) at \(began) took \(time): \(failure.map { "\($0)" } ?? "it ran")"
    }
  }

  private static let defaultTimeout = Micros.seconds(120)
  /// What faulty members do besides sending expensive requests.
  private static let sideLines = ["withheld-votes", "slow-leader", "hoarder"]

  private(set) var scenario = Scenario()
  private let faulty: NodeSet
  /// The time that the slowest correct member needs for the slowest block.
  private var slowestBlock: Micros = 0
  /// If so, a client needs the reply of each correct member, also of the slowest.
  private let withholdsReplies: Bool
  /// The longest time that a message between correct machines takes.
  private let delay: Micros
  /// The most views in a row that the faulty members lead.
  private let longestRun: UInt64
  /// The time that a solver needs for a call's claim, if calls have one.
  private var claimTime: Micros?
  /// Whether up to 64 addresses always have an expensive call waiting.
  private let isCrowded: Bool

  init(_ draw: inout Draw) {
    scenario.seed = 1 + draw.choice(upTo: 999_999)
    isCrowded = draw.chance(0.2)
    scenario.replicas = isCrowded ? 4 : draw.pick([4, 4, 4, 4, 5, 7, 7, 10, 13]) ?? 4
    scenario.clients = isCrowded ? draw.pick([64, 64, 64, 32]) ?? 64 : draw.integer(in: 1...3)
    if !isCrowded, draw.chance(0.3) {
      scenario.gateways = (0..<draw.integer(in: 1...3)).map { _ in draw.integer(in: 2...4) }
      scenario.clients += scenario.gateways.reduce(0, +)
    }
    // A crowd's queue lasts for the most turns if the faulty member leads often, blocks are as slow
    // as the view timeout allows, and links are slow but don't prolong the turns.
    scenario.viewTimeout = .milliseconds(
      isCrowded ? 2_000 : draw.pick([2_000, 1_000, 500]) ?? 2_000)
    delay = .milliseconds(isCrowded ? 150 : draw.pick([10, 2, 50, 150, 150]) ?? 10)
    scenario.quality.latency = .uniform(
      low: delay.rawValue / (isCrowded ? 1 : 4), high: delay.rawValue)
    scenario.checkpoint = draw.pick([64, 64, 16]) ?? 64
    scenario.window = 2 * scenario.checkpoint
    scenario.delivery = draw.chance(0.2) ? .inbox : .direct
    if draw.chance(0.3) { scenario.certificationDelay = 0 }
    if !isCrowded, draw.chance(0.2) {
      scenario.solver = .simulated
      claimTime = .milliseconds(draw.integer(in: 1...100))
    }
    if draw.chance(0.3) {
      scenario.weights = (0..<scenario.replicas).map { _ in draw.integer(in: 5...10) }
    }

    let powers =
      scenario.weights.isEmpty ? [UInt64](repeating: 1, count: scenario.replicas) : scenario.weights
    var room = Quorum(total: VotingPower(powers.reduce(0, +))).faultBound.rawValue
    var chosen: [Int] = []
    let most = draw.integer(in: 1...(scenario.replicas - 1) / 3)
    for member in draw.shuffled(0..<scenario.replicas)
    where powers[member] <= room && chosen.count < most {
      room -= powers[member]
      chosen.append(member)
    }
    faulty = NodeSet(chosen)
    withholdsReplies = !isCrowded && draw.chance(0.4)
    let order = LeaderOrder(powers: powers.map { VotingPower($0) }, first: Seat(0))
    let leaders = (0..<UInt64(1_000)).map { order.leader(of: View($0)).index }
    longestRun = UInt64(leaders.split { !chosen.contains($0) }.map(\.count).max() ?? 0)

    // A block can cost its own budget, which is twice a request's, and one more request. It takes up
    // to half of the view timeout, but not so long that no call's timeout would allow for the
    // bound. A crowd has longer timeouts instead.
    let budget: UInt64 = isCrowded ? 2 * draw.integer(in: 3...6) : draw.integer(in: 5...13)
    scenario.budget = budget
    let share: UInt64 = isCrowded ? 2 : draw.pick([2, 3, 5, 10, 30, 500]) ?? 2
    var unit = scenario.viewTimeout / (3 * budget * share)
    slowestBlock = unit * (3 * budget)
    while !isCrowded, bound > Self.defaultTimeout {
      unit = unit * 3 / 4
      slowestBlock = unit * (3 * budget)
    }
    let areEquallyFast = isCrowded || draw.chance(0.5)
    scenario.unitTimes = (0..<scenario.replicas).map { _ in
      areEquallyFast ? unit : unit * (draw.pick([100, 90, 50, 20]) ?? 100) / 100
    }

    guard !isCrowded else {
      // The crowd has all the addresses that the bound allows, so the adversary sends no requests.
      var role = AdversaryRole("refused-proposer", machines: faulty)
      role.custom = Adversaries.Behaviour(role.adversary, RefusedProposer())
      scenario.adversaries = [role]
      return
    }
    var names =
      draw.pick([["slow-blocks"], ["request-copier"], ["request-copier", "slow-blocks"]]) ?? []
    if draw.chance(0.4), let name = draw.pick(Self.sideLines) { names.append(name) }
    scenario.adversaries = names.map { [faulty] in AdversaryRole($0, machines: faulty) }
    guard withholdsReplies else { return }
    scenario.adversaries.append(AdversaryRole(.omit([.reply]), machines: faulty))
    // They can also push a member behind by leaving it out of their turns.
    let correct = (0..<scenario.replicas).filter { [faulty] in !faulty.contains($0) }
    if draw.chance(0.5), let victim = draw.pick(correct) {
      let omission = Tactic.omit([.prePrepare, .commit, .decision])
      scenario.adversaries.append(AdversaryRole(omission, machines: faulty, victims: [victim]))
    }
  }

  /// The formula of the guide.
  var bound: Micros {
    let minimum = min(Micros(Parameters().minimumViewTimeout), scenario.viewTimeout)
    let timeout = max(scenario.viewTimeout, minimum + delay * 16)
    let turn = max(scenario.viewTimeout * 4, timeout * 2)
    // The faulty members use up to eight addresses. Each call of a gateway counts as a sender.
    let senders = UInt64((isCrowded ? 0 : 8) + faulty.count + scenario.clients)
    let lag = withholdsReplies ? 2 * scenario.window : 0
    return (turn + timeout + slowestBlock * 16) * longestRun
      + slowestBlock * (17 + 3 * senders + lag) + timeout
      + (claimTime.map { $0 * senders } ?? 0)
  }

  /// Whether most calls of a crowd have waited for longer than a leader's turn.
  func hasLongQueue(in calls: [Call]) -> Bool {
    isCrowded && 2 * calls.count { $0.time > scenario.viewTimeout * 4 } > calls.count
  }

  /// Each client has one call at a time, with a pause after it. Returns all calls, once they have
  /// ended. The attack never does.
  func run() throws -> [Call] {
    var cluster = try Cluster(scenario.configuration)
    // The faulty members are nearer to the clients than the correct ones, and hear each request first.
    let clients = NodeSet(scenario.replicas..<scenario.replicas + scenario.clients)
    let correct = NodeSet((0..<scenario.replicas).filter { !faulty.contains($0) })
    cluster.plan([
      Fault(
        .link(from: clients, to: correct, .init(latency: .fixed(max(12_000, delay.rawValue)))),
        from: 0)
    ]
    )

    var draw = Draw(seed: scenario.seed)
    var calls: [Call] = []
    var nextCalls = [Micros?](repeating: 0, count: scenario.clients)
    let end =
      isCrowded
      ? bound * 5 / 4
      : min(scenario.viewTimeout * UInt64(4 * scenario.replicas) + bound / 2, .seconds(60))
    while cluster.now < end || nextCalls.contains(nil) {
      for (client, due) in nextCalls.enumerated() where cluster.now < end {
        guard let due, due <= cluster.now else { continue }
        let (commands, timeout) = nextCall(numbered: UInt64(calls.count), &draw)
        cluster.ask(
          client, .call(try .submit(commands), tag: UInt64(calls.count), timeout: Duration(timeout))
        )
        calls.append(Call(client: client, began: cluster.now, timeout: timeout))
        nextCalls[client] = nil
      }
      cluster.run(for: .milliseconds(50))
      for observation in cluster.takeObservations() {
        guard case .finished(let finished) = observation.event else { continue }
        calls[Int(finished.tag)].time = finished.time - calls[Int(finished.tag)].began
        if case .failure(let failure) = finished.result {
          calls[Int(finished.tag)].failure = failure
        }
        // After a long pause, a client first probes the members.
        let pause =
          draw.chance(0.05)
          ? .seconds(61) : Micros(draw.choice(upTo: scenario.viewTimeout.rawValue))
        nextCalls[finished.client] = cluster.now + (isCrowded ? 0 : pause)
      }
    }
    return calls
  }

  private func nextCall(numbered number: UInt64, _ draw: inout Draw) -> (
    commands: [KeyValueStore.Command], timeout: Micros
  ) {
    guard !isCrowded else {
      // Each write costs two units: one for its row, and one for its event.
      let writes = Int(scenario.budget ?? 0) / 2
      return (Array(repeating: .put(key: [7], value: [1]), count: writes), bound * 2)
    }
    let timeout = draw.chance(0.5) ? Self.defaultTimeout : .seconds(draw.integer(in: 5...120))
    // A long key makes the request large. The store refuses it, which is a result like any other.
    let key = [UInt8](repeating: 7, count: draw.chance(0.1) ? 240_000 : 1)
    return ([claimTime.map { .solve(number, taking: $0) } ?? .put(key: key, value: [1])], timeout)
  }
}

/// As the leader, proposes only the request that has waited longest, in a block that all refuse. That
/// must not cost the request its place in the other members' queues.
private struct RefusedProposer: Adversary {
  private var waiting: [Request] = []
  private var attacked: View?

  mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  ) -> Response? {
    switch question {
    case .offer(let request) where !waiting.contains(request): waiting.append(request)
    case .execute(let execution):
      let served = Set(execution.requests.map(\.client))
      waiting.removeAll { served.contains($0.client) }
    default: break
    }
    return response
  }

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    switch message {
    case .prePrepare(let proposal): spoil(proposal, of: proposal.body.header, &context)
    case .compactPrePrepare(let proposal): spoil(proposal, of: proposal.body.header, &context)
    default: context.pass(message, to: audience)
    }
  }

  private mutating func spoil(
    _ proposal: Sealed<some StatementBody>, of header: BlockHeader,
    _ context: inout AdversaryContext
  ) {
    guard attacked != context.view, let oldest = waiting.first else { return }
    attacked = context.view
    let block = Block(
      height: header.height, previous: header.previous, proposer: header.proposer,
      timestamp: header.timestamp + .hours(1), epoch: header.epoch, requests: [oldest])
    if let sealed = context.reseal(proposal, block) { context.pass(.prePrepare(sealed)) }
  }
}
