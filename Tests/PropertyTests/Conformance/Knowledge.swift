import Witan
import WitanCrypto
import WitanSimulation

/// A statement and its signer, without the signature.
struct Fact: Hashable {
  let statement: Statement
  let signer: ReplicaID

  init(statement: Statement, signer: ReplicaID) {
    self.statement = statement
    self.signer = signer
  }

  init(_ signed: SignedStatement) {
    self.init(statement: signed.statement, signer: signed.signer)
  }
}

/// All statements that reached or left a machine, over all its lives, alone or in certificates.
/// Nothing is indexed or forgotten.
struct Knowledge {
  let genesis: Genesis
  /// The signature scheme. The model verifies signatures itself.
  let scheme: SignatureScheme
  /// The members of each known epoch.
  var memberships: [Epoch: Membership]
  private(set) var facts: Set<Fact> = []
  /// The known block headers.
  private(set) var headers: [Digest: BlockHeader] = [:]
  /// The checkpoint summaries by digest.
  private(set) var summaries: [Digest: CheckpointSummary] = [:]
  /// The view-changes. Two may have the same body.
  private(set) var viewChanges: [Fact: ViewChange] = [:]
  private var newViews: [NewView] = []
  /// The new-views whose proposals were added to the facts.
  private var unfolded: Set<Digest> = []

  init(genesis: Genesis, scheme: SignatureScheme) {
    self.genesis = genesis
    self.scheme = scheme
    memberships = [0: genesis.members]
  }

  // MARK: What is said in a message

  mutating func learn(_ message: Message) {
    if let signed = message.signed { learn(signed) }
    switch message {
    case .prePrepare(let sealed), .block(let sealed): learn(sealed.body.header)
    case .decision(let decision):
      learn(decision.body.block.header)
      learn(decision.body.certificate)
    case .viewChange(let viewChange):
      viewChanges[Fact(viewChange.signed)] = viewChange
      if let stable = viewChange.body.stable { learn(stable) }
      for lock in viewChange.body.locks { learn(lock) }
      unfoldNewViews()
    case .newView(let newView):
      for named in newView.body.viewChanges { learn(named) }
      newViews.append(newView)
      unfoldNewViews()
    case .manifest(let manifest):
      for change in manifest.body.lineage { learn(change.certificate) }
      if let certificate = manifest.body.certificate { learn(certificate) }
    case .prepare, .commit, .checkpoint, .status, .fetchBlock, .proved, .fetchViewChanges,
      .fetchState,
      .chunk, .evidence, .request:
      break
    }
  }

  mutating func learn(_ header: BlockHeader) { headers[header.digest] = header }

  private mutating func learn(_ signed: SignedStatement) {
    learn(signed.statement, by: signed.signer, signed.signature)
  }

  private mutating func learn(_ statement: Statement, by id: ReplicaID, _ signature: Signature) {
    guard let members = memberships[statement.epoch], let seat = members.seat(of: id),
      statement.isSigned(
        signature, by: members[seat].key, chain: genesis.digest, scheme: scheme)
    else { return }
    facts.insert(Fact(statement: statement, signer: id))
  }

  private mutating func learn(_ statement: Statement, by signers: SignatureSet) {
    guard let members = memberships[statement.epoch] else { return }
    for (seat, signature) in zip(signers.seats, signers.signatures)
    where seat.index < members.count {
      learn(statement, by: members[seat].id, signature)
    }
  }

  private mutating func learn(_ certificate: CommitCertificate) {
    learn(
      Statement(
        .commit, epoch: certificate.epoch, view: certificate.view, sequence: certificate.sequence,
        digest: certificate.digest), by: certificate.commits)
  }

  private mutating func learn(_ certificate: CheckpointCertificate) {
    summaries[certificate.summary.digest] = certificate.summary
    learn(
      Statement(
        .checkpoint, epoch: certificate.epoch, sequence: certificate.sequence,
        digest: certificate.summary.digest), by: certificate.signatures)
  }

  mutating func learn(_ lock: Lock) {
    learn(lock.header)
    switch lock {
    case .committed(let certificate, _): learn(certificate)
    case .prepared(let certificate):
      guard let members = memberships[certificate.epoch] else { return }
      let leader = members[members.leader(of: certificate.view)].id
      learn(
        proposal(of: lock.header, certificate.epoch, certificate.view), by: leader,
        certificate.proposal)
      learn(
        Statement(
          .prepare, epoch: certificate.epoch, view: certificate.view,
          sequence: lock.header.height, digest: lock.header.digest), by: certificate.prepares)
    }
  }

  private func proposal(of header: BlockHeader, _ epoch: Epoch, _ view: View) -> Statement {
    Statement(
      .prePrepare, epoch: epoch, view: view, sequence: header.height, digest: header.digest)
  }

