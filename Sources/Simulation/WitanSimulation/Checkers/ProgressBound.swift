import Witan
import WitanDraw

/// An upper bound for the time until all pending requests are executed by all connected replicas,
/// after the faults have ended or become permanent. It follows from the network's conditions, the
/// parameters and the faulty replicas.
///
/// The parts, each an upper bound:
///
/// * **Exchange**: the time until a message gets through. One attempt takes the longest latency, a
///   disk's sync, the longest validation, save, query and solver runs, and the work for a full
///   block and a view-change with a window of locks. A replica repeats a message after two round
///   trips, and backs off from there. The bound allows 16 attempts' time for each pause, but at most
///   half the maximum view time-out. With loss p, r attempts fail with probability p^r; r is chosen
///   so that this is below one in a million.
/// * **Coming together**: the measured delays may be anything up to the ceiling. Within two
///   ceilings replicas exchange their status and every fourth time their view-changes, and join the
///   highest view.
/// * **Failing views**: each view whose leader is faulty, down or cut off costs at most the
///   maximum view time-out and an exchange. A heavy member leads more often than others, so the
///   bound adds as many views as the fault bound has members. The view of a correct leader needs
///   three exchanges to open. Views that fail because the view time-out is shorter than an
///   agreement cost at most twice the last one, since it doubles.
/// * **Catching up**: a manifest, its chunks (eight at a time) and the following blocks, up to a
///   window, assuming four in each answer.
/// * **Working off**: the pending requests fill a number of blocks, each with four exchanges.
///   Faulty leaders may delay each of their turns by half, plus the block in progress.
/// * **Clients**: clients retransmit within 30 seconds, twice for a request that expired.
package struct ProgressBound: Sendable {
  /// A part of the bound.
  package struct Part: Sendable {
    package let name: String
    package let span: Micros
  }

  package let parts: [Part]
  /// The number of attempts until a message gets through.
  package let repetitions: UInt64
  /// The time until a message gets through.
  package let exchange: Micros

  /// The time to fetch a state and the blocks after it.
  let catchingUp: Micros
  /// The time that a correct leader needs for all pending requests.
  let workingOff: Micros

  /// The whole bound.
  package var total: Micros { parts.reduce(0) { $0 + $1.span } }

  /// Computes the bound for a cluster's present state.
  package init(for cluster: Cluster) {
    let parameters = cluster.parameters
    let connections = Connections(in: cluster)
    repetitions = cluster.fabric.network.qualities.map(Self.repetitions).max() ?? 1
    let delay = Self.delay(in: cluster)
    let ceiling = Self.slowed(Micros(parameters.maximumViewTimeout), in: cluster)
    let interval = min(ceiling / 2, delay * 16 + Micros(parameters.minimumViewTimeout))
    exchange = delay + interval * (repetitions - 1)
    // The leaders whose views may fail: those outside the core, and as many more as the fault bound
    // tolerates.
    let bound = connections.members.quorum.faultBound
    var missing: UInt64 = 0
    var tolerated: UInt64 = 0
    var power: VotingPower = 0
    let core = Set(connections.core.map { cluster.machines[$0].id })
    for member in connections.members.members.sorted(by: { $0.power < $1.power }) {
      if !core.contains(member.id) { missing += 1 }
      if power + member.power <= bound {
        power += member.power
        tolerated += 1
      }
    }
    let waiting = cluster.machines.reduce(0) { max($0, $1.host.waitingRequests) }
    let blocks =
      UInt64(waiting + cluster.clients.count) / UInt64(parameters.blockRequestLimit) + 2
    let turn = Self.slowed(Micros(parameters.turn), in: cluster)
    let slow = cluster.faulty.isEmpty ? 0 : (turn + turn / 2 + ceiling) * (missing + tolerated)
    // A small state has two levels of pages, and each takes an exchange and a write.
    let pages = cluster.machines.reduce(0) { max($0, $1.disk.worker.store.pages.count) }
    let catching = 6 + UInt64(pages) / 64 + parameters.window / 4
    catchingUp = exchange * catching + ceiling
    workingOff = exchange * 4 * blocks
    parts = [
      Part(name: "coming together", span: (ceiling + exchange) * 2),
      Part(name: "views that fail", span: (ceiling + exchange) * (missing + tolerated)),
      Part(name: "a view that opens", span: exchange * 3 + exchange * 16),
      Part(name: "catching up", span: catchingUp),
      Part(name: "working off", span: workingOff + slow),
      Part(name: "clients", span: (.seconds(30) + exchange) * (2 * repetitions)),
    ]
  }

  /// The number of attempts that fail with a probability below one in a million.
  static func repetitions(_ quality: LinkQuality) -> UInt64 {
    let lost = min(0.999, max(0, 1 - (1 - quality.loss) * (1 - quality.corrupt)))
    var count: UInt64 = 1
    var left: Double = lost
    while left > 1e-6, count < 4_096 {
      left *= lost
      count += 1
    }
    return count
  }

  /// The longest time that one attempt takes, except for one in a million.
  private static func delay(in cluster: Cluster) -> Micros {
    let conditions = cluster.conditions
    let latencies = cluster.fabric.network.qualities.map { $0.latency.sample(.max - .max >> 20) }
    var delay = Micros(latencies.max() ?? 0)
    if let stabilisation = conditions.stabilisation {
      delay = min(delay, conditions.bound)
      if cluster.now < stabilisation { delay = delay + (stabilisation - cluster.now) }
    }
    if conditions.quality.reorder > 0 { delay = delay + conditions.reorderSpan }
    let sync = cluster.machines.map(\.disk.syncTime).max() ?? 0
    func longest(_ time: Distribution?) -> Micros { Micros(time?.sample(.max - .max >> 20) ?? 0) }
    let times = cluster.configuration
    // A question with claims is asked before and after the solver's runs.
    let validationTime =
      longest(times.validationTime) * (times.judging == .none ? 1 : 2) + longest(times.solverTime)
      * 4
      + max(longest(times.saveTime), longest(times.queryTime)) + longest(times.executionTime)
    let parameters = cluster.parameters
    let signatures =
      parameters.window * UInt64(cluster.machines.count) + UInt64(parameters.blockRequestLimit)
    let costs = cluster.costs
    let work = (costs.verify + costs.sign + costs.execute) * signatures
    // A sync may have to wait for the previous one.
    return max(delay, 1) + sync * 2 + validationTime + work
  }

  /// The duration of a span on the slowest clock.
  private static func slowed(_ span: Micros, in cluster: Cluster) -> Micros {
    cluster.machines.map { $0.clock.span(span) }.max() ?? span
  }
}
