/// The certified state of a backup, from which the verification of a history begins.
///
/// A backup may be forged, so only its certificates count, and the pages that they name.
package struct HistoryStart {
  package let state: CheckpointSummary
  /// Whether the state is that of the trusted checkpoint, or was certified by its members or their
  /// successors. Otherwise it is older, and the history must still lead to that checkpoint.
  let followsTrustedCheckpoint: Bool
  let verifier: Verifier
  let pages: any PageSource

  /// Chooses the latest state that is certified in this network, and of which the backup has all pages.
  /// Nil if there is none.
  package init?(
    _ backup: Succession.Source, of genesis: Genesis, trusted: TrustedCheckpoint?,
    scheme: SignatureScheme
  ) {
    let block = trusted?.certificate.sequence ?? SequenceNumber(.max)
    // Retired keys can lead from the genesis to any state. So that way may only end before the trusted
    // checkpoint, where it can be found out.
    guard
      let start = trusted.flatMap({
        Self(backup, of: genesis, from: $0, scheme: scheme) { $0 > block }
      }) ?? Self(backup, of: genesis, from: nil, scheme: scheme, using: { $0 < block }),
      start.followsTrustedCheckpoint || start.state.sequence < block
    else { return nil }
    self = start
  }

  private init?(
    _ backup: Succession.Source, of genesis: Genesis, from trusted: TrustedCheckpoint?,
    scheme: SignatureScheme, using isInRange: (SequenceNumber) -> Bool
  ) {
    var changes: [EpochChange] = []
    var records: [Journal.Record] = []
    for record in backup.records {
      switch record {
      case .stable(let certificate) where isInRange(certificate.sequence): records.append(record)
      case .epoch(let change) where isInRange(change.certificate.sequence):
        records.append(record)
        changes.append(change)
      default: break
      }
    }
    let source = Succession.Source(records: records, pages: backup.pages)
    let first = Verifier(genesis: genesis, from: trusted, scheme: scheme)
    guard
      let state = try? Succession(of: genesis, from: trusted, sources: [source], scheme: scheme)
        .checkpoint,
      let verifier = try? first.following(
        changes.filter { $0.certificate.sequence <= state.sequence }
          .sorted { $0.certificate.epoch < $1.certificate.epoch })
    else { return nil }
    self.state = state
    self.verifier = verifier
    followsTrustedCheckpoint = trusted != nil
    pages = backup.pages
  }
}
