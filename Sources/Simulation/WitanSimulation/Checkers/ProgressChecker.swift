import Witan

/// Liveness under load: while a quorum of correct members is connected and no fault changes, every
/// ``Wait`` ends in time, every turn ends, and a member that lost its journal votes again.
///
/// It inspects the replicas at intervals. Bounds count in the longest turn and view time-out that a
/// correct member has meanwhile, since earlier faults may have raised them. See
/// `Documentation/Test/Simulator.md`.
struct ProgressChecker: Sendable {
  /// A step that the correct members must take in bounded time.
  enum Wait: Equatable, Sendable {
    /// The execution of a client's request that more than f voting power holds.
    case request(client: Int, digest: Digest)
    /// The end of a client's request or read.
    case answer(client: Int, call: UInt64)
    /// The execution of a block that another correct member has executed.
    case block(SequenceNumber, node: Int)
    /// The certificate for a checkpoint that a quorum has executed.
    case checkpoint(SequenceNumber)
    /// The same while a member waits for a view, and therefore asks in every round.
    case votes(SequenceNumber, node: Int)
  }

  private struct OpenWait: Sendable {
    let wait: Wait
    let since: Micros
    let epoch: Epoch
    var pace: Pace
  }

  /// The longest turn and view time-out during some time.
  private struct Pace: Sendable {
    var turn: Micros = 0
    var viewTimeout: Micros = 0

    mutating func include(_ other: Pace) {
      turn = max(turn, other.turn)
      viewTimeout = max(viewTimeout, other.viewTimeout)
    }
  }

  /// A machine's time in its present view.
  private struct Turn: Sendable {
    var accepted: SequenceNumber = 0
    var busySince: Micros?
    /// The time during which it had accepted a block and not seen it decided.
    var work: Micros = 0
    /// The bound from the longest turn that was seen in the view or just before, and from the
    /// latest.
    var allowed: Micros = 0
    var latest: Micros = 0
    /// Whether it was seen without a seat. Its reports arrive later than the seat.
    var isFollowing = false
  }

  /// A member without its journal, and the position by which it must vote again.
  private struct Rejoining: Sendable {
    let since: Micros
    var limit: (epoch: Epoch, view: View, stable: SequenceNumber)?
  }

  /// The time between two inspections: half of the shortest view time-out.
  private(set) var interval: Micros
  /// The time of the next inspection.
  private(set) var due: Micros
  private let calm: Micros
  private var waits: [OpenWait] = []
  private var turns: [Turn]
  /// The highest block that each machine has seen decided.
  private var decided: [SequenceNumber]
  private var rejoining: [Rejoining?]
  /// Each client's request that hasn't run yet, and the number of its finished calls.
  private var clients: [(request: Digest?, calls: UInt64)]

  /// Creates a checker that begins when the last fault has begun or ended.
  init(for cluster: Cluster, from calm: Micros) {
    self.calm = calm
    due = calm
    interval = Micros(cluster.parameters.minimumViewTimeout) / 2 + 1
    turns = Array(repeating: Turn(), count: cluster.machineCount)
    decided = Array(repeating: cluster.genesis.firstHeight, count: cluster.machineCount)
    rejoining = Array(repeating: nil, count: cluster.machineCount)
    clients = Array(repeating: (nil, 0), count: cluster.clients.count)
  }

  /// The waits that began at a time or before.
  func waits(since time: Micros) -> [Wait] { waits.filter { $0.since <= time }.map(\.wait) }

  /// Begins all waits anew, because the faults have changed.
  mutating func restart() {
    waits = []
    turns = turns.map { _ in Turn() }
    rejoining = rejoining.map { _ in nil }
  }

  // MARK: Observing

  mutating func observe(_ observation: Observation) {
    let node = observation.node
    let client = observation.node - turns.count
    switch observation.event {
    case .asked(let request) where clients.indices.contains(client):
      clients[client].request = request.number > 0 ? request.digest : nil
    case .finished: clients[client] = (nil, clients[client].calls + 1)
    case .report(.accepted(let sequence, _, _)):
      turns[node].accepted = max(turns[node].accepted, sequence)
      // A new view proposes decided blocks again.
      guard sequence == decided[node].next, turns[node].busySince == nil else { return }
      turns[node].busySince = max(calm, observation.time)
    case .report(.decided(_, let header)):
      decided[node] = max(decided[node], header.height)
      guard let since = turns[node].busySince, header.height >= turns[node].accepted else { return }
      turns[node].work = turns[node].work + (observation.time - since)
      turns[node].busySince = nil
    // A replica may have crashed between writing a decision and reporting it.
    case .executed(let execution): decided[node] = max(decided[node], execution.sequence)
    case .installed(let summary):
      decided[node] = max(decided[node], summary.sequence)
      turns[node] = Turn()
    case .report(.enteredView), .report(.enteredEpoch), .report(.suspected), .report(.turnEnded),
      .report(.votesAgain), .started, .resumed:
      turns[node] = Turn(allowed: turns[node].latest, latest: turns[node].latest)
    default: break
    }
  }

