import Witan
import WitanEvents
import WitanText

/// Checks latency: on good links, each kind of call must finish within the number of message delays
/// that the documentation promises.
extension FinalPhase {
  /// A latency test: calls that a client makes at once, and the message delays allowed for them
  /// all.
  private struct Sample {
    let name: String
    var delays: UInt64
    /// The number of consecutive requests that the client needs for these calls.
    var requests: UInt64 = 1
    var needsSolvers = false
    let calls: (inout Run) -> [ClientCall]
  }

  /// The time allowed for a number of message delays. It includes a margin of half a network
  /// latency, and twice the machines' processing time for each delay.
  func time(for delays: UInt64) -> Micros {
    let latency = run.cluster.fabric.typicalLatency
    return latency * delays + latency / 2 + (delay - latency) * (2 * delays)
  }

  /// Checks the latency of writes and, for a key-value store, of one other random kind of call.
  mutating func demandSpeed() throws {
    // Make queries take no processing time. A client gives up on a slow query and sends the read as
    // a request instead, which takes more message delays.
    run.cluster.configuration.queryTime = nil
    // Make execution independent of a command's cost, because only message delays are measured
    // here.
    run.cluster.configuration.unitTimes = []
    try demand(within: limit, plusPerRequest: longestClaim) { phase in
      let hasBacklog = phase.members.allSatisfy {
        phase.run.cluster.machines[$0].host.waitingRequests > 0
      }
      return hasBacklog ? "the waiting requests aren't executed" : nil
    }
    // Writes of applications other than the store may have claims, which the members must prove
    // before the proposal. That takes a sixth message delay.
    let isStore = run.cluster.configuration.application.isStore
    try demandSpeed(
      of: Sample(name: "a write", delays: isStore ? 5 : 6) {
        [$0.nextWrite(by: 0)].compactMap(\.self)
      })
    guard isStore, var other = run.draw.pick(storeSamples) else { return }
    if other.needsSolvers {
      // Even a light claim waits for the short attempts at those that adversaries have left behind.
      try demand(within: limit, plusPerRequest: longestClaim, or: .leak) { phase in
        phase.members.first {
          phase.run.cluster.machines[$0].host.busyResources.contains("the solver's places")
        }
        .map { "the solver of \(phase.run.cluster.name(of: $0)) doesn't finish" }
      }
    }
    // Sometimes slow down the client's links to some members, so that protocol messages about a
    // request reach them before the request does. The call may lose only that extra time: two
    // message delays for each request.
    if run.draw.chance(0.5) {
      let late = members.filter { _ in run.draw.chance(0.5) }
      run.cluster.fabric.network.slowLinks = (run.cluster.machineCount, NodeSet(late))
      other.delays += 2 * other.requests
    }
    defer { run.cluster.fabric.network.slowLinks = nil }
    try demandSpeed(of: other)
  }

  private var storeSamples: [Sample] {
    let row = KeyValueStore.values[[0]]
    func submit(_ commands: [KeyValueStore.Command]) -> [ClientCall] {
      commands.map { ClientCall(.commands([$0.bytes])) }
    }
    var samples = [
      Sample(name: "a read", delays: 2) { _ in [.read(row), .read(row.range)] }
    ]
    let configuration = run.cluster.configuration
    guard configuration.application != .deposits else { return samples }
    if run.cluster.parameters.requestBudget >= 16 {
      // A burst takes two requests: the client sends the first call at once, and batches the others
      // into the next request after a short pause.
      samples.append(
        Sample(name: "a burst of writes", delays: 12, requests: 2) { run in
          submit((0..<4).map { .put(key: [0xFE, $0], value: run.asked.encoded) })
        })
    }
    if configuration.solverKind == .simulated, configuration.undecided == 0 {
      samples.append(
        Sample(name: "a write with a claim", delays: 6, needsSolvers: true) { run in
          let all = ((run.asked << 12)...).lazy.map {
            KeyValueStore.Command.swap(key: [0xFE], value: $0.encoded)
          }
          return submit(Array(all.filter { !$0.claims.isEmpty }.prefix(1)))
        })
    }
    return samples
  }

  /// Repeats a sample's calls until two attempts in a row are fast enough, and fails after twelve
  /// slow ones. Single attempts may be slow because of a change of leader, an empty block or a full
  /// window. A slow attempt during which the view changed doesn't reset the count of fast ones,
  /// because a leader's turn may be too short for two attempts.
  ///
  /// An attempt doesn't count as slow while older requests are still being worked off. Those that
  /// only some members hold may run late, when one of these members leads.
  private mutating func demandSpeed(of sample: Sample) throws {
    var pause: Micros = 0
    var prompt = 0
    var slow: [Micros] = []
    var leastBacklog = backlog
    while prompt < 2 {
      // A client that has been idle first asks for the latest block, which takes a round trip.
      let wasIdle = exchange(&pause, with: 0) > Micros(ClientSettings().probeInterval)
      let allowed = self.time(for: sample.delays + (wasIdle ? 2 : 0))
      let views = run.viewChanges.count
      let time = try time(of: sample.calls(&run), within: limit, "\(sample.name) doesn't end")
      guard time > allowed else {
        prompt += 1
        continue
      }
      if run.viewChanges.count == views { prompt = 0 }
      guard backlog >= leastBacklog else {
        leastBacklog = backlog
        continue
      }
      slow.append(time)
      if slow.count == 12 {
        try fail(
          "\(sample.name) takes \(Human.time(slow.sorted()[6])) on good links, where \(Human.time(allowed)) is enough"
        )
      }
      pause = delay * (1 << min(slow.count, 6))
      try wait(for: pause)
    }
  }

  /// The requests that wait at the members, counted once for each member.
  private var backlog: Int {
    members.reduce(0) { $0 + run.cluster.machines[$1].host.waitingRequests }
  }

  /// Makes the calls at once as client 0, and returns the time until the last one ends. A call that
  /// ends without having run counts as `span`. If a call doesn't end within `span`, records a
  /// violation with the text `complaint`.
  mutating func time(of all: [ClientCall], within span: Micros, _ complaint: String) throws
    -> Micros
  {
    let began = run.cluster.now
    let tags = all.map { ask($0, by: 0) }
    try demand(within: span) { phase in tags.allSatisfy { phase.ended[$0] != nil } ? nil : complaint
    }
    return tags.compactMap { ended[$0] }.map { $0.hasRun ? $0.time - began : span }.max() ?? 0
  }
}

extension FinishedCall {
  var hasRun: Bool {
    if case .failure(let failure) = result { failure.effect == .ran } else { true }
  }
}

extension Run {
  /// The next write with which the final phase tests that a client is served. Nil if the workload
  /// has no commands.
  func nextWrite(by client: Int) -> ClientCall? {
    let commands = workload.write(UInt8(truncatingIfNeeded: asked), by: client, in: self)
    return commands.isEmpty ? nil : ClientCall(.commands(commands))
  }
}