  // MARK: New views

  /// Adds the proposals implied by new-views whose view-changes are known.
  private mutating func unfoldNewViews() {
    for newView in newViews where !unfolded.contains(newView.statement.digest) {
      guard let rests = rests(of: newView) else { continue }
      unfolded.insert(newView.statement.digest)
      let headers = ReferenceVerifier(genesis, scheme: scheme).selection(of: rests).headers
      for (header, signature) in zip(headers, newView.body.proposals) {
        learn(header)
        learn(
          proposal(of: header, newView.statement.epoch, newView.statement.view),
          by: newView.signer, signature)
      }
    }
  }

  /// The view-changes that a new-view names; nil if some are unknown.
  func rests(of newView: NewView) -> [ViewChange]? {
    var found: [ViewChange] = []
    for named in newView.body.viewChanges {
      guard let viewChange = viewChanges[Fact(named)] else { return nil }
      found.append(viewChange)
    }
    return found
  }

  // MARK: What follows from what was said

  /// The voting power of the signers of a statement.
  func power(of statement: Statement, besides own: ReplicaID? = nil) -> VotingPower {
    guard let members = memberships[statement.epoch] else { return 0 }
    return members.members.reduce(0) { sum, member in
      let spoke = facts.contains(Fact(statement: statement, signer: member.id)) || member.id == own
      return spoke ? sum + member.power : sum
    }
  }

  /// Whether a quorum signed a statement; `own` counts as a signer.
  func isQuorum(_ statement: Statement, with own: ReplicaID? = nil) -> Bool {
    memberships[statement.epoch]?.quorum.isReached(by: power(of: statement, besides: own)) ?? false
  }

  /// OSDI '99 §4.2, *prepared*: the leader's proposal and matching prepares that complete a quorum.
  func isPrepared(
    _ digest: Digest, at sequence: SequenceNumber, epoch: Epoch, view: View,
    with own: ReplicaID? = nil
  ) -> Bool {
    guard let members = memberships[epoch] else { return false }
    let leader = members[members.leader(of: view)]
    func statement(_ kind: StatementKind) -> Statement {
      Statement(kind, epoch: epoch, view: view, sequence: sequence, digest: digest)
    }
    let proposed =
      facts.contains(Fact(statement: statement(.prePrepare), signer: leader.id)) || own == leader.id
    guard proposed else { return false }
    let prepares = members.members.reduce(leader.power) { sum, member in
      let fact = Fact(statement: statement(.prepare), signer: member.id)
      guard member.id != leader.id, facts.contains(fact) || member.id == own else { return sum }
      return sum + member.power
    }
    return members.quorum.isReached(by: prepares)
  }

  /// Whether a block was prepared or decided in some view.
  func isLocked(_ digest: Digest, at sequence: SequenceNumber, with own: ReplicaID) -> Bool {
    positions(of: digest, at: sequence).contains { fixture in
      isPrepared(digest, at: sequence, epoch: fixture.epoch, view: fixture.view, with: own)
    } || isDecided(digest, at: sequence)
  }

  /// OSDI '99 §4.2, *committed-local*: the commits of a quorum, which imply that the block is
  /// prepared.
  func isDecided(
    _ digest: Digest, at sequence: SequenceNumber, with own: ReplicaID? = nil
  ) -> Bool {
    positions(of: digest, at: sequence).contains { fixture in
      isQuorum(
        Statement(
          .commit, epoch: fixture.epoch, view: fixture.view, sequence: sequence, digest: digest),
        with: own)
    }
  }

  /// The views with statements about a block.
  private func positions(
    of digest: Digest, at sequence: SequenceNumber
  ) -> Set<Position> {
    var positions: Set<Position> = []
    for fact in facts where fact.statement.digest == digest && fact.statement.sequence == sequence {
      positions.insert(Position(epoch: fact.statement.epoch, view: fact.statement.view))
    }
    return positions
  }

  private struct Position: Hashable {
    let epoch: Epoch
    let view: View
  }

  /// Whether there is a stable checkpoint after a block.
  func isCertified(_ block: Digest, at sequence: SequenceNumber, with own: ReplicaID) -> Bool {
    stable(with: own).contains { statement in
      statement.sequence == sequence && summaries[statement.digest]?.lastBlock ?? block == block
    }
  }

  /// The checkpoints of a quorum (OSDI '99 §4.3, *stable*).
  func stable(with own: ReplicaID) -> Set<Statement> {
    Set(facts.map(\.statement).filter { $0.kind == .checkpoint }).filter { isQuorum($0, with: own) }
  }

  /// The sequence number of the last stable checkpoint.
  func low(with own: ReplicaID) -> SequenceNumber { stable(with: own).map(\.sequence).max() ?? 0 }
}
