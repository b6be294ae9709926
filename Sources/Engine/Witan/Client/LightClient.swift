/// Verifies what a network has decided, starting from its genesis. It doesn't trust any replica,
/// and can ask any of them.
///
/// ```swift
/// var client = LightClient(genesis: genesis, timeOfDay: now)
/// try client.follow(manifest.lineage)              // the members of later epochs
/// try client.verify(certificate, of: header)       // a decided block
/// try client.verify(headers, endingIn: header)     // and the blocks before it
/// ```
///
/// This relies on each epoch having at most f faulty members, by voting power, until their stake is
/// returned. Later their keys may be lost or sold, and could certify a different history for a
/// client that doesn't know the following epochs. A state is therefore trusted only for the
/// ``trustingPeriod``: a client that was offline for longer starts from a recent
/// ``TrustedCheckpoint``. Only networks whose application chooses the members, as by stake, have a
/// trusting period: see ``Parameters/epochLength``.
public struct LightClient: Sendable {
  /// Checks signatures and certificates against the members of the epochs that this client has
  /// followed.
  public private(set) var verifier: Verifier
  /// The latest certified state that the client has seen, or nil for the genesis.
  public private(set) var latest: CheckpointCertificate?
  /// The changes of members that were followed.
  public private(set) var lineage: [EpochChange] = []

  /// The default trusting period: two weeks. It must be shorter than the time until a former
  /// member's stake is returned.
  public static let trustingPeriod: Duration = .seconds(14 * 86_400)

  /// The time of day, as in block timestamps. Update it in a client that runs for days.
  public var timeOfDay: Timestamp
  /// The last time at which the members of the latest known epoch were known to be in office.
  public private(set) var trustedAt: Timestamp
  private let period: Duration

  /// Creates a client that trusts the checkpoint if one is given, and otherwise the genesis. The
  /// trusting period begins at the timestamp of that checkpoint or genesis.
  public init(
    genesis: Genesis, from checkpoint: TrustedCheckpoint? = nil, timeOfDay: Timestamp,
    trustingPeriod: Duration = Self.trustingPeriod, scheme: SignatureScheme = .ed25519
  ) {
    let checkpoint = checkpoint ?? genesis.checkpoint
    verifier = Verifier(genesis: genesis, from: checkpoint, scheme: scheme)
    latest = checkpoint?.certificate
    trustedAt = checkpoint?.certificate.summary.timestamp ?? genesis.timestamp
    self.timeOfDay = timeOfDay
    period = trustingPeriod
  }

  /// Whether the latest trusted state is older than the trusting period.
  public var isExpired: Bool {
    verifier.parameters.epochLength > 0 && timeOfDay - trustedAt > period
  }

  /// Records that a quorum of the latest known epoch was in office at this time.
  mutating func confirm(at time: Timestamp) { trustedAt = max(trustedAt, time) }

  /// Adopts what another client has already verified, if that client knows the same epoch or a
  /// later one. Both must belong to the same network, and have the same settings.
  package mutating func catchUp(with other: LightClient) {
    if other.epoch > epoch { self = other }
    if other.epoch == epoch { confirm(at: other.trustedAt) }
  }

  /// The latest epoch whose members are known.
  public var epoch: Epoch { verifier.latestEpoch }

  /// Follows the changes of members. Known changes are skipped. If one isn't valid, none is
  /// applied.
  public mutating func follow(_ lineage: [EpochChange]) throws(VerificationError) {
    var updated = self
    for change in lineage where change.certificate.summary.epoch > updated.epoch {
      guard !isExpired else { throw .expired(since: trustedAt, period: period) }
      guard change.certificate.epoch == updated.epoch else {
        throw .gap(from: updated.epoch, to: change.certificate.epoch)
      }
      if let error = updated.verifier.validationError(of: change) { throw .certificate(error) }
      try updated.record(change.certificate)
      updated.verifier.addNextEpoch(from: change)
      updated.lineage.append(change)
    }
    self = updated
  }

