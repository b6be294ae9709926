import Witan

/// Checks certificates: each decision and each stable checkpoint that a correct replica reports
/// must be signed by a quorum of its epoch's members. A light client verifies them, starting from
/// the genesis.
///
/// The checker also shows a light client of the latest epoch each checkpoint that a faulty replica
/// offers. The client must reject those that no correct member can have certified.
package struct CertificateChecker: Checker {
  package var context: CheckerContext
  package private(set) var findings = Findings()
  /// One light client for each epoch, by index. A single one wouldn't do, because a light client
  /// forgets the members of old epochs.
  private var lights: [LightClient]
  /// Commit certificates that wait to be checked, because their epoch's members aren't verified
  /// yet.
  private var ahead: [(certificate: CommitCertificate, header: BlockHeader, by: Observation)] = []
  private var endings: [Epoch: CheckpointCertificate] = [:]
  private var announced: [Epoch: Membership] = [:]
  /// The highest decided sequence number.
  private var decided: SequenceNumber = 0

  /// The maximum number of certificates in `ahead`. Further ones aren't checked.
  static let aheadLimit = 4_096

  package init(_ context: CheckerContext) {
    self.context = context
    let first = LightClient(genesis: context.genesis, timeOfDay: 0, scheme: context.scheme)
    lights = Array(repeating: first, count: Int(first.epoch.rawValue) + 1)
    decided = context.genesis.firstHeight
  }

  /// The latest verified epoch.
  package var epoch: Epoch { Epoch(UInt64(lights.count - 1)) }

  /// The verifier of an epoch, if it is known.
  package func verifier(for epoch: Epoch) -> Verifier? {
    lights.indices.contains(Int(clamping: epoch.rawValue))
      ? lights[Int(epoch.rawValue)].verifier : nil
  }

  package mutating func observe(_ observation: Observation) {
    guard context.isCorrect(observation.node) else { return show(observation) }
    // An executed block also counts as decided. A machine may crash between writing a decision and
    // reporting it, and then execute the block without ever reporting the decision.
    if case .executed(let execution) = observation.event {
      decided = max(decided, execution.sequence)
    }
    guard case .report(let report) = observation.event else { return }
    switch report {
    case .decided(let certificate, let header):
      // To save time, verify the signatures only for the first report of a sequence number, and for
      // one machine chosen by that number. The conformance checks cover who signed each of the
      // other certificates.
      let isChosen = certificate.sequence.rawValue % UInt64(context.names.count) == observation.node
      if isChosen || certificate.sequence > decided { check(certificate, header, observation) }
      decided = max(decided, certificate.sequence)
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

    do throws(LightClient.VerificationError) {
      try lights[Int(certificate.epoch.rawValue)].verify(certificate, of: header)

    } catch {
      findings.add(
        .certificate, at: observation, sequence,
        detail: "its decision has no valid certificate: \(error)")
    }
  }

  /// Checks that a light client rejects a checkpoint from a faulty replica if it lies beyond the
  /// last decided block. Correct members certify a state only after its last block was decided, so
  /// such a certificate is false.
  private mutating func show(_ observation: Observation) {
    guard case .sent(.manifest(let manifest), _) = observation.event,
      let certificate = manifest.body.certificate, certificate.sequence > decided,
      var light = lights.last, (try? light.verify(certificate)) != nil
    else { return }
    // Accepting the certificate is no violation if the faulty members exceed the fault bound of the
    // latest known epoch. That happens when former members misuse their keys before any correct
    // replica knows that the epoch is over.
    if certificate.epoch == epoch, let members = light.verifier.members(of: epoch),
      context.faultyPower(among: members) > members.quorum.faultBound
    {
      return
    }
    findings.add(
      .certificate, at: observation, certificate.sequence,
      detail: "light clients accept its state, though nothing is decided after \(decided)")
  }

  private mutating func check(_ certificate: CheckpointCertificate, _ observation: Observation) {
    guard certificate.epoch <= epoch, certificate != context.genesis.checkpoint?.certificate else {
      return
    }
    let index = Int(certificate.epoch.rawValue)
    do throws(LightClient.VerificationError) {
      try lights[index].verify(certificate)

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

  /// Adds a light client for each further epoch for which both the members and the checkpoint
  /// certificate that names them are known. Then checks the certificates that waited for that
  /// epoch.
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
