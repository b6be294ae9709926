import Witan

extension Run {
  /// The treatment of the faults when a run is brought to rest.
  package enum Rest: Sendable {
    /// They end: links are repaired, and machines resumed or restarted. Byzantine replicas stay.
    case healed
    /// They stay as they are.
    case frozen
  }

  /// The state of a run after all faults have ended.
  package struct Settlement: Sendable {
    /// Whether all connected correct members executed all pending requests.
    package let isSettled: Bool
    /// The time that was allowed.
    package let bound: ProgressBound
    /// The reason why no progress could be demanded.
    package let noProgressReason: NoProgressReason?
    /// An explanation of what the cluster waits for, if it didn't come to rest.
    package let diagnosis: Diagnosis?
  }

  /// Stops the clients, and waits until all pending requests are executed. Exceeding the bound is a
  /// violation, unless no progress can be demanded. `span` replaces the computed bound.
  package mutating func settle(
    _ rest: Rest, within span: Micros? = nil, onDecision: (DecidedBlock) -> Void = { _ in },
    onObservations: ([Observation]) -> Void = { _ in }
  ) -> Settlement {
    isAsking = false
    if rest == .healed { mend() }
    processObservations(onDecision: onDecision, onObservations: onObservations)
    var noProgressReason = NoProgressReason(for: cluster)
    let bound = ProgressBound(for: cluster)
    let began = cluster.now
    let allowed = span ?? bound.total
    let limit = began + allowed
    var isSettled = false
    let first = Connections(in: cluster)
    var goal = furthest(in: first)
    var pause = bound.exchange / 64
    while true {
      let connections = Connections(in: cluster)
      isSettled = isAtRest(connections, goal)
      // A change of the network may leave machines behind, the application may choose members that
      // have lost their journals, and a wrong vote may show only later.
      if cluster.administration.isActive || connections.members != first.members
        || cluster.machines.contains(where: { $0.lastWrongVote > 0 })
      {
        noProgressReason = noProgressReason ?? NoProgressReason(for: cluster)
      }
      goal = furthest(in: connections)
      guard !isSettled, cluster.now < limit, noProgressReason == nil, !oracle.hasStalled else {
        break
      }
      // Checks are expensive, so their interval grows; usually little is left to do.
      let next = min(limit, cluster.now + max(1, pause))
      pause = min(pause * 2, bound.exchange)
      while cluster.now < next, step(onDecision: onDecision, onObservations: onObservations) {}
    }
    processObservations(onDecision: onDecision, onObservations: onObservations)
    oracle.inspect(at: cluster)
    let diagnosis = isSettled ? nil : self.diagnosis
    if !isSettled, noProgressReason == nil, !oracle.hasStalled {
      oracle.recordStall(
        "\(rest == .healed ? "healed, " : "")after \(cluster.now - began), allowed were \(allowed): \(diagnosis?.description ?? "")",
        at: cluster.now)
    }
    return Settlement(
      isSettled: isSettled, bound: bound, noProgressReason: noProgressReason, diagnosis: diagnosis)
  }

  private mutating func mend() {
    oracle.progress?.restart()
    cluster.heal()
    cluster.conditions.quality = LinkQuality(latency: cluster.conditions.quality.latency)
    for machine in cluster.machines.indices {
      cluster.resume(machine)
      cluster.correctProgram(at: machine)
      _ = cluster.restart(machine)
      cluster.setDisk(machine, isFull: false)
    }
  }

  /// The highest sequence number executed by the connected correct members.
  private func furthest(in connections: Connections) -> SequenceNumber {
    connections.core.reduce(0) { max($0, oracle.agreement.executed(by: $1)) }
  }

  /// Whether all connected correct members have executed the goal of the last check, no connected
  /// client waits, and at most f of the members hold a correct client's request. So few members
  /// can't change the view; the client must send the request to the others as well.
  ///
  /// Requests of faulty replicas don't count, since they may never end. Neither do those that they
  /// forward, until they are admitted: a request that was declined can be forwarded again and
  /// again.
  private func isAtRest(_ connections: Connections, _ goal: SequenceNumber) -> Bool {
    let hostile = cluster.hostileKeys
    let faulty = cluster.corrupted.map(cluster.name(of:))
    var waiting: VotingPower = 0
    for node in connections.core {
      guard oracle.agreement.executed(by: node) >= goal else { return false }
      let host = cluster.machines[node].host
      let holdsRequest = host.oldestWaitingRequests(.max).contains { request in
        !hostile.contains(request.client)
          && host.forwarder(ofUnadmitted: request).map(faulty.contains) != true
      }
      if holdsRequest, let seat = connections.members.seat(of: cluster.machines[node].id) {
        waiting += connections.members[seat].power
      }
    }
    guard !connections.members.quorum.includesCorrect(waiting) else { return false }
    return cluster.clients.indices.allSatisfy { client in
      let node = cluster.machines.count + client
      let isHeard = connections.core.allSatisfy {
        Connections.areConnected($0, node, in: cluster)
      }
      return !isHeard || cluster.clients[client].engine.unfinished == 0
    }
  }
}
