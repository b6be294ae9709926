import Witan

/// The statements that one replica has signed among everything that leaves its machine.
struct OwnStatements {
  private let id: ReplicaID
  private var signed: [Statement] = []
  /// The statements of certificates, which it may have signed.
  private var certified: [(statement: Statement, votes: SignatureSet)] = []

  init(id: ReplicaID) { self.id = id }

  /// All statements, including its votes in certificates.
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
    // An audit may read the archive at any time, so that is as good as sending.
    case .archive(let records, _):
      for case .decided(let certificate) in records { add(certificate) }
    // A node may read certificates from its host while the write is in progress.
    case .write(let records), .rewrite(let records):
      for record in records {
        switch record {
        case .decided(let proof): add(host.durableCertificate(at: proof.sequence))
        case .stable(let proof):
          add(host.stableCheckpoint)
          add(host.change(to: proof.summary.epoch)?.certificate)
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
      // The beginning of an epoch is known by its digest, so a relayed view-change may have any
      // signatures there.
      if viewChange.signer == id || viewChange.body.stable?.endsEpoch != true {
        add(viewChange.body.stable)
      }
      for lock in viewChange.body.locks {
        switch lock {
        case .prepared(let proof): add(proof.statement(.prepare), signedBy: proof.prepares)
        case .committed(let proof, _): add(proof)
        }
      }
    default: break
    }
  }
}