  /// Checks that a quorum committed to the block with this header.
  public func verify(_ certificate: CommitCertificate, of header: BlockHeader)
    throws(VerificationError)
  {
    guard certificate.digest == header.digest, certificate.sequence == header.height else {
      throw .otherBlock(certified: certificate.sequence, shown: header.height)
    }
    try trustedTerm(of: certificate.epoch)
    if let error = verifier.validationError(of: certificate) { throw .certificate(error) }
  }

  /// Checks that a block with all its requests was decided.
  public func verify(_ decision: Decision) throws(VerificationError) {
    try verify(decision.certificate, of: decision.block.header)
  }

  /// Checks that blocks were decided because a later one was: `headers` must lead to the parent of
  /// `last`, in the order of their heights and without gaps.
  public func verify(_ headers: [BlockHeader], endingIn last: BlockHeader) throws(VerificationError)
  {
    var child = last
    for header in headers.reversed() {
      guard child.previous == header.digest, child.height == header.height.next else {
        throw .brokenChain(below: child.height)
      }
      child = header
    }
  }

  /// Checks a certified state, and remembers it if it is the latest.
  public mutating func verify(_ certificate: CheckpointCertificate) throws(VerificationError) {
    try checkEpoch(of: certificate)
    if let error = verifier.validationError(of: certificate) { throw .certificate(error) }
    try record(certificate)
  }

  /// Checks one replica's certified answer to a query, and returns the proven result.
  ///
  /// The state may be any certified one from the requested sequence on, not necessarily the latest,
  /// if the members of its epoch are still known. To prevent reads from going back in time, ask for
  /// a state since ``latest``.
  ///
  /// The epoch changes in the answer are applied even if the rest isn't valid, or belongs to a
  /// later epoch. In that case, ask again with the epoch that is now known.
  public mutating func verify(
    _ answer: Answer, to query: Query
  ) throws(VerificationError) -> [UInt8] {
    guard answer.body.query == query.digest else { throw .otherQuestion }
    try follow(answer.body.lineage)
    try trustedTerm(of: answer.statement.epoch)
    if let certification = answer.body.certification {
      try checkEpoch(of: certification.certificate)
    }
    do { _ = try verifier.verify(answer) } catch { throw .answer(error) }
    switch (answer.body.outcome, answer.body.certification) {
    case (.refused(let refusal), _): throw .refused(refusal)
    case (.result, nil): throw .unproved(.noProof)
    case (.result(let bytes), let certification?):
      let state = certification.certificate.summary
      if case .certified(let since) = query.mode, state.sequence < since {
        throw .tooOld(certified: state.sequence, asked: since)
      }
      guard !certification.proof.isEmpty else { throw .unproved(.noProof) }
      do {
        try Deployment.check(
          query: query.content, answer: bytes, proof: certification.proof, under: state)
      } catch {
        throw .unproved(error)
      }
      try record(certification.certificate)
      return bytes
    }
  }

  /// Throws unless the epoch of a certified state is known and still trusted. The last state of an
  /// epoch is signed by that epoch's members, but names the next epoch. It counts as a state of the
  /// next epoch once that is known, and until then as one of the signers' epoch.
  private func checkEpoch(of certificate: CheckpointCertificate) throws(VerificationError) {
    let next = certificate.summary.epoch
    try trustedTerm(of: next > epoch ? certificate.epoch : next)
  }

  @discardableResult
  func trustedTerm(of epoch: Epoch) throws(VerificationError) -> Verifier.Term {
    guard !isExpired else { throw .expired(since: trustedAt, period: period) }
    guard let term = verifier.terms.last(where: { $0.epoch == epoch }) else {
      throw epoch > self.epoch ? .ahead(of: self.epoch, epoch) : .forgotten(epoch)
    }
    // Don't trust an epoch that ended longer ago than the trusting period. Its members may have
    // their stakes back, and could certify a different past without risk.
    if let end = term.end, timeOfDay - end.timestamp > period { throw .forgotten(epoch) }
    return term
  }

