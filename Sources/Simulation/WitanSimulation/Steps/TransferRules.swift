import Witan

/// The rules for a machine's state transfers, since it last started.
///
/// A replica must not fetch a state that it knows to be more than a window old, because only faulty
/// members may still have that state. For the same reason, it must ask the members of the latest
/// epoch that it knows.
struct TransferRules: Sendable {
  /// The oldest state that is still worth fetching: one window before the latest certified state
  /// that a peer has offered to the machine.
  private var oldestUsefulState: SequenceNumber = 0
  /// The peers that the machine has recently asked which state they can offer. `knownEpoch` is the
  /// latest epoch that it knew when it asked them.
  private var asked: [ReplicaID] = []
  private var knownEpoch: Epoch = 0

  /// The rule that a step breaks, or nil.
  mutating func problem(
    of step: Tracer.Output, at machine: inout Machine, among machineCount: Int, in genesis: Genesis
  ) -> String? {
    switch step {
    case .restart:
      oldestUsefulState = 0
      asked = []
    case .message(.fetchState(let query), let receiver?) where query.body.pages.isEmpty:
      if exchange(&knownEpoch, with: query.body.knownEpoch) != knownEpoch { asked = [] }
      asked.append(receiver)
      // Wait until the replica has had time to go round all peers twice, asking three at a time
      // with each of its keys. By then it must have asked every member of the latest epoch that it
      // knows.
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