  // MARK: Inspecting

  /// Inspects the cluster; returns the description of a violation.
  mutating func inspect(_ cluster: Cluster, _ context: CheckerContext) -> String? {
    guard cluster.now >= calm else { return nil }
    due = cluster.now + interval
    guard let voters = Voters(in: cluster, context) else {
      restart()
      return nil
    }
    var pace = Pace()
    var shortest = Micros(cluster.parameters.viewTimeout)
    for node in voters.core {
      let clock = cluster.machines[node].clock
      let viewTimeout = cluster.replica(at: node).viewTimeout
      let turn = clock.span(cluster.replica(at: node).turn)
      pace.include(Pace(turn: turn, viewTimeout: clock.span(viewTimeout)))
      turns[node].latest = turn + turn / 2
      turns[node].allowed = max(turns[node].allowed, turns[node].latest)
      shortest = min(shortest, viewTimeout)
    }
    for node in turns.indices where !cluster.replica(at: node).hasSeat {
      turns[node].isFollowing = true
    }
    interval = shortest / 2 + 1
    update(in: cluster, voters, pace)
    return overdueWait(in: cluster, voters) ?? endlessTurn(in: cluster, voters)
      ?? endlessRejoining(in: cluster, voters, pace)
  }

  private mutating func update(in cluster: Cluster, _ voters: Voters, _ pace: Pace) {
    let executed = voters.core.map { cluster.replica(at: $0).executed }
    let stable = voters.core.map { cluster.replica(at: $0).stableSequence }.max() ?? 0
    let step = cluster.parameters.checkpointInterval
    let reached = voters.nodes.map { cluster.replica(at: $0).executed.rawValue }.min() ?? 0
    var present: [Wait] = []
    for (client, state) in clients.enumerated() where cluster.unfinished(of: client) > 0 {
      present.append(.answer(client: client, call: state.calls))
      guard let digest = state.request else { continue }
      let key = cluster.key(of: client)
      let holders = voters.nodes.filter { cluster.machines[$0].host.waitingRequests(of: key) > 0 }
      let power = voters.members.power(of: holders.map(cluster.name(of:)))
      if voters.members.quorum.includesCorrect(power) {
        present.append(.request(client: client, digest: digest))
      }
    }
    let checkpoint = SequenceNumber(reached / step * step)
    for node in voters.nodes where checkpoint > stable && cluster.replica(at: node).phase != .active
    {
      present.append(.votes(checkpoint, node: node))
    }
    waits.removeAll { open in
      switch open.wait {
      case .request, .answer, .votes: !present.contains(open.wait)
      case .block(let sequence, let node):
        !voters.core.contains(node) || cluster.replica(at: node).executed >= sequence
      case .checkpoint(let sequence): stable >= sequence
      }
    }
    // Only the oldest block of each member, and the oldest checkpoint, are awaited.
    var lagging: NodeSet = []
    var awaitsCheckpoint: Bool = false
    for open in waits {
      if case .block(_, let node) = open.wait { lagging.insert(node) }
      if case .checkpoint = open.wait { awaitsCheckpoint = true }
    }
    let furthest = executed.max() ?? 0
    for (node, own) in zip(voters.core, executed) where own < furthest && !lagging.contains(node) {
      present.append(.block(furthest, node: node))
    }
    if checkpoint > stable, !awaitsCheckpoint { present.append(.checkpoint(checkpoint)) }
    for wait in present where !waits.contains(where: { $0.wait == wait }) {
      waits.append(OpenWait(wait: wait, since: cluster.now, epoch: voters.epoch, pace: pace))
    }
    for index in waits.indices { waits[index].pace.include(pace) }
  }

  private func overdueWait(in cluster: Cluster, _ voters: Voters) -> String? {
    // No bound is shorter, and computing them is expensive.
    let old = waits.filter { open in
      if case .votes = open.wait { return true }
      return cluster.now - open.since > open.pace.turn * 2
    }
    guard !old.isEmpty else { return nil }
    let bound = ProgressBound(for: cluster)
    for open in old {
      // A member waits up to two turns for the proofs of others, and then declines the request.
      let proofs = cluster.configuration.undecided > 0 ? open.pace.turn * 2 + bound.exchange * 4 : 0
      let (what, allowed): (String, Micros) =
        switch open.wait {
        case .request(let client, _):
          ("the request of client \(client)", Self.service(of: open, voters, bound) + proofs)
        case .answer(let client, _): ("client \(client)", bound.total)
        case .block(let sequence, let node):
          (
            "block \(sequence) at \(cluster.name(of: node))",
            Self.repair(open.pace, voters, bound) + bound.catchingUp
          )
        case .checkpoint(let sequence):
          ("the checkpoint at \(sequence)", Self.repair(open.pace, voters, bound))
        case .votes(let sequence, let node):
          (
            "the checkpoint at \(sequence), which \(cluster.name(of: node)) asks for,",
            (open.pace.viewTimeout + bound.exchange) * (2 * bound.repetitions * voters.laps)
          )
        }
      guard cluster.now - open.since > allowed else { continue }
      return "\(what) has waited for \(cluster.now - open.since), allowed were \(allowed)"
    }
    return nil
  }

