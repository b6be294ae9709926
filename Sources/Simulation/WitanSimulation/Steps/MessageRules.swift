import Witan

/// Checks a message that a correct replica's `Verifier` has accepted: each signature that the
/// replica relies on must be genuine, and the message's parts must be consistent. These rules share
/// no code with `Verifier`, so that they can find its mistakes.
struct MessageRules {
  private let receiver: Host
  private let genesis: Genesis
  private let scheme: SignatureScheme
  /// The certified changes of members that the message itself carries. They name the members of
  /// epochs that the receiver doesn't know yet.
  private var lineage: [EpochChange] = []
  private(set) var broken: String?

  init(
    _ message: Message, from sender: ReplicaID, to receiver: Host, in genesis: Genesis,
    scheme: SignatureScheme
  ) {
    self.receiver = receiver
    self.genesis = genesis
    self.scheme = scheme
    if case .manifest(let manifest) = message { lineage = manifest.body.lineage }
    if case .feed(let feed) = message { lineage = feed.body.manifest?.lineage ?? [] }
    demand(
      message.signed?.signer ?? sender == sender || message.mayBeRelayed,
      "only its signer may send it")
    WirePart(message).visit { check($0, in: message) }
    switch message {
    case .prePrepare(let proposal):
      check(proposal.signed, proposing: proposal.body.header, with: proposal.body.requests)
      check(
        proposal.body.endorsements, of: proposal.body.requests.map(\.digest),
        in: proposal.statement.epoch)
    case .compactPrePrepare(let proposal):
      check(proposal.signed, proposing: proposal.body.header, with: proposal.body.included)
      check(proposal.body.endorsements, of: proposal.body.digests, in: proposal.statement.epoch)
    case .viewChange(let change): check(change)
    case .newView(let newView): check(newView)
    case .decision(let decision): check(decision.body.certificate, of: decision.body.block.header)
    case .feed(let feed):
      if case .decision(let decision) = feed.body.content {
        check(decision.certificate, of: decision.block.header)
      }
    default: break
    }
  }

  private mutating func demand(_ isSo: Bool, _ rule: @autoclosure () -> String) {
    if !isSo, broken == nil { broken = rule() }
  }

  private func members(of epoch: Epoch) -> Membership? {
    receiver.verifier.members(of: epoch)
      ?? lineage.first { $0.certificate.summary.epoch == epoch }?.members
  }

  private func leader(of statement: Statement) -> ReplicaID? {
    members(of: statement.epoch).map { $0[$0.leader(of: statement.view)].id }
  }

  private func parameters(of epoch: Epoch) -> Parameters {
    members(of: epoch)?.parameters ?? genesis.parameters
  }

  // MARK: Signatures and digests, wherever they are

  private mutating func check(_ part: WirePart, in message: Message) {
    if case .feed(let feed) = message, let signed = part.value(as: SignedStatement.self),
      signed == feed.signed
    {
      demand(
        signed.statement.isSigned(
          signed.signature, by: feed.body.key, chain: genesis.digest, scheme: scheme),
        "the key in a feed has signed it")
    } else if let signed = part.value(as: SignedStatement.self) {
      // Two exceptions apply to the rule that the signer is a member of the statement's epoch. A
      // new member may ask for help in an earlier epoch, signing with its key of the latest one.
      // And a message that carries changes of members may come from an unknown epoch, because those
      // changes have their own certificates.
      let isNewcomer =
        (message.kind == .status || message.kind == .fetchState)
        && isSigned(signed, in: receiver.verifier.latestEpoch)
      let isStranger =
        !lineage.isEmpty && receiver.verifier.members(of: signed.statement.epoch) == nil
      demand(
        isSigned(signed) || isNewcomer || isStranger,
        "\(signed.signer) has signed its \(signed.statement.kind)")
    }
    if part.children.count == 2, let signed = part.children[0].value(as: SignedStatement.self),
      let body = part.children[1].value as? any StatementBody
    {
      demand(signed.statement.digest == body.statementDigest, "the statement covers the body")
    }
    // Evidence quotes what its culprit has signed, which may well be invalid, so the remaining
    // rules don't apply to its parts.
    guard message.kind != .evidence else { return }
    if let request = part.value(as: Request.self) {
      demand(
        request.isSigned(chain: genesis.digest, scheme: scheme),
        "its client has signed each request")
    } else if let block = part.value(as: Block.self) {
      demand(
        block.matchesHeader, "the header covers the requests")
    } else if let change = part.value(as: EpochChange.self) {
      demand(
        change.certificate.endsEpoch && change.certificate.summary.members == change.members.digest,
        "the end of an epoch names the next members")
    } else if let state = part.value(as: CheckpointCertificate.self),
      state.endsEpoch && message.kind == .viewChange || members(of: state.epoch) == nil
    {
      // The signatures of this certificate aren't checked: its signers are unknown, or it ends an
      // epoch and is quoted in a view-change. Instead, it must match the state with which the
      // receiver knows that the epoch began, unless the receiver started from a trusted checkpoint.
      let known =
        state.endsEpoch ? receiver.change(to: state.summary.epoch)?.certificate.summary : nil
      demand(
        known ?? state.summary == state.summary || receiver.trusted != nil,
        "the epoch began with this state")
    } else if let (statement, votes) = part.certificate {
      check(votes, for: statement, proposal: part.value(as: PreparedCertificate.self))
    }
  }

