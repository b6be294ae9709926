import Witan

/// Withholds blocks for which it has a prepared certificate.
///
/// Its replica is also a client. The leader sends a block with one of its requests to the smallest
/// possible quorum, and the coalition's votes for the block stay within the coalition, so that only
/// the coalition sees it prepared. From then on, its view-changes contain the certificate, which
/// forces each new leader to propose the block again; and it never sends the block. Its own replica
/// doesn't know the certificate, so that views led by the coalition begin with other blocks.
///
/// If clients pay deposits, its client withdraws its own in the block before: when the block is
/// proposed again, the request is no longer valid.
struct BlockWithholder: Adversary {
  private static let period: Micros = .milliseconds(500)
  private static let requests: UInt64 = 64
  private static let write = KeyValueStore.Command.put(key: Array("withheld".utf8), value: [1])
    .bytes
  private static let withdrawal = [
    KeyValueStore.Command.deposit.bytes, KeyValueStore.Command.withdraw.bytes,
  ]

  /// The certificate that its view-changes contain.
  private var certificate: PreparedCertificate?
  /// The latest withheld blocks.
  private var withheld: [Digest] = []
  private var number: UInt64 = 0

  mutating func begin(_ context: inout AdversaryContext) { context.wake(after: Self.period) }

  mutating func wake(_ context: inout AdversaryContext) {
    context.wake(after: Self.period)
    if !context.needsDeposit {
      ask([Self.write], &context)
    } else if context.isLeader {
      ask(Self.withdrawal, &context)
    }
  }

  /// Sends a request to its own replica only, which proposes or forwards it.
  private mutating func ask(_ operations: [[UInt8]], _ context: inout AdversaryContext) {
    guard number < Self.requests else { return }
    number += 1
    if let request = context.request(number, operations) {
      context.ask(request, of: .one(context.id))
    }
  }

  mutating func receives(_ message: Message, _ context: inout AdversaryContext) -> Bool {
    switch message {
    case .prePrepare(let proposal): record(proposal.body, context)
    case .prepare(let vote) where withheld.contains(vote.statement.digest):
      keepCertificate(of: vote.statement, context)
      return false
    default: break
    }
    return true
  }

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    switch message {
    case .prePrepare(let proposal):
      record(proposal.body, context)
      let isWithheld = withheld.contains(proposal.body.digest)
      context.pass(message, to: isWithheld ? audience.among(context.smallestQuorum) : audience)
      let isWithdrawal = proposal.body.requests.contains {
        $0.operations.elementsEqual(Self.withdrawal)
      }
      if isWithdrawal { ask([Self.write], &context) }
    case .prepare(let vote), .commit(let vote):
      let isWithheld = withheld.contains(vote.statement.digest)
      context.pass(message, to: isWithheld ? audience.among(context.partners) : audience)
      if isWithheld { keepCertificate(of: vote.statement, context) }
    case .viewChange(let viewChange) where viewChange.signer == context.id:
      if context.isLedByCoalition(viewChange.statement.view) { context.pass(message, to: audience) }
      context.sendToLeaders(demanding(viewChange, context))
    case .block, .decision: break
    // A correct leader might be rejected because of it.
    case .request(let request)
    where context.needsDeposit && context.coalition.hasKey(request.client): break
    default: context.pass(message, to: audience)
    }
  }

  private mutating func record(_ block: Block, _ context: AdversaryContext) {
    let isOwn = block.requests.contains { request in
      request.operations == [Self.write] && context.coalition.hasKey(request.client)
    }
    guard isOwn, !withheld.contains(block.digest) else { return }
    if withheld.count == 64 { withheld.removeFirst() }
    withheld.append(block.digest)
  }

  /// Keeps the first certificate until its sequence number is executed: later the others may have
  /// dropped the block.
  private mutating func keepCertificate(of vote: Statement, _ context: AdversaryContext) {
    if let old = certificate, old.epoch != context.epoch || old.header.height <= context.executed {
      certificate = nil
    }
    certificate = certificate ?? context.certificate(for: vote)
  }

  /// The same view-change with the certificate among its locks.
  private func demanding(_ viewChange: ViewChange, _ context: AdversaryContext) -> ViewChange {
    let base = viewChange.statement.sequence
    let locks = viewChange.body.locks
    guard let certificate, certificate.epoch == context.epoch, certificate.header.height > base,
      certificate.view < viewChange.statement.view
    else { return viewChange }
    let index = certificate.header.height.distance(after: base) - 1
    guard index <= UInt64(locks.count) else { return viewChange }
    let body = ViewChangeBody(
      stable: viewChange.body.stable, locks: locks.prefix(Int(index)) + [.prepared(certificate)])
    return context.reseal(viewChange, body) ?? viewChange
  }
}

extension Coalition {
  fileprivate func hasKey(_ key: PublicKey) -> Bool {
    signers.values.contains { $0.contains { $0.publicKey == key } }
  }
}

extension AdversaryContext {
  /// The members of its coalition, including itself.
  fileprivate var partners: NodeSet {
    NodeSet(
      members.members.filter { coalition.signers[$0.id] != nil }.map { Int($0.id.rawValue) })
  }

  /// The coalition and the first other members that complete a quorum.
  fileprivate var smallestQuorum: NodeSet {
    var nodes = partners
    var power = members.power(of: nodes.map { ReplicaID(UInt32($0)) })
    for member in members.members where !nodes.contains(Int(member.id.rawValue)) {
      guard !members.quorum.isReached(by: power) else { break }
      nodes.insert(Int(member.id.rawValue))
      power += member.power
    }
    return nodes
  }

  /// A prepared certificate for the block of a vote, if the coalition has enough prepares.
  fileprivate func certificate(for vote: Statement) -> PreparedCertificate? {
    let proposal = coalition.heard.lazy.compactMap { message -> Sealed<Block>? in
      guard case .prePrepare(let proposal) = message, proposal.statement.view == vote.view,
        proposal.body.digest == vote.digest
      else { return nil }
      return proposal
    }.first
    guard let proposal, vote.epoch == epoch else { return nil }
    var prepares: [SignedStatement] = []
    for case .prepare(let prepare) in coalition.heard
    where prepare.statement.digest == vote.digest && prepare.statement.view == vote.view {
      prepares.append(prepare)
    }
    return certificate(for: proposal, from: prepares)
  }
}
