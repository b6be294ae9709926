import Witan
import WitanEvents

extension RollupMetrics {
  package func figures(of scenario: RollupScenario, _ result: RollupResult) -> [RunFigures.Value] {
    // Transactions of a slot are for the next one, so the first slot has none.
    let slots = scenario.slot * UInt64(scenario.tps > 0 ? max(1, self.slots - 1) : self.slots)
    func millis(_ key: String, _ title: String, _ spans: Spans) -> RunFigures.Value {
      .init(key, title, .millis, spans.mean.map { $0.inMillis })
    }
    func rate(
      _ key: String, _ title: String, _ count: UInt64, _ span: Micros
    ) -> RunFigures.Value {
      .init(key, title, .tps, span > 0 ? Double(count) * 1e6 / Double(span.rawValue) : nil)
    }
    return [
      millis("advanceMillis", "to advance the world state", advance),
      millis("prepareMillis", "to prepare a block", prepare),
      millis("collectMillis", "to collect signatures", collect),
      millis("verifyMillis", "to verify a block", verify),
      millis("submitMillis", "to submit a block to L1", submit),
      .init(
        "simultaneousProofs", "transactions proved at once", "transactions",
        Double(simultaneousProofs)),
      millis("proofWaitMillis", "in a prover's queue", proofWait),
      rate("pendingTPS", "pending chain", result.pendingTransactions, slots),
      rate("provenTPS", "proven chain", result.provenTransactions, max(slots, result.lastProven)),
      rate("syncTPS", "a new node syncing", result.pendingTransactions, result.syncTime),
      millis("catchUpMillis", "a node that was away catching up", catchUp),
      millis("updateMillis", "from one pending block to the next", updates),
      .init(
        "updateMaxMillis", "from one pending block to the next, at most", .millis,
        updates.count > 0 ? updates.longest.inMillis : nil),
      millis("transactionMillis", "from sending a transaction to its block", transactionLatency),
    ]
  }
}
