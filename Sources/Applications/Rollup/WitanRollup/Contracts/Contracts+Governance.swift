import Witan

/// Governance: owners propose, approve and execute calls.
extension ContractDraft {
  mutating func propose(
    _ calls: [ContractCall], from sender: PublicKey
  ) throws {
    guard rules.owners.contains(sender) else { throw ContractError.notOwner }
    guard !calls.isEmpty, !calls.contains(where: \.isProposal) else {
      throw ContractError.emptyProposal
    }
    var registry = try registry()
    let id = registry.proposals
    registry.proposals += 1
    try tx.set(L1.registry, to: registry)
    try tx.set(L1.proposals[id], to: Proposal(calls: calls))
    try tx.emit(.proposed(proposal: id))
  }

  mutating func approve(_ id: UInt64, from sender: PublicKey) throws {
    guard rules.owners.contains(sender) else { throw ContractError.notOwner }
    guard var proposal = try tx[L1.proposals[id]] else { throw ContractError.noProposal }
    guard !proposal.isExecuted else { throw ContractError.executedAlready }
    guard !proposal.approvals.contains(sender) else { throw ContractError.approvedAlready }
    proposal.approvals.append(sender)
    try tx.set(L1.proposals[id], to: proposal)
    try tx.emit(.approved(proposal: id, count: proposal.approvals.count))
  }

  mutating func execute(_ id: UInt64, from sender: PublicKey) throws {
    guard rules.owners.contains(sender) else { throw ContractError.notOwner }
    guard var proposal = try tx[L1.proposals[id]] else { throw ContractError.noProposal }
    guard !proposal.isExecuted else { throw ContractError.executedAlready }
    guard proposal.approvals.count >= rules.approvals else { throw ContractError.tooFewApprovals }
    proposal.isExecuted = true
    try tx.set(L1.proposals[id], to: proposal)
    for call in proposal.calls { try perform(call, from: RollupRules.governance) }
    try tx.emit(.executed(proposal: id))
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