  /// The time until a correct leader has executed a request. Each new epoch begins with another
  /// first leader, and each lost message may cost a view.
  private static func service(
    of open: OpenWait, _ voters: Voters, _ bound: ProgressBound
  ) -> Micros {
    let epochs =
      1 + min(voters.epoch.rawValue - min(voters.epoch, open.epoch).rawValue, voters.others)
    let views = (voters.longestRun + 2) * epochs + bound.repetitions - 1
    return (open.pace.turn + open.pace.viewTimeout) * views + bound.workingOff
      * (voters.longestRun + 1)
  }

  /// The time until an idle replica has sent its status to a correct member, and has the answer.
  private static func repair(_ pace: Pace, _ voters: Voters, _ bound: ProgressBound) -> Micros {
    (pace.viewTimeout * 8 + bound.exchange) * (2 * bound.repetitions + voters.others)
  }

  private func endlessTurn(in cluster: Cluster, _ voters: Voters) -> String? {
    // A new member has no turns to end while it follows an earlier epoch.
    let overdue = voters.nodes.filter { turns[$0].work > turns[$0].allowed }
    guard let node = overdue.first(where: { !turns[$0].isFollowing })
    else { return nil }
    let turn = turns[node]
    let view = cluster.replica(at: node).view
    return
      "\(cluster.name(of: node)) has worked in view \(view) for \(turn.work), allowed were \(turn.allowed)"
  }

  /// The member needs the positions of a quorum, and a checkpoint at or above them. It votes again
  /// a window and a few views later, or in the next epoch.
  private mutating func endlessRejoining(
    in cluster: Cluster, _ voters: Voters, _ pace: Pace
  ) -> String? {
    let parameters = cluster.parameters
    for node in rejoining.indices {
      guard voters.core.contains(node), !voters.nodes.contains(node) else {
        rejoining[node] = nil
        continue
      }
      let replica = cluster.replica(at: node)
      let since = rejoining[node]?.since ?? cluster.now
      guard let limit = rejoining[node]?.limit else {
        rejoining[node] = Rejoining(since: since)
        // No bound is shorter, and computing it is expensive.
        let hasAnswers =
          cluster.now - since > pace.viewTimeout * 16
          && cluster.now - since > Self.repair(pace, voters, ProgressBound(for: cluster))
        guard hasAnswers else { continue }
        let stable = replica.executed.advanced(by: 3 * parameters.window)
        let view = replica.view.advanced(by: 2 * UInt64(voters.members.count))
        rejoining[node]?.limit = (replica.epoch, view, stable)
        continue
      }
      guard replica.stableSequence > limit.stable,
        replica.epoch > limit.epoch.next.next
          || replica.epoch == limit.epoch && replica.view > limit.view
      else { continue }
      return "\(replica.id) hasn't voted since it lost its journal, in view \(replica.view)"
    }
    return nil
  }
}

/// The connected correct members, if those that vote are a quorum.
private struct Voters {
  let members: Membership
  let epoch: Epoch
  let core: NodeSet
  /// The core, without the members that lost their journal.
  let nodes: [Int]
  private let names: [ReplicaID]

  /// Nil if no progress can be demanded. Members whose clocks differ refuse each other's blocks.
  init?(in cluster: Cluster, _ context: CheckerContext) {
    let connections = Connections(in: cluster)
    members = connections.members
    core = connections.core
    epoch = core.map { cluster.replica(at: $0).epoch }.max() ?? 0
    nodes = core.filter { !cluster.replica(at: $0).hasLostVotes }
    guard cluster.misled(among: core).isEmpty else { return nil }
    names = nodes.map(cluster.name(of:))
    let times = core.map { cluster.machines[$0].clock.timeOfDay(at: cluster.now) }
    guard members.quorum.isReached(by: members.power(of: names)),
      context.faultyPower(among: members) <= members.quorum.faultBound,
      (times.max() ?? Timestamp(0)) - (times.min() ?? Timestamp(0))
        <= cluster.machines[0].host.clockTolerance
    else { return nil }
  }

  /// The number of rounds in which a status reaches all members, sixteen at a time.
  var laps: UInt64 { UInt64((members.count + 15) / 16) }

  /// The number of the other members.
  var others: UInt64 { UInt64(members.count - nodes.count) }

  /// The largest number of successive views that other members lead.
  var longestRun: UInt64 {
    var run: UInt64 = 0
    var longest: UInt64 = 0
    // The order repeats after four views for each member.
    for view in 0..<UInt64(8 * members.count) {
      run = names.contains(members[members.leader(of: View(view))].id) ? 0 : run + 1
      longest = max(longest, run)
    }
    return longest
  }
}
