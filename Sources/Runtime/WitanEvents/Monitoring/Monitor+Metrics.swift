import Witan

extension Monitor {
  /// All metrics in Prometheus' text format 0.0.4.
  package var metrics: String {
    var metrics = MetricsText()
    writeRounds(to: &metrics)
    metrics.gauge("witan_requests_per_second", "Requests that ran a second, over the last minute.")
    {
      $0.sample(requestsPerSecond)
    }
    metrics.gauge("witan_machine_up", "Whether a machine runs.") { family in
      for machine in machines.keys.sorted() {
        family.sample(
          UInt64(machines[machine] == true ? 1 : 0), [("machine", roster.label(of: machine))])
      }
    }
    metrics.gauge("witan_mempool_requests", "Requests that wait to be executed.") { family in
      for (label, mempool) in orderedMempools { family.sample(mempool.requests, label) }
    }
    metrics.gauge("witan_mempool_utilisation", "The share of a mempool's room that is used.") {
      for (label, mempool) in orderedMempools { $0.sample(Double(mempool.permille) / 1e3, label) }
    }
    writeLedger(to: &metrics)
    writeFaults(to: &metrics)
    return metrics.text
  }

  private typealias Labels = [(name: String, value: String)]

  private var orderedMempools: [(Labels, Mempool)] {
    mempools.sorted { $0.key < $1.key }.map { ([("machine", roster.label(of: $0.key))], $0.value) }
  }

  private func writeRounds(to metrics: inout MetricsText) {
    metrics.counter("witan_rounds_total", "Rounds that ended, by how.") {
      $0.sample(rounds.total, [("result", "success")])
      $0.sample(failures, [("result", "failure")])
    }
    metrics.summary(
      "witan_round_duration_seconds", "From the first proposal to the first decision.",
      of: rounds.compactMap(\.duration), sum: totals.duration, count: rounds.total)
    metrics.gauge("witan_round_participants", "Replicas that signed the last decision.") {
      $0.sample(UInt64(rounds.last?.participants ?? 0))
    }
    metrics.counter("witan_requests_total", "Requests that ran.") { $0.sample(totals.requests) }
    metrics.counter("witan_claims_total", "Claims that were proved.") { $0.sample(totals.claims) }
    metrics.counter("witan_difficulty_total", "What those are worth, by the solver's count.") {
      $0.sample(totals.difficulty)
    }
  }

  private func writeLedger(to metrics: inout MetricsText) {
    let known = Set(earnings.keys).union(accuracy.keys)
    let validators = known.sorted()
    guard !validators.isEmpty else { return }
    metrics.counter("witan_rewards_units_total", "What a validator was paid.") { family in
      for id in validators { family.sample(earnings[id]?.earned ?? 0, [("replica", "\(id)")]) }
    }
    metrics.counter("witan_slashed_units_total", "What was taken from a validator's stake.") {
      for id in validators { $0.sample(earnings[id]?.slashed ?? 0, [("replica", "\(id)")]) }
    }
    metrics.gauge("witan_accuracy", "The share of a validator's latest verdicts that was right.") {
      for id in validators where accuracy[id] != nil {
        $0.sample(Double(accuracy[id]?.permille ?? 0) / 1e3, [("replica", "\(id)")])
      }
    }
    metrics.counter("witan_accuracy_alerts_total", "How often an accuracy fell below the floor.") {
      $0.sample(alerts.total)
    }
  }

  private func writeFaults(to metrics: inout MetricsText) {
    metrics.counter("witan_incidents_total", "Faults for which there is evidence.") {
      $0.sample(incidents.total)
    }
    metrics.counter(
      "witan_refused_messages_total", "Messages refused because no correct replica sends such."
    ) { family in
      for id in refusals.keys.sorted() {
        family.sample(refusals[id] ?? 0, [("replica", "\(id)")])
      }
    }
  }
}
