import Witan

/// Checks that a network at rest still serves its clients: one that refuses all requests has none
/// pending.
extension Run {
  /// Demands that all clients can write and read certified state. Faulty replicas are silent
  /// meanwhile, so that all necessary votes come from correct ones.
  mutating func expectService() {
    for machine in cluster.faulty {
      cluster.corrupt(
        machine, with: TacticalAdversary(.omit(.all)),
        coalition: cluster.machines[machine].coalition)
    }
    expectWrites()
    if oracle.violations.isEmpty { expectIdleWork() }
    if oracle.violations.isEmpty { expectReads() }
    if oracle.violations.isEmpty { expectRest() }
  }

  /// Demands that each queue, share and counter returns to zero, and that each time-out recovers.
  private mutating func expectRest() {
    var busy = Connections(in: cluster).core.flatMap { node in
      busyResources(at: node).map { (node: node, name: $0) }
    }
    guard !busy.isEmpty else { return }
    let limit = cluster.now + ProgressBound(for: cluster).total
    var pause = Micros.milliseconds(10)
    while let (node, name) = busy.first, noProgressReason == nil, !hasFound {
      guard cluster.now < limit else {
        return oracle.recordLeak(of: name, at: node, time: cluster.now)
      }
      pass(until: cluster.now + pause)
      pause = pause * 3 / 2
      let core = Connections(in: cluster).core
      busy.removeAll { !core.contains($0.node) || !busyResources(at: $0.node).contains($0.name) }
    }
  }

  private func busyResources(at node: Int) -> [String] {
    let machine = cluster.machines[node]
    let hasRecovered =
      !machine.host.engine.isTraced || machine.timeouts.hasRecovered(machine.host.replica)
    return machine.host.busyResources + (hasRecovered ? [] : ["the view time-out"])
  }

  /// Demands that all correct members get a certificate for the last write, and that a deadline
  /// which is near on all their clocks gets its block, without further requests.
  private mutating func expectIdleWork() {
    let delay = Micros(cluster.genesis.parameters.certificationDelay)
    guard delay > 0 else { return }
    let bound = ProgressBound(for: cluster)
    let written = oracle.state.frontier
    let limit = cluster.now + delay * 4 + .seconds(1) + bound.total * 2
    let clocks = cluster.machines.map { $0.clock.timeOfDay(at: cluster.now + .seconds(1)) }
    let deadline = oracle.state.reference.deadline.flatMap { $0 <= clocks.min() ?? 0 ? $0 : nil }
    var pause = delay
    while noProgressReason == nil, !hasFound {
      let late = Connections(in: cluster).core.first {
        cluster.replica(at: $0).stableSequence < written
      }
      guard late != nil || deadline != nil && deadline == oracle.state.reference.deadline else {
        return
      }
      guard cluster.now < limit else {
        let fault = late.map { "machine \($0) has no certificate for block \(written)" }
        return oracle.recordStall(
          "the network is idle, and \(fault ?? "a deadline has passed")", at: cluster.now)
      }
      pass(until: cluster.now + pause)
      pause = pause * 3 / 2
    }
  }

  private mutating func expectWrites() {
    var refused = Array(cluster.clients.indices)
    var outcomes: [Result<CallOutcome, ClientFailure>?] = []
    // The first request of a client that was cut off for long may have expired; its refusal
    // contains the current sequence number.
    for attempt in 0..<UInt8(3) where !refused.isEmpty {
      let writes = refused.map { ($0, workload.write(attempt, by: $0, in: self)) }
      outcomes = ask(writes.filter { !$1.isEmpty }.map { ($0, ClientCall(.commands($1))) })
      refused.removeAll { client in
        switch outcomes[client] {
        case .success?, .failure(.resultTooLong)?, nil: true
        default: false
        }
      }
    }
    if let client = refused.first { recordRefusal(outcomes[client], of: client, "write anything") }
  }

  /// Demands that each client can read a certified state.
  private mutating func expectReads() {
    let isCertified = Connections(in: cluster).core.contains {
      cluster.machines[$0].host.stableCheckpoint != nil
    }
    guard isCertified else { return }
    let reads = cluster.clients.indices.compactMap { client in
      workload.publicRows(of: client, in: self).map {
        (client, ClientCall.read($0, limit: 1, provedAfter: 1))
      }
    }
    for case (let client, .failure(let failure)?) in ask(reads).enumerated() {
      return recordRefusal(.failure(failure), of: client, "read what is certified")
    }
  }

  /// The results of inputs that some clients give at the same time, by client; nil if there is
  /// none.
  private mutating func ask(
    _ inputs: [(client: Int, input: ClientCall)]
  ) -> [Result<CallOutcome, ClientFailure>?] {
    var outcomes = [Result<CallOutcome, ClientFailure>?](
      repeating: nil, count: cluster.clients.count)
    asked += 1
    for (client, input) in inputs { cluster.ask(client, .call(input, tag: asked)) }
    _ = settle(
      .frozen,
      onObservations: { observations in
        for case .finished(let finished) in observations.map(\.event) {
          outcomes[finished.client] = finished.result
        }
      })
    return outcomes
  }

  private mutating func recordRefusal(
    _ refusal: Result<CallOutcome, ClientFailure>?, of client: Int, _ what: String
  ) {
    let reason = refusal.map { "\($0)" } ?? "missing"
    oracle.recordStall(
      "nothing waits, but client \(client) can't \(what): the outcome is \(reason)", at: cluster.now
    )
  }
}
