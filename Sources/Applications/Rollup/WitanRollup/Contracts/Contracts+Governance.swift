import Witan

/// Governance: owners propose, approve and execute calls.
extension ContractDraft {
  mutating func propose(
    _ calls: [ContractCall], from sender: PublicKey
  ) throws(ContractRefusal) {
    guard rules.owners.contains(sender) else { throw .notOwner }
    guard !calls.isEmpty, !calls.contains(where: \.isProposal) else { throw .emptyProposal }
    var registry = try registry()
    let id = registry.proposals
    registry.proposals += 1
    tx[L1.registry] = registry
    tx[L1.proposals[id]] = Proposal(calls: calls)
    tx.emit(.proposed(id))
  }

  mutating func approve(_ id: UInt64, from sender: PublicKey) throws(ContractRefusal) {
    guard rules.owners.contains(sender) else { throw .notOwner }
    guard var proposal = tx[L1.proposals[id]] else { throw .noProposal }
    guard !proposal.isExecuted else { throw .executedAlready }
    guard !proposal.approvals.contains(sender) else { throw .approvedAlready }
    proposal.approvals.append(sender)
    tx[L1.proposals[id]] = proposal
    tx.emit(.approved(id, count: proposal.approvals.count))
  }

  mutating func execute(_ id: UInt64, from sender: PublicKey) throws(ContractRefusal) {
    guard rules.owners.contains(sender) else { throw .notOwner }
    guard var proposal = tx[L1.proposals[id]] else { throw .noProposal }
    guard !proposal.isExecuted else { throw .executedAlready }
    guard proposal.approvals.count >= rules.approvals else { throw .tooFewApprovals }
    proposal.isExecuted = true
    tx[L1.proposals[id]] = proposal
    for call in proposal.calls { try perform(call, from: RollupRules.governance) }
    tx.emit(.executed(id))
  }
}

extension ContractCall {
  /// Whether the call is itself a governance call.
  fileprivate var isProposal: Bool {
    switch self {
    case .propose, .approve, .execute: true
    default: false
    }
  }
}
