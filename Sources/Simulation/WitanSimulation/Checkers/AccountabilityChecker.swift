import Witan

/// Checks accountability: the evidence that correct replicas report is valid, and accuses only
/// faulty replicas. An audit of their disks at the end of each run must also accuse only faulty
/// replicas. After a fork in which the faulty members have a voting power of at most 2f, the
/// records on the correct machines' disks must convict members with a power of more than f.
package struct AccountabilityChecker: Checker {
  package var context: CheckerContext
  package private(set) var findings = Findings()
  /// The distinct evidence that correct replicas reported.
  package private(set) var evidence: [Evidence] = []
  /// The time of the first evidence against each replica.
  package private(set) var convictions: [ReplicaID: Micros] = [:]
  /// The votes for invalid blocks that the application has proved, one for each replica and block.
  package private(set) var falseVotes: [Denunciation] = []
  /// The first evidence against each replica that has said "proved" for a false claim.
  package private(set) var falseEndorsements: [FalseEndorsement] = []
  /// The result of auditing the correct machines' disks after a fork. Nil if there was no such
  /// audit.
  package private(set) var verdict: Audit.Findings?

  /// The maximum number of entries in `falseVotes`.
  static let memory = 4_096

  package init(_ context: CheckerContext) { self.context = context }

  /// The verifiers for the epochs after the first. The `Oracle` adds each as its epoch begins.
  var verifiers: [Epoch: Verifier] = [:]

  private func verifier(for epoch: Epoch) -> Verifier? {
    epoch <= context.genesis.firstEpoch
      ? Verifier(genesis: context.genesis, scheme: context.scheme) : verifiers[epoch]
  }

  package mutating func observe(_ observation: Observation) {
    guard context.isCorrect(observation.node) else { return }
    switch observation.event {
    case .report(.evidence(let found)): check(found, observation)
    case .report(.falseEndorsement(let evidence)): check(evidence, observation)
    case .denounced(let found): check(found, observation)
    case .report(.rejected(let rejection, let kind, let sender?))
    where rejection.impliesFaultySender && (!rejection.restsOnDecisions || isWithinFaultBound):
      complain(of: sender, "\(kind.map { "\($0)" } ?? "message"): \(rejection)", observation)
    case .report(.invalidChunk(let sender)): complain(of: sender, "piece of state", observation)
    default: break
    }
  }

  /// Handles a rejection with which a replica claims to have proved `sender` faulty. Records a
  /// violation if that sender is in fact correct.
  private mutating func complain(
    of sender: ReplicaID, _ what: @autoclosure () -> String, _ observation: Observation
  ) {
    guard context.names.contains(sender), !context.isFaulty(sender) else { return }
    findings.add(
      .falseEvidence, at: observation,
      detail: "it blames \(sender), which is correct, for its \(what())")
  }

  /// Whether the faulty members of the latest epoch have no more voting power than it tolerates.
  private var isWithinFaultBound: Bool {
    let epoch = verifiers.keys.max() ?? context.genesis.firstEpoch
    guard let members = verifier(for: epoch)?.members(of: epoch) else { return true }
    return context.faultyPower(among: members) <= members.quorum.faultBound
  }

  private mutating func convict(_ culprit: ReplicaID, _ verb: String, _ observation: Observation) {
    if convictions[culprit] == nil { convictions[culprit] = observation.time }
    guard !context.isFaulty(culprit) else { return }
    findings.add(.falseEvidence, at: observation, detail: "it \(verb) \(culprit), which is correct")
  }

  private mutating func check(_ found: Evidence, _ observation: Observation) {
    guard !evidence.contains(found) else { return }
    evidence.append(found)
    let culprit = found.culprit
    convict(culprit, "convicts", observation)
    guard let verifier = verifier(for: found.epoch) else { return }
    do throws(EvidenceError) {
      try found.verify(by: verifier)
    } catch {
      findings.add(
        .falseEvidence, at: observation,
        detail: "its evidence against \(culprit) is invalid: \(error)")
    }
  }

  private mutating func check(_ found: Denunciation, _ observation: Observation) {
    let culprit = found.culprit
    let isKnown = falseVotes.contains {
      $0.culprit == culprit && $0.header.digest == found.header.digest
    }
    guard !isKnown, falseVotes.count < Self.memory else { return }
    falseVotes.append(found)
    if context.isFaulty(culprit) || !context.mayVoteAgainstQuorum(culprit) {
      convict(culprit, "denounces", observation)
    }
  }

  private mutating func check(_ evidence: FalseEndorsement, _ observation: Observation) {
    let culprit = evidence.culprit
    guard !falseEndorsements.contains(where: { $0.culprit == culprit }) else { return }
    falseEndorsements.append(evidence)
    if context.isFaulty(culprit) || !context.mayVoteAgainstQuorum(culprit) {
      convict(culprit, "reports a false statement of", observation)
    }
  }

  /// Audits the disks of the correct machines, and records a violation if that convicts a correct
  /// replica. A member must be able to hand its disk to an auditor without risk.
  mutating func auditDisks(of cluster: Cluster) {
    guard let latest = verifier(for: verifiers.keys.max() ?? 0) else { return }
    _ = audit(cluster, by: latest, fork: nil)
  }

  private mutating func audit(_ cluster: Cluster, by verifier: Verifier, fork: SequenceNumber?)
    -> Audit.Findings
  {
    var audit = Audit(verifier)
    for machine in cluster.machines.indices where context.isCorrect(machine) {
      for record in cluster.machines[machine].disk.recordsForAudits { audit.add(record) }
      // The audit runs right after the fork, when the forked decision may not be on the disk yet.
      // Take it from memory, since it would be written before a real operator could read the disk.
      if let fork, cluster.machines[machine].isUp,
        let decision = cluster.machines[machine].host.decision(at: fork)
      {
        audit.add(Journal.Record.decided(decision.certificate))
      }
    }
    let verdict = audit.findings()
    for culprit in verdict.culprits where !context.isFaulty(culprit) {
      findings.add(
        .falseEvidence, node: 0, time: cluster.now, fork ?? 0,
        detail: "an audit convicts \(culprit), which is correct")
    }
    return verdict
  }

  /// Audits the disks of the correct machines after a fork.
  mutating func audit(fork: SequenceNumber, in epoch: Epoch, of cluster: Cluster) {
    let time = cluster.now
    guard let verifier = verifier(for: epoch), let members = verifier.members(of: epoch) else {
      return
    }
    let verdict = audit(cluster, by: verifier, fork: fork)
    self.verdict = verdict
    let faulty = context.faultyPower(among: members)
    let bound = members.quorum.faultBound
    guard faulty.rawValue <= 2 * bound.rawValue else { return }
    let convicted = verdict.power(among: members)
    if convicted <= bound {
      findings.add(
        .unaccountable, node: 0, time: time, fork,
        detail:
          "faulty members weighing \(faulty) forked the chain, but an audit convicts only \(convicted)"
      )
    }
  }
}

extension MessageError {
  /// Whether the replica inferred the leader's fault from decisions that it knows: the leader
  /// proposed a block that differs from the decided one, or that doesn't follow it. That inference
  /// is sound only while the faulty members are within the fault bound. After a fork, correct
  /// leaders are rejected in this way too. Exempting these rejections hides no real equivocation,
  /// because two proposals signed by one leader are also reported as evidence, which is always
  /// checked.
  fileprivate var restsOnDecisions: Bool {
    switch self {
    case .equivocation, .unlinkedBlock, .timestampWentBack: true
    default: false
    }
  }
}
