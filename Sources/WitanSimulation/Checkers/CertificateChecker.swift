import Witan

/// Certificates: each decision and each stable checkpoint that a correct replica reports is signed
/// by a quorum of its epoch's members. A light client verifies them from the genesis on; the quorum
/// is counted independently.
///
/// A light client of the latest epoch also receives each state sent by faulty replicas, and must
/// reject those that no correct member can have certified.
public struct CertificateChecker: Checker {
  /// Verified commits for one block in one view.
  private struct Checked {
    let certificate: CommitCertificate
    var signatures: [Seat: Signature] = [:]
  }

  public var context: CheckerContext
  public private(set) var findings = Findings()
  /// A light client for each epoch, since each forgets old epochs.
  private var lights: [LightClient]
  /// Certificates of epochs that aren't verified yet.
  private var ahead: [(certificate: CommitCertificate, header: BlockHeader, by: Observation)] = []
  private var endings: [Epoch: CheckpointCertificate] = [:]
  private var announced: [Epoch: Membership] = [:]
  private var checked: [SequenceNumber: Checked] = [:]
  private var latest: SequenceNumber = 0
  /// The highest decided sequence number.
  private var decided: SequenceNumber = 0

  /// The maximum of `ahead`.
  static let aheadLimit = 4_096

  public init(_ context: CheckerContext) {
    self.context = context
    lights = [LightClient(genesis: context.genesis, timeOfDay: 0, scheme: context.scheme)]
  }

  /// The latest verified epoch.
  public var epoch: Epoch { Epoch(UInt64(lights.count - 1)) }

  /// The verifier of an epoch, if it is known.
  public func verifier(for epoch: Epoch) -> Verifier? {
    lights.indices.contains(Int(clamping: epoch.rawValue))
      ? lights[Int(epoch.rawValue)].verifier : nil
  }

  public mutating func observe(_ observation: Observation) {
    guard context.isCorrect(observation.node) else { return show(observation) }
    guard case .report(let report) = observation.event else { return }
    switch report {
    case .decided(let certificate, let header):
      decided = max(decided, certificate.sequence)
      check(certificate, header, observation)
    case .stable(let certificate): check(certificate, observation)
    case .enteredEpoch(let epoch, let members):
      if let before = verifier(for: epoch.previous)?.members(of: epoch.previous),
        (try? before.successor(members.members, parameters: members.parameters)) != members
      {
        findings.add(
          .state, at: observation,
          detail: "the leaders of epoch \(epoch) depend on more than the members and their credits")
      }
      announced[epoch] = members
      follow()
    default: break
    }
  }

  private mutating func check(
    _ certificate: CommitCertificate, _ header: BlockHeader, _ observation: Observation
  ) {
    guard certificate.epoch <= epoch else {
      if ahead.count < Self.aheadLimit { ahead.append((certificate, header, observation)) }
      return
    }
    let sequence = certificate.sequence
    if let known = checked[sequence], isCovered(certificate, header, by: known) { return }
    do throws(LightClient.Fault) {
      try lights[Int(certificate.epoch.rawValue)].verify(certificate, of: header)
      checkQuorum(certificate.commits, in: certificate.epoch, at: sequence, observation)
      record(certificate)
    } catch {
      findings.add(
        .certificate, at: observation, sequence,
        detail: "its decision has no valid certificate: \(error)")
    }
  }

  /// Checks that a light client rejects a faulty replica's state. Correct members certify a state
  /// only after its last block was decided.
  private mutating func show(_ observation: Observation) {
    guard case .sent(.manifest(let manifest), _) = observation.event,
      let certificate = manifest.body.certificate, certificate.sequence > decided,
      var light = lights.last, (try? light.verify(certificate)) != nil
    else { return }
    // Former members may misuse their keys before any correct replica knows that their term is over.
    if certificate.epoch == epoch, let members = light.verifier.members(of: epoch),
      context.faultyPower(among: members) > members.quorum.faultBound
    {
      return
    }
    findings.add(
      .certificate, at: observation, certificate.sequence,
      detail: "light clients accept its state, though nothing is decided after \(decided)")
  }

  private mutating func checkQuorum(
    _ signatures: SignatureSet, in epoch: Epoch, at sequence: SequenceNumber,
    _ observation: Observation
  ) {
    guard !isQuorum(signatures, in: epoch) else { return }
    findings.add(
      .certificate, at: observation, sequence,
      detail: "the signers of its certificate aren't a quorum")
  }

  private func isQuorum(_ signatures: SignatureSet, in epoch: Epoch) -> Bool {
    guard let members = verifier(for: epoch)?.members(of: epoch) else { return false }
    let power = signatures.seats.reduce(VotingPower(0)) { $0 + members[$1].power }
    return ReferenceVerifier.isQuorum(power.rawValue, of: members.quorum.total.rawValue)
  }

  /// Whether all signatures were verified before, and are a quorum's.
  private func isCovered(
    _ certificate: CommitCertificate, _ header: BlockHeader, by known: Checked
  ) -> Bool {
    let other = known.certificate
    guard certificate.digest == other.digest, certificate.view == other.view,
      certificate.epoch == other.epoch, header.digest == certificate.digest,
      header.height == certificate.sequence,
      certificate.commits.seats.count == certificate.commits.signatures.count,
      zip(certificate.commits.seats, certificate.commits.signatures).allSatisfy({
        known.signatures[$0] == $1
      })
    else { return false }
    return isQuorum(certificate.commits, in: certificate.epoch)
  }

  private mutating func record(_ certificate: CommitCertificate) {
    var known = checked[certificate.sequence] ?? Checked(certificate: certificate)
    if known.certificate.digest != certificate.digest
      || known.certificate.view != certificate.view
    {
      known = Checked(certificate: certificate)
    }
    for (seat, signature) in zip(certificate.commits.seats, certificate.commits.signatures) {
      known.signatures[seat] = signature
    }
    checked[certificate.sequence] = known
    latest = max(latest, certificate.sequence)
    let window = context.genesis.parameters.window
    if checked.count > 2 * Int(window) + 64 {
      let latest = latest
      checked = checked.filter { latest.distance(after: $0.key) < window }
    }
  }

  private mutating func check(_ certificate: CheckpointCertificate, _ observation: Observation) {
    guard certificate.epoch <= epoch else { return }
    let index = Int(certificate.epoch.rawValue)
    do throws(LightClient.Fault) {
      try lights[index].verify(certificate)
      checkQuorum(
        certificate.signatures, in: certificate.epoch, at: certificate.sequence, observation)
      if certificate.endsEpoch, endings[certificate.epoch] == nil {
        endings[certificate.epoch] = certificate
        follow()
      }
    } catch {
      findings.add(
        .certificate, at: observation, certificate.sequence,
        detail: "its checkpoint has no valid certificate: \(error)")
    }
  }

  /// Advances to the next epoch once its members and the certificate that commits to them are
  /// known.
  private mutating func follow() {
    while let ending = endings[epoch], let members = announced[epoch.next],
      members.digest == ending.summary.members, var light = lights.last
    {
      let change = EpochChange(certificate: ending, members: members)
      guard (try? light.follow([change])) != nil, light.epoch == epoch.next else { return }
      lights.append(light)
      let waiting = ahead
      ahead = []
      for (certificate, header, observation) in waiting { check(certificate, header, observation) }
    }
  }
}
