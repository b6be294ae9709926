/// Creates the request by which a replica reports that it is ready for the pending change of the
/// network, if the change is waiting for this replica.
struct ReadinessReporter: Sendable {
  /// The revisions of the application that this program has.
  var revisions: [Int] = []
  private var report: Request?

  /// Returns the readiness report to send on this tick of the status timer, or nil. A report may be
  /// lost, so it is repeated on every eighth tick until it has been executed.
  mutating func nextReport(of replica: Replica, in sessions: SessionTable) -> Request? {
    guard let pending = sessions.governance.pending,
      let digest = sessions.governance.readinessDigest
    else {
      report = nil
      return nil
    }
    let awaited = sessions.governance.awaited.first { $0.id == replica.id }
    guard let signer = replica.keyring.all.last(where: { $0.publicKey == awaited?.key }),
      sessions.governance.clashingLearners.isEmpty,
      !replica.hasLostVotes, !replica.lacksState, !replica.isBehind,
      pending.parameters.missingSupport(ofRevision: replica.revision) == nil,
      (revisions + [Int(replica.parameters.revision)]).contains(Int(pending.parameters.revision))
    else { return nil }
    let operations = [Directive.ready(digest).operation]
    if let report, report.operations.elementsEqual(operations),
      sessions.treatment(of: report, at: replica.executed.next) == .run
    {
      return replica.rounds.number.isMultiple(of: 8) ? report : nil
    }
    report = Request(
      number: sessions.lastSerial(of: signer.publicKey) + 1,
      expiry: replica.executed.advanced(by: replica.parameters.requestLifetime),
      operations: operations, signer: signer, chain: replica.chain)
    return report
  }
}
