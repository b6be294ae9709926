import Witan

/// On good links, each kind of call must take the message delays that the guides name.
extension FinalPhase {
  /// Calls that a client makes at once, and the message delays that they need together.
  private struct Sample {
    let name: String
    var delays: UInt64
    /// The number of requests that follow each other.
    var requests: UInt64 = 1
    let calls: (inout Run) -> [ClientCall]
  }

  /// The time for some message delays, with half a delay and the machines' work to spare.
  func time(for delays: UInt64) -> Micros {
    let latency = run.cluster.fabric.typicalLatency
    return latency * delays + latency / 2 + (delay - latency) * (2 * delays)
  }

  /// Times writes, and one other kind of call that the seed chooses.
  mutating func demandSpeed() throws {
    // A client gives up on a slow query, and reads through a block instead.
    run.cluster.configuration.queryTime = nil
    // The samples count message delays, whatever their commands cost.
    run.cluster.configuration.unitTimes = []
    try demand(within: limit) { phase in
      let hasBacklog = phase.members.allSatisfy {
        phase.run.cluster.machines[$0].host.waitingRequests > 0
      }
      return hasBacklog ? "the waiting requests aren't executed" : nil
    }
    // The claims of other applications need a further delay.
    let isStore = run.cluster.configuration.application.isStore
    try demandSpeed(
      of: Sample(name: "a write", delays: isStore ? 5 : 6) {
        [$0.nextWrite(by: 0)].compactMap(\.self)
      })
    guard isStore, var other = run.draw.pick(storeSamples) else { return }
    // Messages about a request may overtake it. That must cost no more than the request's delay.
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
      // The first call leaves at once, and the others share the next request after a short pause.
      samples.append(
        Sample(name: "a burst of writes", delays: 12, requests: 2) { run in
          submit((0..<4).map { .put(key: [0xFE, $0], value: run.asked.encoded) })
        })
    }
    if configuration.judging == .simulated, configuration.undecided == 0 {
      samples.append(
        Sample(name: "a write with a claim", delays: 6) { run in
          let all = ((run.asked << 12)...).lazy.map {
            KeyValueStore.Command.swap(key: [0xFE], value: $0.encoded)
          }
          return submit(Array(all.filter { !$0.claims.isEmpty }.prefix(1)))
        })
    }
    return samples
  }

  /// An attempt may meet a change of leader, an empty block or a full window. So two in a row must
  /// be prompt before twelve are slow. A turn may be too short for two, so a slow attempt that meets
  /// a change of view doesn't break the row.
  private mutating func demandSpeed(of sample: Sample) throws {
    let allowed = time(for: sample.delays)
    var prompt = 0
    var slow: [Micros] = []
    while prompt < 2 {
      let views = run.viewChanges.count
      let time = try time(of: sample.calls(&run), within: limit, "\(sample.name) doesn't end")
      guard time > allowed else {
        prompt += 1
        continue
      }
      if run.viewChanges.count == views { prompt = 0 }
      slow.append(time)
      if slow.count == 12 {
        try fail(
          "\(sample.name) takes \(slow.sorted()[6]) on good links, where \(allowed) is enough")
      }
      try wait(for: delay * (1 << min(slow.count, 6)))
    }
  }

  /// The time that calls of the first client take. It is `span` if one of them fails.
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
  /// Nil if the workload has no commands.
  func nextWrite(by client: Int) -> ClientCall? {
    let commands = workload.write(UInt8(truncatingIfNeeded: asked), by: client, in: self)
    return commands.isEmpty ? nil : ClientCall(.commands(commands))
  }
}