  private func isSigned(_ signed: SignedStatement, in epoch: Epoch? = nil) -> Bool {
    members(of: epoch ?? signed.statement.epoch)?.members.contains {
      $0.id == signed.signer
        && signed.statement.isSigned(
          signed.signature, by: $0.key, chain: genesis.digest, scheme: scheme)
    } ?? false
  }

  private mutating func check(
    _ votes: SignatureSet, for statement: Statement, proposal: PreparedCertificate?
  ) {
    let all = members(of: statement.epoch)?.members ?? []
    var signed = zip(votes.seats, votes.signatures).map { seat, signature in
      SignedStatement(
        statement: statement, signer: seat.index < all.count ? all[seat.index].id : ReplicaID(.max),
        signature: signature)
    }
    if let proposal, let leader = leader(of: statement) {
      signed.append(
        SignedStatement(
          statement: proposal.statement(.prePrepare), signer: leader, signature: proposal.proposal))
    }
    demand(signed.allSatisfy { isSigned($0) }, "each \(statement.kind) of a certificate is signed")
    demandQuorum(of: signed, in: statement.epoch)
    let end = receiver.change(to: statement.epoch.next)?.certificate.sequence
    demand(
      statement.sequence <= end ?? statement.sequence,
      "a certificate lies within its signers' epoch")
  }

  private mutating func demandQuorum(of signed: [SignedStatement], in epoch: Epoch) {
    demand(members(of: epoch)?.hasQuorum(signed.map(\.signer)) == true, "the signers are a quorum")
  }

  // MARK: Parts that belong together

  private mutating func check(
    _ proposal: SignedStatement, proposing header: BlockHeader, with requests: [Request]
  ) {
    let limits = parameters(of: header.epoch)
    demand(proposal.signer == leader(of: proposal.statement), "only the leader proposes")
    demand(
      header.height == proposal.statement.sequence && header.epoch == proposal.statement.epoch
        && header.proposer == proposal.signer, "a block names its own place and proposer")
    demand(Set(requests.map(\.digest)).count == requests.count, "a block has no request twice")
    demand(
      requests.count <= limits.blockRequestLimit
        && requests.map(\.footprint).reduce(0, +) <= limits.blockByteLimit
        && requests.allSatisfy { $0.footprint <= limits.requestByteLimit },
      "a block is within the limits")
  }

  private mutating func check(
    _ endorsements: [SignedStatement], of requests: [Digest], in epoch: Epoch
  ) {
    demand(
      endorsements.count <= max(1_024, members(of: epoch)?.count ?? 0),
      "a block is within the limits")
    let groups = Dictionary(grouping: endorsements, by: \.statement.digest)
    for (request, signed) in groups.sorted(by: { $0.key < $1.key }) {
      demand(requests.contains(request), "a block has endorsements only of its own requests")
      demand(
        signed.allSatisfy { $0.statement.kind == .endorsement && $0.statement.epoch == epoch },
        "a block has only endorsements of its epoch")
      demand(Set(signed.map(\.signer)).count == signed.count, "a block has no endorsement twice")
      demandQuorum(of: signed, in: epoch)
    }
  }

  private mutating func check(_ certificate: CommitCertificate, of header: BlockHeader) {
    demand(
      certificate.digest == header.digest && certificate.sequence == header.height,
      "a decision is for its block")
  }

  private mutating func check(_ change: ViewChange) {
    let statement = change.statement
    let stable = change.body.stable?.summary
    demand(
      stable?.sequence ?? 0 == statement.sequence && stable?.epoch ?? 0 == statement.epoch,
      "a view-change names its checkpoint")
    demand(
      change.body.locks.count <= parameters(of: statement.epoch).window, "locks fit the window")
    for (offset, lock) in zip(UInt64(1)..., change.body.locks) {
      demand(lock.header.height == statement.sequence.advanced(by: offset), "locks have no gaps")
      demand(
        lock.epoch == statement.epoch && lock.view < statement.view,
        "locks are of earlier views of the epoch")
      if case .committed(let certificate, let header) = lock { check(certificate, of: header) }
    }
  }

  private mutating func check(_ newView: NewView) {
    let statement = newView.statement
    let changes = newView.body.viewChanges.map(\.statement)
    demand(newView.signer == leader(of: statement), "only the leader opens a view")
    demand(
      changes.allSatisfy {
        $0.kind == .viewChange && $0.epoch == statement.epoch && $0.view == statement.view
      }, "a new-view names view-changes for its view")
    demand(
      changes.map(\.sequence).max() == statement.sequence, "a view begins at the highest checkpoint"
    )
    demandQuorum(of: newView.body.viewChanges, in: statement.epoch)
  }
}

/// Counts voting power for the checkers, independently of the engine's own code for quorums.
extension Membership {
  private func weight(of names: [ReplicaID]? = nil) -> UInt64 {
    members.reduce(0) { $0 + (names?.contains($1.id) ?? true ? $1.power.rawValue : 0) }
  }

  func hasQuorum(_ names: [ReplicaID]) -> Bool { isQuorum(weight(of: names), of: weight()) }

  func hasCorrectMember(_ names: [ReplicaID]) -> Bool { weight(of: names) > (weight() - 1) / 3 }
}
