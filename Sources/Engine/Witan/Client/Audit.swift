/// Finds the members that forked a network, from the records of its replicas.
///
/// ```swift
/// var audit = Audit(verifier)
/// for archive in archives {                     // of as many replicas as possible; none is trusted
///   for record in archive { audit.add(record) } // see `Journal.Record.isForAudits`
/// }
/// audit.findings().culprits
/// ```
///
/// If two blocks were decided at one sequence, and faulty members have at most 2f voting power,
/// members with more than f voting power are convicted (Sheng et al., *BFT Protocol Forensics*, CCS
/// '21):
///
/// - **Decisions in one view:** the two quorums of commits share more than f voting power, and each
///   member in both has signed two commits.
/// - **Decisions in two views** v < w: some view after v doesn't propose the first block again. The
///   quorum of view-changes that opened the first such view shares more than f voting power with
///   the quorum that committed in v. Each member in both that didn't show a lock of v or later, or
///   a decision, for the block and all its ancestors is convicted by its commit and its
///   view-change. If any had shown them, the view would have proposed the block (see `Selection`).
///   (Conflicting locks are either of v itself, where a quorum then prepared twice, or of a view in
///   between, which then was the first such view. A decision that conflicts with an ancestor is an
///   earlier violation.)
///
/// All signatures are checked when they are added, and all evidence before it is returned, so that
/// forged records convict no correct member. The order of records doesn't matter. Memory grows with
/// the records.
package struct Audit: Sendable {
  /// A signer, kind, epoch, view and sequence. A correct replica signs at most one statement for
  /// each such position, so two different ones prove equivocation.
  private struct Position: Hashable {
    let signer: ReplicaID
    let kind: StatementKind
    let epoch: Epoch
    let view: View
    let sequence: SequenceNumber

    init(_ signed: SignedStatement) {
      signer = signed.signer
      kind = signed.statement.kind
      epoch = signed.statement.epoch
      view = signed.statement.view
      sequence = kind.isOnePerView ? 0 : signed.statement.sequence
    }
  }

  /// Identifies a view-change.
  private struct ViewChangeID: Hashable {
    let signer: ReplicaID
    let statement: Statement

    init(_ signed: SignedStatement) {
      signer = signed.signer
      statement = signed.statement
    }
  }

  private let verifier: Verifier
  private var statements: [Position: SignedStatement] = [:]
  private var commits: [ReplicaID: [SignedStatement]] = [:]
  private var viewChanges: [ViewChange] = []
  /// The index of each view-change in `viewChanges`.
  private var viewChangeIndices: [ViewChangeID: Int] = [:]
  private var newViews: [NewView] = []
  private var decisions: [CommitCertificate] = []
  private var conflicts: [Evidence] = []
  /// Certified states that ended an epoch.
  private var ends: [CheckpointSummary] = []

  /// `verifier` must know the members of the audited epochs.
  package init(_ verifier: Verifier) { self.verifier = verifier }

  // MARK: Adding records

  /// Adds a record of a replica's journal.
  package mutating func add(_ record: Journal.Record) {
    switch record {
    case .viewChange(let viewChange), .leftView(let viewChange): add(viewChange)
    case .opened(let newView): add(newView)
    case .locked(let lock): add(lock)
    case .decided(let certificate): add(certificate)
    case .stable(let certificate): add(certificate)
    case .epoch(let change): add(change.certificate)
    case .preparing, .block, .checkpoint, .rejoining: break
    }
  }

  package mutating func add(_ certificate: CommitCertificate) {
    add(certificate.commits, to: certificate.statement)
    if !decisions.contains(certificate), verifier.validationError(of: certificate) == nil {
      decisions.append(certificate)
    }
  }

  /// Adds a certified state and its votes. If the state ended an epoch, it serves to convict
  /// members that voted for it, and then still voted on later blocks in that epoch.
  package mutating func add(_ certificate: CheckpointCertificate) {
    if certificate.endsEpoch, !ends.contains(certificate.summary) {
      ends.append(certificate.summary)
    }
    add(certificate.signatures, to: certificate.statement)
  }

  /// Adds the votes in a lock.
  package mutating func add(_ lock: Lock) {
    switch lock {
    case .committed(let certificate, _): add(certificate)
    case .prepared(let certificate):
      guard let members = verifier.members(of: certificate.epoch) else { return }
      add(
        SignedStatement(
          statement: certificate.statement(.prePrepare),
          signer: members[members.leader(of: certificate.view)].id,
          signature: certificate.proposal))
      add(certificate.prepares, to: certificate.statement(.prepare))
    }
  }

  /// Adds a view-change with all its locks.
  package mutating func add(_ viewChange: ViewChange) {
    let id = ViewChangeID(viewChange.signed)
    guard viewChange.statement.kind == .viewChange, viewChangeIndices[id] == nil,
      add(viewChange.signed)
    else { return }
    viewChangeIndices[id] = viewChanges.count
    viewChanges.append(viewChange)
    if let stable = viewChange.body.stable { add(stable) }
    for lock in viewChange.body.locks { add(lock) }
  }

  /// Adds a new-view. Its proposals can be derived only if the view-changes that it names are
  /// added, too.
  package mutating func add(_ newView: NewView) {
    guard newView.statement.kind == .newView, !newViews.contains(newView), add(newView.signed)
    else { return }
    newViews.append(newView)
    for named in newView.body.viewChanges where named.statement.kind == .viewChange { add(named) }
  }

  /// Recomputes the blocks that a new-view proposes, and adds the leader's pre-prepares for them.
  /// Does nothing unless all view-changes that the new-view names have been added.
  private mutating func addProposals(of newView: NewView) {
    let named = newView.body.viewChanges.compactMap { viewChangeIndices[ViewChangeID($0)] }
    guard named.count == newView.body.viewChanges.count else { return }
    let selection = Selection(of: named.map { viewChanges[$0] }, chain: verifier.chain)
    for (header, signature) in zip(selection.headers, newView.body.proposals) {
      let statement = selection.proposal(
        of: header, epoch: newView.statement.epoch, view: newView.statement.view)
      add(SignedStatement(statement: statement, signer: newView.signer, signature: signature))
    }
  }

  /// Adds a vote, or the signed statement of another message, and notes if it conflicts with an
  /// earlier one. Returns false if the signature isn't valid, or if correct replicas may sign
  /// several statements of this kind.
  @discardableResult
  package mutating func add(_ signed: SignedStatement) -> Bool {
    guard signed.statement.kind.isExclusive else { return false }
    let index = Position(signed)
    if let first = statements[index] {
      // A known statement may come with another signature. If that weren't checked, a forged copy of
      // a view-change could take the place of the genuine one, and spoil the evidence.
      if first.statement == signed.statement { return first == signed || isSigned(signed) }
      guard isSigned(signed) else { return false }
      conflicts.append(.conflict(first, signed))
      keepCommit(signed)
      return true
    }
    guard isSigned(signed) else { return false }
    statements[index] = signed
    keepCommit(signed)
    return true
  }

  private mutating func add(_ set: SignatureSet, to statement: Statement) {
    guard let members = verifier.members(of: statement.epoch) else { return }
    for (seat, signature) in zip(set.seats, set.signatures) where seat.index < members.count {
      add(
        SignedStatement(
          statement: statement, signer: members[seat].id, signature: signature))
    }
  }

  private mutating func keepCommit(_ signed: SignedStatement) {
    guard signed.statement.kind == .commit else { return }
    commits[signed.signer, default: []].append(signed)
  }

  private func isSigned(_ signed: SignedStatement) -> Bool {
    verifier.members(of: signed.statement.epoch).flatMap {
      verifier.verifiedSeat(of: signed, in: $0)
    }
      != nil
  }

  // MARK: The verdict

  /// The result of an audit.
  package struct Findings: Equatable, Sendable {
    /// Two different blocks that were decided at one sequence.
    package struct Violation: Equatable, Sendable {
      /// The decision in the earlier view.
      package let first: CommitCertificate
      /// The decision in the later view, or in the same view.
      package let second: CommitCertificate
    }

    /// The forks, sorted by sequence.
    package let violations: [Violation]
    /// One piece of evidence against each culprit, sorted by the culprit's ID.
    package let evidence: [Evidence]

    /// The IDs of the convicted replicas, in ascending order.
    package var culprits: [ReplicaID] { evidence.map(\.culprit) }

    /// The voting power of the culprits among these members.
    package func power(among members: Membership) -> VotingPower {
      members.power(of: culprits)
    }
  }

  /// Everything that the records so far prove.
  package func findings() -> Findings {
    var whole = self
    for newView in newViews { whole.addProposals(of: newView) }
    return whole.computeFindings()
  }

  private func computeFindings() -> Findings {
    var allEvidence: [ReplicaID: Evidence] = [:]
    for found in conflicts where allEvidence[found.culprit] == nil {
      if isValid(found) { allEvidence[found.culprit] = found }
    }
    for viewChange in viewChanges where allEvidence[viewChange.signer] == nil {
      allEvidence[viewChange.signer] = omission(in: viewChange)
    }
    for found in overstays where allEvidence[found.culprit] == nil {
      allEvidence[found.culprit] = found
    }
    return Findings(
      violations: violations, evidence: allEvidence.values.sorted { $0.culprit < $1.culprit })
  }

  private var violations: [Findings.Violation] {
    let ordered = decisions.sorted { ($0.sequence, $0.view) < ($1.sequence, $1.view) }
    var violations: [Findings.Violation] = []
    for (first, second) in zip(ordered, ordered.dropFirst())
    where first.sequence == second.sequence && first.digest != second.digest {
      violations.append(Findings.Violation(first: first, second: second))
    }
    return violations
  }

  /// Looks for evidence that a view-change hides a lock. A commit that its signer sent in an
  /// earlier view proves that the signer held a lock for that block, which the view-change must
  /// account for.
  private func omission(in viewChange: ViewChange) -> Evidence? {
    for commit in commits[viewChange.signer] ?? []
    where commit.statement.epoch == viewChange.statement.epoch
      && commit.statement.view < viewChange.statement.view
    {
      guard viewChange.reasonToOmitLock(of: commit.statement) == nil else { continue }
      let found = Evidence.omission(commit: commit, viewChange: viewChange)
      if isValid(found) { return found }
    }
    return nil
  }

  /// Evidence against members that voted for the state that ended their epoch, and also voted on a
  /// later sequence in that same epoch.
  private var overstays: [Evidence] {
    // any order: `computeFindings` keeps one piece of evidence for each culprit, and sorts them by culprit.
    let votes = statements.values.filter { $0.statement.kind.isVote }
    var allEvidence: [Evidence] = []
    for state in ends {
      for end in votes where end.statement.digest == state.digest {
        let later = votes.filter {
          $0.signer == end.signer && $0.statement.epoch == end.statement.epoch
            && $0.statement.sequence > state.sequence
        }
        let first = later.min {
          ($0.statement.sequence, $0.statement.view, $0.statement.kind.rawValue)
            < ($1.statement.sequence, $1.statement.view, $1.statement.kind.rawValue)
        }
        guard let first else { continue }
        let found = Evidence.overstay(vote: first, end: end, state: state)
        if isValid(found) { allEvidence.append(found) }
      }
    }
    return allEvidence
  }

  private func isValid(_ evidence: Evidence) -> Bool {
    (try? evidence.verify(by: verifier)) != nil
  }
}
