import Witan
import WitanDraw
import WitanLedger
import WitanProofs
import WitanSimulation

/// Requests to the ledger: transfers, claims, settlements, evidence, and certified reads.
extension Run {
  /// The ledger of the most advanced correct machine; nil for another application.
  package var bestLedger: Ledger? {
    latestLedger(among: cluster.machines.indices.filter { !cluster.faulty.contains($0) })
  }

  /// The ledger after the agreed order, its height, its first state, and its transitions; nil for
  /// another application.
  package var ledgerHistory:
    (ledger: Ledger, height: SequenceNumber, first: Ledger, transitions: [StateTransition])?
  {
    guard let ledger = Ledger(oracle.state.reference), let first = Ledger(cluster.application)
    else { return nil }
    var replayed = first
    replayed.leavesTransitions = true
    let transitions = oracle.state.history.compactMap { block in
      _ = try? replayed.execute(block)
      return replayed.transition
    }
    return (ledger, oracle.state.frontier, first, transitions)
  }

  /// The proved votes for blocks with false claims.
  package var falseVotes: [FalseVote] {
    oracle.accountability.falseVotes.compactMap { try? FalseVote(decoding: $0.encoded) }
  }

  /// The work of the validators.
  struct Duties {
    /// Claims without verdicts.
    var unsettled: [Claim] = []
    /// One agent for all machines, whose requests the clients send.
    var agent = LedgerAgent(batchDelay: .zero)
    var detectors: [Int: FalseVoteDetector] = [:]
    var denounced: Set<Offence> = []
    /// An attacker that sees all votes, has a sound solver, and reports members with wrong ones.
    var informer = FalseVoteDetector()
  }

  var duties: Duties {
    get { workloadState as? Duties ?? Duties() }
    set { workloadState = newValue }
  }

  /// Nil if the clients send no claims.
  var examiner: BlockExaminer? {
    cluster.configuration.solverKind == .none ? nil : Ledger(cluster.application)?.network?.examiner
  }

  /// The ledger of the most advanced of some machines.
  func latestLedger(among machines: some Sequence<Int>) -> Ledger? {
    cluster.machines.mostAdvanced(of: machines).flatMap {
      Ledger(cluster.machines[$0].host.application)
    }
  }

  mutating func nextCall(of client: Int, to ledger: Ledger) -> ClientCall {
    let signer = cluster.clients[client].signer
    guard draw.chance(load.reads) else {
      return ClientCall(.commands(operations(ledger, of: signer).map(\.encoded)))
    }
    let key =
      draw.chance(0.5) ? StateKey.account(signer.publicKey) : .validator(ReplicaID(UInt32(client)))
    return certified > 0 && draw.chance(0.5)
      ? .read(key.row.range, certifiedAfter: recentlyCertified()) : .read(key.row)
  }

  private mutating func operations(_ ledger: Ledger, of author: Signer) -> [LedgerOperation] {
    let own = author.publicKey
    if draw.chance(0.5) {
      for _ in 0..<max(1, load.operations) { giveVerdicts(ledger) }
    }
    let due = duties.agent.nextRequest(by: own, to: ledger, at: Timestamp(cluster.now))
    if !due.isEmpty { return due }
    let mayBeProved =
      cluster.configuration.wrongSolvers != .none
      || cluster.configuration.adversaryRoles.contains {
        $0.adversary == Adversaries.alwaysEndorses
      }
    if mayBeProved, cluster.configuration.solverKind != .none, draw.chance(0.25),
      let claim = SampleClaims.falseClaim(asked, by: author, chain: cluster.genesis.digest)
    {
      // A refused operation rolls the request back, so that the ledger has no record of the claim.
      return [.prove(claim)] + (draw.chance(0.5) ? [.withdraw(ReplicaID(.max))] : [])
    }
    if cluster.configuration.solverKind != .none, draw.chance(0.75) { return proofs(by: author) }
    let nonce = (try? ledger.account(of: own).nonce) ?? 0
    let clients = cluster.clients.map(\.signer.publicKey)
    return (0..<UInt64(max(1, load.operations))).map { index in
      .transfer(
        to: draw.pick(clients) ?? own, amount: Amount(draw.integer(in: 1...Amount.token)),
        nonce: nonce + index)
    }
  }

  private mutating func proofs(by author: Signer) -> [LedgerOperation] {
    (0..<UInt64(max(1, load.operations))).compactMap { index in
      let number = asked << 10 | index
      let claim = SampleClaims.claim(number, by: author, chain: cluster.genesis.digest)
      if let claim, duties.unsettled.count < 1_024 { duties.unsettled.append(claim.claim) }
      return claim.map(LedgerOperation.prove)
    }
  }

  /// Each machine's outcome of a proved claim that isn't settled yet.
  private mutating func outcomes(_ ledger: Ledger) -> [ClaimOutcome]? {
    let index = duties.unsettled.firstIndex {
      (try? ledger.record(.proof($0.digest))) != .some(nil)
    }
    guard let index else { return nil }
    let claim = duties.unsettled.remove(at: index)
    return cluster.machines.indices.map {
      ClaimOutcome(cluster.machines[$0].ruling(on: claim), on: claim)
    }
  }

  /// The validators' verdicts on a claim, in random order. `silent` ones give none;
  /// `wrong-verdicts` ones sometimes deny it.
  private mutating func giveVerdicts(_ ledger: Ledger) {
    guard let epochMembers = try? ledger.epochMembers(), let outcomes = outcomes(ledger) else {
      return
    }
    let denial = ClaimOutcome(claim: outcomes[0].claim, .refuted)
    var verdicts: [SignedOutcome] = []
    // As many as fit into a request, with room for other operations.
    let limit = Int(cluster.configuration.parameters.requestByteLimit) - 4_096
    for seat in draw.shuffled(epochMembers.seats).prefix(limit / SignedOutcome.encodedSize) {
      guard
        let machine = cluster.machines.indices.first(where: {
          cluster.machines[$0].id == seat.id
        }), cluster.machines[machine].isUp,
        let stake = try? ledger.validator(seat.id)?.stake, stake >= ledger.economy.minimumStake
      else { continue }
      guard !isCast(machine, as: "silent") else { continue }
      let isFalse = isCast(machine, as: "wrong-verdicts") && draw.chance(0.5)
      let verdict = SignedOutcome(
        isFalse ? denial : outcomes[machine], by: seat.id, with: cluster.machines[machine].signer,
        chain: cluster.genesis.digest)
      verdicts.append(verdict)
    }
    // One by one, large networks would take too long.
    let parts = verdicts.count > 16 ? [verdicts] : verdicts.map { [$0] }
    for part in parts {
      duties.agent.add(.settle(VerdictCertificate(part)), at: Timestamp(cluster.now))
    }
  }

  private func isCast(_ machine: Int, as role: String) -> Bool {
    cluster.configuration.adversaryRoles.contains {
      $0.adversary == role && $0.machines.contains(machine)
    }
  }
}

extension Cluster {
  /// The ledgers by machine; empty for another application.
  package var ledgers: [Ledger] { machines.compactMap { Ledger($0.host.application) } }
}
