import Witan

/// Accountability: evidence reported by correct replicas is valid and names only faulty replicas.
/// So does an audit of their disks at the end of each run. After a fork with at most twice the
/// fault bound faulty, the records on the disks of correct machines convict more than the fault
/// bound.
package struct AccountabilityChecker: Checker {
  package var context: CheckerContext
  package private(set) var findings = Findings()
  /// The distinct evidence that correct replicas reported.
  package private(set) var evidence: [Evidence] = []
  /// The time of the first evidence against each replica.
  package private(set) var convictions: [ReplicaID: Micros] = [:]
  /// The proved votes for invalid blocks, one for each replica and block.
  package private(set) var falseVotes: [Denunciation] = []
  /// The result of the audit after a fork.
  package private(set) var verdict: Audit.Findings?

  /// The number of false votes that are kept.
  static let memory = 4_096

  package init(_ context: CheckerContext) { self.context = context }

  /// The verifiers of later epochs, set by the oracle.
  var verifiers: [Epoch: Verifier] = [:]

  private func verifier(for epoch: Epoch) -> Verifier? {
    epoch <= context.genesis.firstEpoch
      ? Verifier(genesis: context.genesis, scheme: context.scheme) : verifiers[epoch]
  }

  package mutating func observe(_ observation: Observation) {
    guard context.isCorrect(observation.node) else { return }
    switch observation.event {
    case .report(.evidence(let proof)): check(proof, observation)
    case .denounced(let proof): check(proof, observation)
    case .report(.rejected(let rejection, let kind, let sender?))
    where rejection.provesFault && (!rejection.restsOnDecisions || isWithinFaultBound):
      complain(of: sender, "\(kind.map { "\($0)" } ?? "message"): \(rejection)", observation)
    case .report(.invalidChunk(let sender)): complain(of: sender, "piece of state", observation)
    default: break
    }
  }

  /// A rejection that proves a fault must not concern a correct replica.
  private mutating func complain(
    of sender: ReplicaID, _ what: @autoclosure () -> String, _ observation: Observation
  ) {
    guard context.names.contains(sender), !context.isFaulty(sender) else { return }
    findings.add(
      .falseEvidence, at: observation,
      detail: "it blames \(sender), which is correct, for its \(what())")
  }

  /// Whether the faulty members of the latest epoch are within its fault bound.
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

  private mutating func check(_ proof: Evidence, _ observation: Observation) {
    guard !evidence.contains(proof) else { return }
    evidence.append(proof)
    let culprit = proof.culprit
    convict(culprit, "convicts", observation)
    guard let verifier = verifier(for: proof.epoch) else { return }
    do throws(EvidenceFault) {
      try proof.verify(by: verifier)
    } catch {
      findings.add(
        .falseEvidence, at: observation,
        detail: "its evidence against \(culprit) is invalid: \(error)")
    }
  }

  private mutating func check(_ proof: Denunciation, _ observation: Observation) {
    let culprit = proof.culprit
    let isKnown = falseVotes.contains {
      $0.culprit == culprit && $0.header.digest == proof.header.digest
    }
    guard !isKnown, falseVotes.count < Self.memory else { return }
    falseVotes.append(proof)
    if context.isFaulty(culprit) || !context.mayVoteAgainstQuorum(culprit) {
      convict(culprit, "denounces", observation)
    }
  }

  /// Demands that correct members can give their disks to an audit without harm to any of them.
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
      // The latest decision is on the disk before an operator could read it.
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

extension Rejection {
  /// Whether the fault is inferred from decisions that the rejecting replica knows: the leader
  /// proposed another block than the decided one, or one that doesn't follow it. That is sound only
  /// within the fault bound; after a fork, correct leaders are rejected for it. Two proposals
  /// signed by one leader are also reported as evidence, which is always checked.
  fileprivate var restsOnDecisions: Bool {
    switch self {
    case .equivocation, .unlinkedBlock, .timestampWentBack: true
    default: false
    }
  }
}
