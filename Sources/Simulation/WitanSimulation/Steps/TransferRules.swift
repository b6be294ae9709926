import Witan

/// The rules for a machine's state transfers, since it last started.
///
/// A replica must not fetch a state that it knows to be more than a window old. Only faulty members
/// may still have it. For the same reason, it must ask the latest members that it knows.
struct TransferRules: Sendable {
  /// The state that correct members have at least, by the offers that the machine got.
  private var oldestUsefulState: SequenceNumber = 0
  /// The receivers of its latest questions for a state, and the epoch that it knew of then.
  private var asked: [ReplicaID] = []
  private var knownEpoch: Epoch = 0

  /// The rule that a step breaks, or nil.
  mutating func fault(
    of step: Tracer.Output, at machine: inout Machine, among machineCount: Int, in genesis: Genesis
  ) -> String? {
    switch step {
    case .restart:
      oldestUsefulState = 0
      asked = []
    case .message(.fetchState(let query), let receiver?) where query.body.pages.isEmpty:
      if exchange(&knownEpoch, with: query.body.knownEpoch) != knownEpoch { asked = [] }
      asked.append(receiver)
      // Two laps, in which it asks three peers at a time with each of its keys.
      guard asked.count >= 6 * machineCount * machine.signers.count else { return nil }
      let all = exchange(&asked, with: []) + [machine.id]
      let latest = machine.host.verifier.members(of: knownEpoch)?.members ?? []
      return latest.first { !all.contains($0.id) }.map {
        "it keeps asking for a state, but not \($0.id), a member of epoch \(knownEpoch)"
      }
    case .offered(let sequence, let epoch):
      guard let signers = machine.host.verifier.members(of: epoch) else { return nil }
      let window = SequenceNumber((signers.parameters ?? genesis.parameters).window)
      oldestUsefulState = max(oldestUsefulState, SequenceNumber(sequence.distance(after: window)))
    case .fetches(let sequence) where sequence < oldestUsefulState:
      return
        "it fetches the state after block \(sequence), although correct members have a later one"
    default: break
    }
    return nil
  }
}
