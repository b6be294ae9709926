import Witan
import WitanGossip

/// A frame is a byte with its kind, and its content. There is one topic.
extension RollupValidator {
  /// An attestation. The proposer's own one carries the block's effects.
  struct Vote: CanonicalAsCBOR {
    let header: RollupHeader
    let proposer: PublicKey
    let signer: PublicKey
    let signature: Signature
    let effects: [UInt8]
  }

  enum Kind: UInt8 {
    case vote, control, transactions

    /// The bytes that a peer can have checked in a slot. Useful votes and duplicates are free.
    ///
    /// A correct peer must never reach this: it may forward two proposals and all votes of four
    /// slots, and faulty proposers can give each validator other ones.
    fileprivate var budget: Int { self == .vote ? 1 << 20 : 256 << 10 }
  }

  /// All peers subscribe. A peer that restarts unnoticed would not be told so.
  public mutating func connect(_ peer: ReplicaID, at now: Micros) {
    var control = GossipControl()
    control.subscriptions = [.init(0, isSubscribed: true)]
    route(.connected(peer.node, isOutbound: true), at: now)
    route(.received(.control(control), from: peer.node), at: now)
  }

  public mutating func disconnect(_ peer: ReplicaID, at now: Micros) {
    route(.disconnected(peer.node), at: now)
  }

  public var peers: Int { router.neighbours.count }

  public mutating func receive(_ frame: [UInt8], from peer: ReplicaID, at now: Micros) {
    guard frame.count <= 1 << 16, let kind = frame.first.flatMap(Kind.init),
      spent[Pair(peer, frame[0]), default: 0] < kind.budget
    else { return }
    if kind == .vote, let slot = unknownSlot(ofVote: frame, at: now) {
      charge(frame, to: peer)
      return early.append((frame, peer, slot))
    }
    if kind == .control { charge(frame, to: peer) }
    if kind != .control {
      route(
        .received(
          .message(.init(topic: 0, id: Self.id(of: frame), payload: frame)), from: peer.node),
        at: now)
    } else if let control: GossipControl = try? CBOR.decode(from: Array(frame.dropFirst())) {
      route(.received(.control(control), from: peer.node), at: now)
    }
  }

  /// The slot of a vote whose committee L1 hasn't shown yet. Until then, any key could claim to be
  /// its proposer, so the vote is neither counted nor forwarded.
  private func unknownSlot(ofVote frame: [UInt8], at now: Micros) -> SlotNumber? {
    let present = table.slot(at: now)
    guard committee(of: present.next) == nil,
      let slot = try? Vote(decoding: Array(frame.dropFirst())).header.slot,
      (present...present.next).contains(slot), committee(of: slot) == nil
    else { return nil }
    return slot
  }

  mutating func receiveEarlyVotes(at now: Micros) {
    for vote in exchange(&early, with: []) {
      if committee(of: vote.slot) == nil {
        early.append(vote)
      } else {
        receive(vote.frame, from: vote.peer, at: now)
      }
    }
  }

  private mutating func charge(_ frame: [UInt8], to peer: ReplicaID) {
    spent[Pair(peer, frame[0]), default: 0] += max(256, frame.count)
  }

  private static func id(of frame: [UInt8]) -> MessageID {
    MessageID(SHA256.hash(frame).bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) })
  }

  mutating func publish(_ kind: Kind, _ content: [UInt8], at now: Micros) {
    let frame = [kind.rawValue] + content
    route(.publish(0, Self.id(of: frame), frame), at: now)
  }

  mutating func vote(
    for header: RollupHeader, of proposer: PublicKey, effects: [UInt8], at now: Micros
  ) {
    let signed = RollupHeader.signedBytes(
      archive: header.archive, proposer: proposer, chain: state.chain)
    let vote = Vote(
      header: header, proposer: proposer, signer: signer.publicKey,
      signature: signed.withUnsafeBytes(signer.sign), effects: effects)
    rounds[header.slot]?.votes[vote.signer] = vote
    publish(.vote, vote.encoded, at: now)
  }

  mutating func route(_ input: GossipRouter<[UInt8]>.Input, at now: Micros) {
    var routed: [GossipRouter<[UInt8]>.Effect] = []
    router.handle(input, at: now, into: &routed)
    for effect in routed {
      switch effect {
      case .send(.message(let message), let peer):
        effects.append(.send(message.payload, to: peer.replica))
      case .send(.control(let control), let peer):
        effects.append(
          .send([Kind.control.rawValue] + ((try? CBOR.encode(control)) ?? []), to: peer.replica))
      case .deliver(let message, let peer):
        let isVote = message.payload[0] == Kind.vote.rawValue
        let content = Array(message.payload.dropFirst())
        let judgement = isVote ? admit(vote: content, at: now) : admit(transactions: content)
        route(.judged(message.id, judgement), at: now)
        if isVote, judgement == .accept {
          takePart(at: now)
        } else {
          charge(message.payload, to: peer.replica)
        }
      case .disconnect(let peer): route(.disconnected(peer), at: now)
      }
    }
  }

  // These reject only what no correct peer forwards, whatever its state.

  private mutating func admit(
    transactions bytes: [UInt8]
  ) -> GossipRouter<[UInt8]>.ValidationResult {
    let batch = RollupTransaction.all(in: bytes)
    guard batch.allSatisfy({ $0.isSigned(for: state.chain, state.scheme) }) else { return .reject }
    let fresh = batch.filter { (try? queue.add($0, in: state)) == true }
    guard fresh.isEmpty || fresh.count * RollupTransaction.size < bytes.count else {
      return .accept
    }
    // Forwarding old transactions would use up this validator's budget at its peers.
    unsent += fresh.prefix(max(0, TransactionQueue.limit - unsent.count))
    return .ignore
  }

  /// A second proposal is forwarded, so that no validator blames the members that received the
  /// other one.
  private mutating func admit(
    vote bytes: [UInt8], at now: Micros
  ) -> GossipRouter<[UInt8]>.ValidationResult {
    guard let vote = try? Vote(decoding: bytes) else { return .reject }
    let slot = vote.header.slot
    let present = table.slot(at: now)
    let isProposal = vote.signer == vote.proposer
    let first = rounds[slot]?.votes[vote.signer]
    let proposer = proposer(of: slot)
    let isSecond =
      isProposal && first?.signature != vote.signature
      && rounds[slot]?.equivocators.contains(vote.signer) == false
    guard (present.previous...present.next).contains(slot),
      committee(of: slot)?.members.contains(vote.signer) == true,
      first == nil || isSecond,
      proposer == vote.proposer
    else { return .ignore }
    let signed = RollupHeader.signedBytes(
      archive: vote.header.archive, proposer: vote.proposer, chain: state.chain)
    guard isProposal ? SHA256.hash(vote.effects) == vote.header.effects : vote.effects.isEmpty,
      signed.withUnsafeBytes({ state.scheme.verifies(vote.signature, of: $0, by: vote.signer) })
    else { return .reject }
    if first?.proposer == vote.proposer {
      rounds[slot]?.equivocators.insert(vote.signer)
    } else {
      rounds[slot, default: Round()].votes[vote.signer] = vote
    }
    return .accept
  }
}

extension ReplicaID {
  fileprivate var node: NodeIndex { NodeIndex(Int(rawValue)) }
}

extension NodeIndex {
  fileprivate var replica: ReplicaID { ReplicaID(UInt32(rawValue)) }
}
