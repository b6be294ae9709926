import Witan
import WitanSimulation

/// A plain and slow check of the form and the signatures of view-changes and new-views. The protocol's
/// specification checks their content.
struct ReferenceVerifier: Sendable {

  private let genesis: Genesis
  private let epoch: Epoch
  private let members: Membership
  private let scheme: SignatureScheme

  /// Creates a verifier for an epoch with these members; the default is the first epoch.
  init(
    _ genesis: Genesis, scheme: SignatureScheme, epoch: Epoch = 0, members: Membership? = nil
  ) {
    self.genesis = genesis
    self.scheme = scheme
    self.epoch = epoch
    self.members = members ?? genesis.members
  }

  // MARK: Signatures

  private func isQuorum(_ seats: [Int]) -> Bool {
    let weights = members.members.map(\.power.rawValue)
    return WitanSimulation.isQuorum(seats.reduce(0) { $0 + weights[$1] }, of: weights.reduce(0, +))
  }

  private func leader(of view: View) -> Int { members.leader(of: view).index }

  private func seat(of signer: ReplicaID) -> Int? {
    members.members.firstIndex { $0.id == signer }
  }

  private func isSigned(_ statement: Statement, _ signature: Signature, by seat: Int) -> Bool {
    statement.isSigned(
      signature, by: members.members[seat].key, chain: genesis.digest, scheme: scheme)
  }

  /// The seats and signatures of a set; nil if they don't match.
  private func signers(_ set: SignatureSet) -> [(seat: Int, signature: Signature)]? {
    let seats = set.seats.map(\.index)
    guard seats.count == set.signatures.count, seats.allSatisfy({ $0 < members.count }) else {
      return nil
    }
    return Array(zip(seats, set.signatures)).map { (seat: $0.0, signature: $0.1) }
  }

  /// Whether a quorum signed a statement; `other` counts as one more signer.
  private func isCertified(_ statement: Statement, by set: SignatureSet, counting other: Int? = nil)
    -> Bool
  {
    guard let signers = signers(set) else { return false }
    guard signers.allSatisfy({ isSigned(statement, $0.signature, by: $0.seat) }) else {
      return false
    }
    var seats = signers.map(\.seat)
    if let other {
      guard !seats.contains(other) else { return false }
      seats.append(other)
    }
    return isQuorum(seats)
  }

  // MARK: View-changes

  /// The reason to reject a view-change; nil if it is valid.
  func objection(to viewChange: ViewChange) -> String? {
    let statement = viewChange.statement
    guard let seat = seat(of: viewChange.signer),
      isSigned(statement, viewChange.signed.signature, by: seat)
    else { return "its signer didn't sign it" }
    guard statement.digest == viewChange.body.statementDigest else { return "another body" }
    var above: UInt64 = 0
    if let stable = viewChange.body.stable {
      let summary = stable.summary
      guard summary.epoch == epoch, summary.members == members.digest else {
        return "the checkpoint is another epoch's"
      }
      // The checkpoint at the end of the previous epoch was certified by the previous members.
      if stable.epoch == epoch {
        let said = Statement(
          .checkpoint, epoch: epoch, view: 0, sequence: summary.sequence,
          digest: summary.digest)
        guard isCertified(said, by: stable.signatures) else {
          return "the checkpoint isn't certified"
        }
      } else if stable.epoch.next != epoch {
        return "the checkpoint is another epoch's"
      }
      above = summary.sequence.rawValue
    } else if epoch > 0 {
      return "it names no checkpoint"
    }
    guard statement.sequence.rawValue == above else { return "it names another checkpoint" }
    guard viewChange.body.locks.count <= Int((members.parameters ?? genesis.parameters).window)
    else {
      return "more locks than slots"
    }
    for (index, lock) in viewChange.body.locks.enumerated() {
      let height = lock.header.height.rawValue
      guard height > above, height - above == UInt64(index) + 1 else {
        return "lock \(index) leaves a gap"
      }
      guard lock.view < statement.view else { return "lock \(index) is of a view not yet left" }
      guard isProved(lock) else { return "lock \(index) isn't proved" }
    }
    return nil
  }

  private func isProved(_ lock: Lock) -> Bool {
    let header = lock.header
    func statement(_ kind: StatementKind, _ view: View) -> Statement {
      Statement(kind, epoch: epoch, view: view, sequence: header.height, digest: header.digest)
    }
    switch lock {
    case .prepared(let certificate):
      let leader = leader(of: certificate.view)
      return certificate.epoch == epoch
        && isSigned(
          statement(.prePrepare, certificate.view), certificate.proposal, by: leader)
        && isCertified(
          statement(.prepare, certificate.view), by: certificate.prepares, counting: leader)
    case .committed(let certificate, _):
      return certificate.epoch == epoch && certificate.sequence == header.height
        && certificate.digest == header.digest
        && isCertified(statement(.commit, certificate.view), by: certificate.commits)
    }
  }

  // MARK: New-views

  /// The reason to reject a new-view without its view-changes; nil if there is none.
  func objection(to newView: NewView) -> String? {
    let statement = newView.statement
    guard let seat = seat(of: newView.signer),
      isSigned(statement, newView.signed.signature, by: seat)
    else { return "its signer didn't sign it" }
    guard seat == leader(of: statement.view) else { return "its signer doesn't lead the view" }
    guard statement.view.rawValue > 0 else { return "the first view is open" }
    var seats: [Int] = []
    for named in newView.body.viewChanges {
      guard named.statement.kind == .viewChange, named.statement.epoch == epoch,
        named.statement.view == statement.view
      else { return "it names a view-change for another view" }
      guard let seat = self.seat(of: named.signer),
        isSigned(named.statement, named.signature, by: seat)
      else { return "a view-change has a wrong signature" }
      guard !seats.contains(seat) else { return "it names two view-changes of one member" }
      seats.append(seat)
    }
    guard isQuorum(seats) else { return "its view-changes aren't a quorum's" }
    let base = newView.body.viewChanges.map(\.statement.sequence).max() ?? 0
    guard statement.sequence == base else { return "it begins at another checkpoint" }
    guard newView.body.proposals.count <= Int((members.parameters ?? genesis.parameters).window)
    else {
      return "more proposals than slots"
    }
    return nil
  }

  /// The reason why a new-view doesn't follow from its view-changes; nil if it does.
  func objection(to newView: NewView, restingOn viewChanges: [ViewChange]) -> String? {
    let selected = Selection(of: viewChanges, chain: genesis.digest)
    let statement = newView.statement
    guard statement.sequence == selected.base else { return "it begins at another checkpoint" }
    guard newView.body.proposals.count == selected.headers.count else {
      return "it proposes \(newView.body.proposals.count) blocks, not \(selected.headers.count)"
    }
    for (header, signature) in zip(selected.headers, newView.body.proposals) {
      let proposal = Statement(
        .prePrepare, epoch: epoch, view: statement.view, sequence: header.height,
        digest: header.digest)
      guard isSigned(proposal, signature, by: leader(of: statement.view)) else {
        return "it proposes another block at \(header.height)"
      }
    }
    return Conformance.rule(
      against: newView, from: viewChanges, upTo: selected.headers.last?.digest, in: genesis)
  }
}
