extension Engine {
  /// Reports to the network that this replica is ready for the pending change, if that waits for
  /// it. Called in each round, and repeated in some, since the request may be lost.
  mutating func reportReadiness() {
    guard let pending = sessions.governance.pending else { return readiness = nil }
    let awaited = sessions.governance.awaited.first { $0.id == replica.id }
    guard let signer = replica.keyring.all.last(where: { $0.publicKey == awaited?.key }),
      sessions.governance.clashingLearners.isEmpty,
      !replica.hasLostVotes, !replica.lacksState, !replica.isBehind,
      pending.parameters.missingSupport(ofRevision: replica.revision) == nil,
      (revisions + [Int(replica.parameters.revision)]).contains(Int(pending.parameters.revision))
    else { return }
    let operations = [Directive.ready(pending.encodedDigest).operation]
    if let readiness, readiness.operations.elementsEqual(operations),
      sessions.judge(readiness, at: replica.executed.next) == .run
    {
      guard replica.rounds.number.isMultiple(of: 8) else { return }
    } else {
      readiness = Request(
        number: sessions.nextNumber(of: signer.publicKey),
        expiry: replica.executed.advanced(by: replica.parameters.requestLifetime),
        operations: operations, signer: signer, chain: replica.chain)
    }
    guard let readiness else { return }
    add(.act(.send(.request(readiness), to: nil)))
    receive(readiness, isForwarded: true)
  }
}
