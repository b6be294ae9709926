import Witan
import WitanDraw

/// Makes an edited value consistent again, so that it passes a receiver's first checks. It updates
/// the digests of the parts that have changed, and signs whatever the coalition has a key for.
/// Occasionally it skips a step on purpose, to test that the receiver notices.
///
/// The forger knows only how digests and signatures are computed, not what the messages mean.
struct Forger {
  let context: AdversaryContext
  /// The epoch that the receiver is in, if known. If that differs from the liar's epoch, the
  /// outermost statement is rewritten to name it.
  let receiversEpoch: Epoch?
  var draw: Draw
  /// Whether `signAsSender` has already found the outermost signed statement.
  var hasSender = false

  mutating func complete(_ part: inout WirePart, from original: WirePart) {
    repair(&part, from: original)
    signAsSender(&part)
  }

  // MARK: Digests

  /// Updates the digests and signatures in `part` wherever it differs from `original`. Children are
  /// repaired first, because the digests and signatures of outer parts depend on them.
  private mutating func repair(_ part: inout WirePart, from original: WirePart) {
    guard !part.hasSameContent(as: original), !part.children.isEmpty || part.shape == .list else {
      return
    }
    let indices = part.children.count == original.children.count ? part.children.indices : 0..<0
    for index in indices { repair(&part.children[index], from: original.children[index]) }
    if let old = Self.payload(of: original), let new = Self.payload(of: part), old != new,
      draw.chance(0.95)
    {
      replace(old, by: new, in: &part.children[0])
    }
    for index in indices where !part.children[index].hasSameContent(as: original.children[index]) {
      guard let old = Self.digest(of: original.children[index]),
        let new = Self.digest(of: part.children[index]), old != new, draw.chance(0.95)
      else { continue }
      for other in indices where other != index {
        replace(old, by: new, in: &part.children[other])
      }
    }
    // Make a signed statement name the digest of the body next to it. The loop above misses a
    // statement that was taken from another message, since it names neither the old body nor the
    // new.
    if part.children.count == 2,
      let named = part.children[0].value(as: SignedStatement.self)?.statement.digest,
      let body = Self.digest(of: part.children[1]), named != body, draw.chance(0.8)
    {
      replace(named, by: body, in: &part.children[0])
    }
    if let votes = original.value(as: SignatureSet.self), part.children.count > 1,
      part.decoded() == nil
    {
      // The edited set of signatures can't be decoded, because its list of signers (seats) must
      // match the number of signatures. Use the original set with one vote removed instead.
      return part = WirePart(withoutOneVote(votes))
    }
    if part.type == ObjectIdentifier(Reply.self) { return signReply(&part) }
    guard let value = part.decoded() else { return }
    part.value = value
    if draw.chance(0.9) { sign(&part) }
  }

  private mutating func replace(_ old: Digest, by new: Digest, in part: inout WirePart) {
    let before = part
    part.replace(WirePart(old), by: WirePart(new))
    repair(&part, from: before)
  }

  /// For a block or its compact form, the payload that its header must name.
  private static func payload(of part: WirePart) -> Digest? {
    guard part.value is Block || part.value is CompactBlock, part.children.count >= 3 else {
      return nil
    }
    let requests = part.children[1].children.compactMap {
      $0.value(as: Request.self)?.digest ?? (try? Digest(decoding: $0.bytes))
    }
    let endorsements = part.children[2].children.compactMap { $0.value(as: SignedStatement.self) }
    return Block.payload(of: requests, endorsements: endorsements)
  }

  /// The digest by which other parts refer to this one.
  private static func digest(of part: WirePart) -> Digest? {
    part.value(as: BlockHeader.self)?.digest ?? part.value(as: Membership.self)?.digest
      ?? part.value(as: CheckpointSummary.self)?.digest
      ?? (part.shape == .record ? part.value as? any StatementBody : nil)?.statementDigest
  }

  // MARK: Signatures

  private func key(of name: ReplicaID, in epoch: Epoch) -> Signer? {
    // An adversary that attacks after leaving the membership may use only the keys of others that
    // have left too. The coalition's remaining members count as correct until they leave.
    guard context.term == nil || context.coalition.former.contains(name) else { return nil }
    let known = context.verifier.members(of: epoch)?.members.first { $0.id == name }?.key
    return context.coalition.signers[name]?.first { $0.publicKey == known }
      ?? context.signer(of: name)
  }

  private func sign(_ statement: Statement, as name: ReplicaID) -> SignedStatement? {
    key(of: name, in: statement.epoch).map {
      statement.signed(by: name, with: $0, chain: context.chain)
    }
  }

