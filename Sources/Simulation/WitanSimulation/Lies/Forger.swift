import Witan
import WitanDraw

/// Makes an edited value consistent again: it updates the digests of what has changed, and signs
/// whatever the coalition has a key for. Now and then it leaves out a step, which the receiver must
/// notice.
///
/// It knows only how digests and signatures are made, and nothing of their meaning.
struct Forger {
  let context: AdversaryContext
  /// The epoch for the outermost statement, if the receiver is in another one.
  let receiversEpoch: Epoch?
  var draw: Draw
  /// Whether the outermost statement was signed.
  var hasSender = false

  mutating func complete(_ part: inout WirePart, from original: WirePart) {
    repair(&part, from: original)
    signAsSender(&part)
  }

  // MARK: Digests

  /// Works from the inside out.
  private mutating func repair(_ part: inout WirePart, from original: WirePart) {
    guard !part.hasSameContent(as: original), !part.children.isEmpty || part.shape == .list else {
      return
    }
    let indices = part.children.count == original.children.count ? part.children.indices : 0..<0
    for index in indices { repair(&part.children[index], from: original.children[index]) }
    for index in indices where !part.children[index].hasSameContent(as: original.children[index]) {
      guard let old = Self.digest(of: original.children[index]),
        let new = Self.digest(of: part.children[index]), old != new, draw.chance(0.95)
      else { continue }
      for other in indices where other != index {
        replace(old, by: new, in: &part.children[other])
      }
    }
    // A statement from another message names neither the old body nor the new one.
    if part.children.count == 2,
      let named = part.children[0].value(as: SignedStatement.self)?.statement.digest,
      let body = Self.digest(of: part.children[1]), named != body, draw.chance(0.8)
    {
      replace(named, by: body, in: &part.children[0])
    }
    if let votes = original.value(as: SignatureSet.self), part.children.count > 1,
      part.decoded() == nil
    {
      // The seats say how many signatures follow.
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

  /// The digest by which other parts refer to this one.
  private static func digest(of part: WirePart) -> Digest? {
    if part.type == ObjectIdentifier([Request].self) {
      return Block.payload(of: part.children.compactMap { $0.value(as: Request.self)?.digest })
    }
    if part.type == ObjectIdentifier([Digest].self) {
      return Block.payload(of: part.children.compactMap { try? Digest(decoding: $0.bytes) })
    }
    return part.value(as: BlockHeader.self)?.digest ?? part.value(as: Membership.self)?.digest
      ?? part.value(as: CheckpointSummary.self)?.digest
      ?? (part.shape == .record ? part.value as? any StatementBody : nil)?.statementDigest
  }

  // MARK: Signatures

  private func key(of name: ReplicaID, in epoch: Epoch) -> Signer? {
    // The coalition's other members are correct until they retire.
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
      // The simulated store lets any key choose the members, which would end the fault bound.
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

  /// Puts the liar's name under the first statement, unless it passes that on for another replica.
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

  /// The coalition's own votes, and some or all of those that it has heard.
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
  /// The value that the present bytes encode.
  fileprivate func decoded() -> (any Canonical)? {
    try? (Swift.type(of: value) as? any Canonical.Type)?.init(decoding: encoded)
  }

  /// What a certificate claims that a quorum has signed.
  var certificate: (statement: Statement, votes: SignatureSet)? {
    value(as: CommitCertificate.self).map { ($0.statement, $0.commits) }
      ?? value(as: CheckpointCertificate.self).map { ($0.statement, $0.signatures) }
      ?? value(as: PreparedCertificate.self).map { ($0.statement(.prepare), $0.prepares) }
  }
}