  /// Remembers a verified certificate if it is the latest. Throws `split` if the latest known
  /// certificate has a different state at the same sequence, which proves that members with more
  /// than f voting power are faulty.
  private mutating func record(_ certificate: CheckpointCertificate) throws(VerificationError) {
    if let latest, latest.sequence == certificate.sequence,
      latest.summary.digest != certificate.summary.digest
    {
      throw .split(latest, certificate)
    }
    if certificate.sequence > latest?.sequence ?? 0 { latest = certificate }
    // Only a certificate of the latest known epoch renews the trusting period. Signatures of former
    // members don't show that the present members are still in office.
    if certificate.epoch == epoch { confirm(at: certificate.summary.timestamp) }
  }
}

extension LightClient {
  /// The reason why a light client rejects something.
  public enum VerificationError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The message or proof belongs to an epoch whose members aren't known yet.
    case ahead(of: Epoch, Epoch)
    /// The message or proof belongs to an old epoch whose members are no longer known or trusted.
    case forgotten(Epoch)
    /// The latest trusted state is older than the trusting period: its members may have their
    /// stakes back.
    case expired(since: Timestamp, period: Duration)
    /// The lineage lacks the changes between these epochs.
    case gap(from: Epoch, to: Epoch)
    /// A certificate isn't valid.
    case certificate(CertificateError)
    /// The certificate is for a different block than the one shown.
    case otherBlock(certified: SequenceNumber, shown: SequenceNumber)
    /// The header below this height isn't the parent of the block there.
    case brokenChain(below: SequenceNumber)
    /// The replies in a receipt don't prove that its request was executed.
    case receipt(String)
    /// The answer is for a different query.
    case otherQuestion
    /// The answer's signature isn't valid, or it contradicts itself.
    case answer(MessageError)
    /// The replica refused to answer.
    case refused(Refusal)
    /// The proof doesn't show that the certified state gives this result.
    case unproved(MerkleProofError)
    /// The certified state is older than requested.
    case tooOld(certified: SequenceNumber, asked: SequenceNumber)
    /// Two different states are certified at the same sequence: the network has forked. An `Audit`
    /// of these certificates convicts the faulty members.
    case split(CheckpointCertificate, CheckpointCertificate)

    public var description: String {
      switch self {
      case .ahead(let known, let epoch):
        "it belongs to epoch \(epoch), but members are known only up to epoch \(known); follow"
          + " the epoch changes from there first"
      case .forgotten(let epoch):
        "the members of epoch \(epoch) are no longer kept or trusted; only the latest"
          + " \(Verifier.termLimit) epochs are kept; use a client that knows fewer epochs"
      case .expired(let time, let period):
        "the latest trusted state, from \(Micros(time)), is older than the trusting period of \(Micros(period));"
          + " start again from a recent checkpoint of a trusted source"
      case .gap(let from, let to):
        "the lineage continues at epoch \(to), but epoch \(from) is the last known one; ask for"
          + " the changes in between"
      case .certificate(let error): "invalid certificate: \(error); ask another replica"
      case .otherBlock(let certified, let shown):
        "the certificate at \(certified) is for another block than the one shown at \(shown)"
      case .brokenChain(let height):
        "the header below \(height) isn't its parent; ask another replica"
      case .receipt(let reason): "invalid receipt: \(reason)"
      case .otherQuestion: "the answer is for another query"
      case .answer(let rejection): "\(rejection); ask another replica"
      case .refused(let refusal):
        "the replica refused: \(refusal); ask another one, or try again later"
      case .unproved(let reason):
        "it isn't proved that the certified state gives this result: \(reason); ask another replica"
      case .tooOld(let certified, let asked):
        "the replica's latest certified state is from \(certified), but \(asked) was requested;"
          + " ask another replica, or try again later"
      case .split(let first, _):
        "two different states are certified after \(first.sequence): too many members are faulty;"
          + " audit the two certificates"
      }
    }
  }
}
