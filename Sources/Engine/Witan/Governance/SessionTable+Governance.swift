/// The execution of directives (requests that change the network, which the application never
/// sees), and the list of permitted clients.
extension SessionTable {
  func permits(_ client: PublicKey) -> Bool {
    !governance.isRestricted || governance.isInOffice(client)
      || isListed(client)
  }

  private func isListed(_ client: PublicKey) -> Bool {
    (try? state.value(of: SystemKey.client.bytes + client.bytes)) != nil
  }

  mutating func permit(_ clients: [PublicKey], _ isPermitted: Bool) {
    for client in clients {
      state.put(SystemKey.client.bytes + client.bytes, isPermitted ? [] : nil)
    }
  }

  /// Executes a directive, and returns its result.
  mutating func executeDirective(_ request: Request, in header: BlockHeader) -> [UInt8] {
    var approval = Approval.refused(reason: "the replicas can't decode it")
    switch request.directive {
    case .approve(.permit(let keys)) where keys.allSatisfy(isListed),
      .approve(.revoke(let keys)) where !keys.contains(where: isListed):
      approval = .refused(reason: "it changes nothing")
    case .approve(let change):
      approval = governance.approve(change, by: request.client, at: header.timestamp)
      if approval == .adopted, case .permit(let keys) = change { permit(keys, true) }
      if approval == .adopted, case .revoke(let keys) = change { permit(keys, false) }
    case .ready(let digest):
      governance.recordReady(request.client, for: digest)
      approval = .counted
    case nil: break
    }
    governance.planEndOfEpochIfReady(asOf: header.height)
    saveGovernance()
    return (try? CBOR.encode(approval)) ?? []
  }

  /// Called at each checkpoint. Ends the epoch if a change is due, and makes the members that the
  /// application has `named` the pending ones.
  mutating func updateMembersAtCheckpoint(
    after execution: Execution, named: [Member]?, skipsReadiness: Bool
  ) throws(MembershipError) {
    let mayEnd = execution.mayEndEpoch || execution.sequence == governance.plannedEnd
    guard mayEnd || named != nil else { return }
    let before = governance
    defer { if governance != before { saveGovernance() } }
    if mayEnd { governance.advancePendingChange(at: execution.sequence) }
    guard let named else { return }
    guard skipsReadiness else {
      return try governance.considerChosenMembers(named, at: execution.sequence)
    }
    if execution.mayEndEpoch { try governance.installMembersAtOnce(named) }
  }

  mutating func saveGovernance() {
    governance.version &+= 1
    state.put(SystemKey.governance.bytes, try? CBOR.encode(governance))
  }
}
