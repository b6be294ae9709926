import Witan

/// Collects the statements with one replica's own signature from everything that leaves its
/// machine, including its votes within certificates. The conformance check then verifies that the
/// replica was allowed to send each of them.
struct OwnStatements {
  private let id: ReplicaID
  private var signed: [Statement] = []
  /// The statements of the certificates that were found, with their signers. The replica may or may
  /// not be among those signers.
  private var certified: [(statement: Statement, votes: SignatureSet)] = []

  init(id: ReplicaID) { self.id = id }

  /// All collected statements that the replica has signed, directly or as a vote in a certificate.
  func all(among members: (Epoch) -> Membership?) -> [Statement] {
    signed
      + certified.compactMap { statement, votes in
        guard let seat = members(statement.epoch)?.seat(of: id) else { return nil }
        return votes.seats.contains(seat) ? statement : nil
      }
  }

  private mutating func add(_ statement: Statement, signedBy votes: SignatureSet) {
    certified.append((statement, votes))
  }

  private mutating func add(_ statement: SignedStatement) {
    if statement.signer == id { signed.append(statement.statement) }
  }

  private mutating func add(_ certificate: CommitCertificate?) {
    if let certificate { add(certificate.statement, signedBy: certificate.commits) }
  }

  private mutating func add(
    _ certificate: CheckpointCertificate?, after lineage: [EpochChange] = []
  ) {
    for case let certificate? in lineage.map(\.certificate) + [certificate] {
      add(certificate.statement, signedBy: certificate.signatures)
    }
  }

  mutating func add(_ action: borrowing HostAction, of host: inout Host) {
    switch copy action {
    case .send(let message, _): add(message)
    case .answer(let answer, _):
      add(answer.body.certification?.certificate, after: answer.body.lineage)
    case .report(.decided(let certificate, _)): add(certificate)
    case .report(.stable(let certificate)): add(certificate)
    // An audit may read the archive at any time, so archiving a certificate counts as sending it.
    case .archive(let records, _):
      for case .decided(let certificate) in records { add(certificate) }
    // A node may ask its host for certificates while these records are still being written. So
    // whatever the host returns at this point counts as sent.
    case .write(let records), .rewrite(let records):
      for record in records {
        switch record {
        case .decided(let certificate): add(host.durableCertificate(at: certificate.sequence))
        case .stable(let certificate):
          add(host.stableCheckpoint)
          add(host.change(to: certificate.summary.epoch)?.certificate)
        default: break
        }
      }
    default: break
    }
  }

  private mutating func add(_ message: Message) {
    if let signed = message.signed { add(signed) }
    switch message {
    case .decision(let decision): add(decision.body.certificate)
    case .manifest(let manifest): add(manifest.body.certificate, after: manifest.body.lineage)
    case .feed(let feed):
      if case .decision(let decision) = feed.body.content { add(decision.certificate) }
      if let manifest = feed.body.manifest { add(manifest.certificate, after: manifest.lineage) }
    case .newView(let newView): for signed in newView.body.viewChanges { add(signed) }
    case .viewChange(let viewChange):
      // Skip the checkpoint certificate of another member's view-change if it begins an epoch.
      // Replicas recognise that checkpoint by its digest, without verifying its signatures, so a
      // relayed view-change may name signers that never signed it.
      if viewChange.signer == id || viewChange.body.stable?.endsEpoch != true {
        add(viewChange.body.stable)
      }
      for lock in viewChange.body.locks {
        switch lock {
        case .prepared(let certificate):
          add(certificate.statement(.prepare), signedBy: certificate.prepares)
        case .committed(let certificate, _): add(certificate)
        }
      }
    default: break
    }
  }
}
