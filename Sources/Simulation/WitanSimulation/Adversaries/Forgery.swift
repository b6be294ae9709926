import Witan
import WitanDraw

/// Replaces certificates, locks and decisions by forged ones: with a wrong, missing or repeated
/// signature, or of another epoch, view or block. It also announces an epoch of its own.
struct Forger: Adversary {
  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    switch message {
    case .viewChange(let sealed):
      let body =
        invented(insteadOf: sealed.body, for: sealed.statement, &context)
        ?? forged(sealed.body, &context)
      if let other = context.reseal(sealed, body) { context.pass(.viewChange(other), to: audience) }
    case .decision(let sealed):
      let honest = sealed.body
      let altered = honest.block.with(timestamp: honest.block.header.timestamp + .microseconds(1))
      let body =
        context.draw.chance(0.5)
        ? Decision(certificate: forged(honest.certificate, &context), block: honest.block)
        : Decision(certificate: honest.certificate, block: altered)
      if let other = context.reseal(sealed, body) { context.pass(.decision(other), to: audience) }
    case .manifest(let sealed):
      let body = Manifest(
        lineage: sealed.body.lineage,
        certificate: sealed.body.certificate.map { forged($0, &context) })
      if let other = context.reseal(sealed, body) { context.pass(.manifest(other), to: audience) }
    case .commit(let vote):
      context.pass(message, to: audience)
      if let invented = invented(at: vote.statement, &context) {
        context.pass(.decision(invented), to: audience)
      }
    case .checkpoint(let vote):
      context.pass(message, to: audience)
      if let coup = coup(at: vote.statement, &context) {
        context.pass(.manifest(coup), to: audience)
      }
    default: context.pass(message, to: audience)
    }
  }

  /// A decision signed only by the coalition.
  private func invented(at offset: Statement, _ context: inout AdversaryContext) -> Sealed<
    Decision
  >? {
    guard let parent = context.lastDecision else { return nil }
    let block = Block(
      height: offset.sequence, previous: parent.block.digest, proposer: context.id,
      timestamp: parent.block.header.timestamp, epoch: offset.epoch,
      requests: parent.block.requests)
    let certificate = CommitCertificate(
      epoch: offset.epoch, view: offset.view, sequence: offset.sequence, digest: block.digest,
      commits: signatures(offset.with(digest: block.digest), &context))
    return context.seal(
      .decision, Decision(certificate: certificate, block: block), view: offset.view,
      sequence: offset.sequence)
  }

  /// A manifest for an epoch whose only members are the coalition, certified only by the coalition.
  private func coup(at offset: Statement, _ context: inout AdversaryContext) -> Sealed<Manifest>? {
    let usurpers = context.members.members.filter { context.coalition.signers[$0.id] != nil }
    guard let members = try? Membership(usurpers), let last = context.lastDecision else {
      return nil
    }
    let summary = CheckpointSummary(
      sequence: offset.sequence, lastBlock: last.block.digest,
      timestamp: last.block.header.timestamp, applicationRoot: offset.digest.madeUp,
      systemRoot: offset.digest.madeUp,
      epoch: offset.epoch.next, members: members.digest)
    let certificate = CheckpointCertificate(
      summary: summary, epoch: offset.epoch,
      signatures: signatures(offset.with(digest: summary.digest), &context))
    let step = EpochChange(certificate: certificate, members: members)
    return context.seal(.manifest, Manifest(lineage: [step], certificate: nil))
  }

  /// A view-change with a false lock on another block in the previous view, so that no true lock is
  /// later, signed only by the coalition.
  private func invented(
    insteadOf body: ViewChangeBody, for offset: Statement, _ context: inout AdversaryContext
  ) -> ViewChangeBody? {
    guard offset.view > 0, let index = context.draw.pick(body.locks.indices),
      context.draw.chance(0.5)
    else { return nil }
    let old = body.locks[index].header
    let header = BlockHeader(
      height: old.height, previous: old.previous, proposer: old.proposer,
      timestamp: old.timestamp + .microseconds(1), epoch: old.epoch, payload: old.payload)
    let view = View(offset.view.rawValue - 1)
    let vote = Statement(
      .prepare, epoch: offset.epoch, view: view, sequence: header.height, digest: header.digest)
    guard let own = context.sign(vote)?.signature else { return nil }
    var seats = SeatSet()
    var signatures: [Signature] = []
    for (index, member) in context.members.members.enumerated() {
      seats.insert(Seat(index))
      signatures.append(context.sign(vote, as: member.id)?.signature ?? own)
    }
    let lock = Lock.prepared(
      PreparedCertificate(
        header: header, epoch: offset.epoch, view: view, proposal: own,
        prepares: SignatureSet(seats: seats, signatures: signatures)))
    return ViewChangeBody(stable: body.stable, locks: body.locks.prefix(index) + [lock])
  }

  /// The coalition's signatures in place of a quorum's: too few, or one copied into the other seats.
  private func signatures(_ vote: Statement, _ context: inout AdversaryContext) -> SignatureSet {
    let set = context.signatures(of: context.members, over: vote)
    guard context.draw.chance(0.5), let borrowed = set.signatures.first else { return set }
    var seats = SeatSet()
    for index in 0..<context.members.count { seats.insert(Seat(index)) }
    let known = Dictionary(zip(set.seats, set.signatures)) { first, _ in first }
    return SignatureSet(seats: seats, signatures: seats.map { known[$0] ?? borrowed })
  }

  // MARK: Forging what others signed

  private func forged(_ body: ViewChangeBody, _ context: inout AdversaryContext) -> ViewChangeBody {
    guard let index = context.draw.pick(body.locks.indices) else {
      return ViewChangeBody(stable: body.stable.map { forged($0, &context) }, locks: [])
    }
    var locks = body.locks
    switch locks[index] {
    case .prepared(let certificate):
      let (epoch, view) = elsewhere(certificate.epoch, certificate.view, &context)
      locks[index] = .prepared(
        PreparedCertificate(
          header: certificate.header, epoch: epoch, view: view, proposal: certificate.proposal,
          prepares: forged(certificate.prepares, &context)))
    case .committed(let certificate, let header):
      locks[index] = .committed(forged(certificate, &context), header)
    }
    return ViewChangeBody(stable: body.stable, locks: locks)
  }

  private func forged(
    _ certificate: CommitCertificate, _ context: inout AdversaryContext
  ) -> CommitCertificate {
    let (epoch, view) = elsewhere(certificate.epoch, certificate.view, &context)
    return CommitCertificate(
      epoch: epoch, view: view, sequence: certificate.sequence, digest: certificate.digest,
      commits: forged(certificate.commits, &context))
  }

  private func forged(
    _ certificate: CheckpointCertificate, _ context: inout AdversaryContext
  ) -> CheckpointCertificate {
    let old = certificate.summary
    let summary = CheckpointSummary(
      sequence: old.sequence, lastBlock: old.lastBlock, timestamp: old.timestamp,
      applicationRoot: context.draw.chance(0.5) ? old.applicationRoot.madeUp : old.applicationRoot,
      systemRoot: old.systemRoot, epoch: old.epoch, members: old.members)
    return CheckpointCertificate(
      summary: summary, epoch: certificate.epoch,
      signatures: forged(certificate.signatures, &context))
  }

  /// The same epoch and view, or the next of either.
  private func elsewhere(
    _ epoch: Epoch, _ view: View, _ context: inout AdversaryContext
  ) -> (Epoch, View) {
    switch context.draw.integer(in: 0...3) {
    case 0: (epoch.next, view)
    case 1: (epoch, view.next)
    default: (epoch, view)
    }
  }

  private func forged(_ set: SignatureSet, _ context: inout AdversaryContext) -> SignatureSet {
    let seats = Array(set.seats)
    guard let index = context.draw.pick(seats.indices), set.signatures.count == seats.count else {
      return set
    }
    var signatures = set.signatures
    var kept = set.seats
    switch context.draw.integer(in: 0...2) {
    case 0:
      var bytes = signatures[index].bytes
      bytes[context.draw.integer(in: 0...bytes.count - 1)] ^= 1
      signatures[index] = Signature(bytes: bytes) ?? Signature()
    case 1:
      kept.remove(seats[index])
      signatures.remove(at: index)
    default:
      let other = Seat(context.draw.integer(in: 0...context.members.count - 1))
      signatures[index] = signatures[(index + 1) % signatures.count]
      if kept.insert(other) {
        let position = kept.prefix { $0 < other }.count
        signatures.insert(signatures[min(position, signatures.count - 1)], at: position)
      }
    }
    return SignatureSet(seats: kept, signatures: signatures)
  }
}
