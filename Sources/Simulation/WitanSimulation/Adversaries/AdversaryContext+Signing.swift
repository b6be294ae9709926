import Witan

extension AdversaryContext {
  /// Applies `change` to a message's statement (its epoch, view, sequence number and digest), and
  /// signs the result. A message with a body keeps the digest of that body. Returns nil for a
  /// client's request, which has no statement.
  func restate(_ message: Message, _ change: (Statement) -> Statement) -> Message? {
    guard let signed = message.signed else { return nil }
    let statement = change(signed.statement)
    func reseal<Body>(_ sealed: Sealed<Body>) -> Sealed<Body>? {
      seal(
        statement.kind, sealed.body, epoch: statement.epoch, view: statement.view,
        sequence: statement.sequence)
    }
    return switch message {
    case .prepare: sign(statement).map(Message.prepare)
    case .commit: sign(statement).map(Message.commit)
    case .checkpoint: sign(statement).map(Message.checkpoint)
    case .endorsement: sign(statement).map(Message.endorsement)
    case .fetchBlock: sign(statement).map(Message.fetchBlock)
    case .prePrepare(let sealed): reseal(sealed).map(Message.prePrepare)
    case .compactPrePrepare(let sealed): reseal(sealed).map(Message.compactPrePrepare)
    case .fetchRequests(let sealed): reseal(sealed).map(Message.fetchRequests)
    case .block(let sealed): reseal(sealed).map(Message.block)
    case .viewChange(let sealed): reseal(sealed).map(Message.viewChange)
    case .newView(let sealed): reseal(sealed).map(Message.newView)
    case .fetchViewChanges(let sealed): reseal(sealed).map(Message.fetchViewChanges)
    case .status(let sealed): reseal(sealed).map(Message.status)
    case .decision(let sealed): reseal(sealed).map(Message.decision)
    case .fetchState(let sealed): reseal(sealed).map(Message.fetchState)
    case .manifest(let sealed): reseal(sealed).map(Message.manifest)
    case .chunk(let sealed): reseal(sealed).map(Message.chunk)
    case .evidence(let sealed): reseal(sealed).map(Message.evidence)
    case .feed(let sealed): reseal(sealed).map(Message.feed)
    case .request: nil
    }
  }

  /// Replaces the digest in a vote or a request for a block, so that it refers to another block or
  /// state, and signs the result. Returns nil for a message with a body.
  func restate(_ message: Message, about digest: Digest) -> Message? {
    switch message {
    case .prepare, .commit, .checkpoint, .fetchBlock, .endorsement:
      restate(message) { $0.with(digest: digest) }
    default: nil
    }
  }

  /// Signs a statement in the name of each member whose key the coalition has. If `names` is given,
  /// only those members sign.
  func signatures(
    of members: Membership, over statement: Statement, by names: Set<ReplicaID>? = nil
  ) -> SignatureSet {
    var seats = SeatSet()
    var signatures: [Signature] = []
    for (index, member) in members.members.enumerated() {
      guard names?.contains(member.id) ?? true, let signed = sign(statement, as: member.id) else {
        continue
      }
      seats.insert(Seat(index))
      signatures.append(signed.signature)
    }
    return SignatureSet(seats: seats, signatures: signatures)
  }

  /// Signs a different body with the kind, epoch, view and sequence number of `sealed`.
  public func reseal<Body>(_ sealed: Sealed<some StatementBody>, _ body: Body) -> Sealed<Body>? {
    let statement = sealed.statement
    return seal(
      statement.kind, body, epoch: statement.epoch, view: statement.view,
      sequence: statement.sequence)
  }

  /// Signs a different body with the epoch, view and sequence number of a reply.
  public func reseal(_ reply: Reply, _ body: ReplyBody) -> Reply? {
    let statement = reply.statement
    return signer(of: id).flatMap {
      Reply.signed(
        [body], epoch: statement.epoch, view: statement.view, sequence: statement.sequence, by: id,
        with: $0, chain: chain
      ).first
    }
  }
}

extension Statement {
  func with(
    epoch: Epoch? = nil, view: View? = nil, sequence: SequenceNumber? = nil,
    digest: Digest? = nil
  ) -> Statement {
    Statement(
      kind, epoch: epoch ?? self.epoch, view: view ?? self.view,
      sequence: sequence ?? self.sequence, digest: digest ?? self.digest)
  }
}

extension Digest {
  /// A fake digest, derived from this one, that names no real block or state. It is deterministic,
  /// so all members of a coalition make up the same digest.
  var madeUp: Digest { SHA256.hash(bytes) }
}

extension Block {
  /// A block with other fields. New requests keep the endorsements that this block has for them.
  func with(
    previous: Digest? = nil, proposer: ReplicaID? = nil, timestamp: Timestamp? = nil,
    epoch: Epoch? = nil, requests: [Request]? = nil, endorsements: [SignedStatement]? = nil
  ) -> Block {
    let kept = requests.map { Set($0.map(\.digest)) }
    return Block(
      height: header.height, previous: previous ?? header.previous,
      proposer: proposer ?? header.proposer, timestamp: timestamp ?? header.timestamp,
      epoch: epoch ?? header.epoch, requests: requests ?? self.requests,
      endorsements: endorsements
        ?? self.endorsements.filter { kept?.contains($0.statement.digest) ?? true })
  }

  /// Whether the header commits to the block's requests and endorsements.
  var matchesHeader: Bool { with().digest == digest }
}