  private mutating func sign(_ part: inout WirePart) {
    guard let own = context.signer(of: context.id) else { return }
    if let signed = part.value(as: SignedStatement.self) {
      part = WirePart(sign(signed.statement, as: signed.signer) ?? signed)
    } else if let request = part.value(as: Request.self), draw.chance(0.7) {
      // Don't sign a request that changes the members. The simulated store accepts that from any
      // key, so the liar could give the faulty members more power than the protocol tolerates.
      let members = KeyValueStore.Command.reconfigure([]).entry.key
      guard !request.operations.contains(where: { KeyValueStore.Command($0)?.entry.key == members })
      else { return }
      part = WirePart(
        Request(
          number: request.number, expiry: request.expiry, operations: Array(request.operations),
          signer: own, chain: context.chain))
    } else if let query = part.value(as: Query.self), draw.chance(0.7) {
      part = WirePart(
        Query(
          number: query.number, mode: query.mode, knownEpoch: query.knownEpoch,
          content: query.content, signer: own, chain: context.chain))
    } else if let (statement, votes) = part.certificate, draw.chance(0.3) {
      part.replace(WirePart(votes), by: WirePart(allVotes(for: statement)))
      part.value = part.decoded() ?? part.value
    }
  }

  /// Finds the first signed statement in `part`, and usually signs it again in the liar's own name.
  /// Sometimes the statement stays as it is, as if the liar relayed another replica's message.
  private mutating func signAsSender(_ part: inout WirePart) {
    guard let signed = part.value(as: SignedStatement.self) else {
      for index in part.children.indices where !hasSender { signAsSender(&part.children[index]) }
      return
    }
    hasSender = true
    let old = signed.statement
    let epoch = receiversEpoch == context.epoch ? old.epoch : receiversEpoch ?? old.epoch
    let statement = Statement(
      old.kind, epoch: epoch, view: old.view, sequence: old.sequence, digest: old.digest)
    if draw.chance(0.8), let own = sign(statement, as: context.id) { part = WirePart(own) }
  }

  private mutating func signReply(_ part: inout WirePart) {
    guard draw.chance(0.95), let signed = part.children.first?.value(as: SignedStatement.self),
      let signer = key(of: context.id, in: signed.statement.epoch)
    else { return }
    let statement = signed.statement
    let replies = Reply.signed(
      part.children.compactMap { $0.value(as: ReplyBody.self) }, epoch: statement.epoch,
      view: statement.view, sequence: statement.sequence, by: signed.signer, with: signer,
      chain: context.chain)
    if let reply = replies.first { part = WirePart(reply) }
  }

  /// Collects signatures for a certificate over `statement`: those that the coalition can make
  /// itself, and a random selection of the votes that it has recently heard.
  private mutating func allVotes(for statement: Statement) -> SignatureSet {
    let members = context.verifier.members(of: statement.epoch) ?? context.members
    let heard = context.coalition.heard.suffix(128).compactMap(\.signed).filter {
      $0.statement == statement && draw.chance(0.75)
    }
    return Self.set(
      of: members.members.enumerated().compactMap { seat, member in
        (sign(statement, as: member.id) ?? heard.first { $0.signer == member.id }).map {
          (Seat(seat), $0.signature)
        }
      })
  }

  private mutating func withoutOneVote(_ set: SignatureSet) -> SignatureSet {
    let dropped = draw.pick(Array(set.seats))
    return Self.set(of: zip(set.seats, set.signatures).filter { $0.0 != dropped })
  }

  private static func set(of votes: [(seat: Seat, signature: Signature)]) -> SignatureSet {
    var seats = SeatSet()
    for vote in votes { seats.insert(vote.seat) }
    return SignatureSet(seats: seats, signatures: votes.map(\.signature))
  }
}

extension WirePart {
  /// Decodes the part's current bytes, including any edits. Nil if they are no valid encoding.
  fileprivate func decoded() -> (any Canonical)? {
    try? (Swift.type(of: value) as? any Canonical.Type)?.init(decoding: encoded)
  }

  /// If this part is a certificate, the statement that a quorum supposedly signed, and the
  /// signatures.
  var certificate: (statement: Statement, votes: SignatureSet)? {
    value(as: CommitCertificate.self).map { ($0.statement, $0.commits) }
      ?? value(as: CheckpointCertificate.self).map { ($0.statement, $0.signatures) }
      ?? value(as: PreparedCertificate.self).map { ($0.statement(.prepare), $0.prepares) }
  }
}
