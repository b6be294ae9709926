import Witan
import WitanDraw

/// Floods its peers with every kind of message: votes for future views and sequence numbers,
/// proposals for views that it will lead, some of maximum size, queries, unsolicited answers, and
/// requests.
struct Flooder: Adversary {
  private static let period: Micros = .milliseconds(10)
  private static let atOnce = 16
  private var number: UInt64 = 0
  /// A request of maximum size. It is created once, and reused in all large proposals.
  private var bulk: Request?

  /// The kinds of message that replicas exchange.
  private static let kinds = StatementKind.allCases.filter { $0 != .reply && $0 != .answer }

  mutating func begin(_ context: inout AdversaryContext) { context.wake(after: Self.period) }

  mutating func wake(_ context: inout AdversaryContext) {
    for _ in 0..<Self.atOnce { say(&context) }
    number += 1
    let operation = KeyValueStore.Command.put(key: [1], value: [1])
    if let request = context.request(number, [operation.bytes]) { context.ask(request) }
    context.wake(after: Self.period)
  }

  private mutating func say(_ context: inout AdversaryContext) {
    let step = context.draw.integer(in: 0...255 as ClosedRange<UInt64>)
    guard let kind = context.draw.pick(Self.kinds) else { return }
    // Alternate between large and small proposals. Large ones exhaust a receiver's limit on bytes,
    // and small ones its limit on the number of blocks.
    let isBulky = kind == .prePrepare && number.isMultiple(of: 2)
    if isBulky, bulk == nil {
      let limit = Int(context.parameters.requestByteLimit) - Request.footprint(of: [[]])
      bulk = context.request(0, [[UInt8](repeating: 1, count: max(1, limit))])
    }
    if let message = Self.message(kind, step, context, bulk: isBulky ? bulk : nil) {
      context.pass(message)
    }
  }

  /// Makes up a message of the given kind. `step` determines how far its view or sequence number is
  /// ahead of the replica's. A block contains the request `bulk`, if one is given.
  static func message(
    _ kind: StatementKind, _ step: UInt64, _ context: AdversaryContext, bulk: Request? = nil
  ) -> Message? {
    switch kind {
    case .prePrepare, .block: matter(kind, step, bulk ?? context.request(0, [[1]]), context)
    case .viewChange, .newView, .decision, .manifest, .chunk: news(kind, step, context)
    default: word(kind, step, context)
    }
  }

  /// Makes up a pre-prepare or block message, up to two windows ahead. The block's parent is
  /// unknown, so a receiver can't validate the block, and has to keep it if it accepts the message.
  private static func matter(
    _ kind: StatementKind, _ step: UInt64, _ request: Request?, _ context: AdversaryContext
  ) -> Message? {
    let sequence = context.executed.advanced(by: step % (2 * context.parameters.window) + 1)
    let block = Block(
      height: sequence, previous: context.lastBlock.madeUp, proposer: context.id,
      timestamp: Timestamp(context.now),
      epoch: context.epoch, requests: request.map { [$0] } ?? [])
    let sealed = context.seal(kind, block, view: nextOwnView(step, context), sequence: sequence)
    return kind == .block ? sealed.map(Message.block) : sealed.map(Message.prePrepare)
  }

  /// One of the next views that the replica will lead. A larger `step` selects a later one.
  private static func nextOwnView(_ step: UInt64, _ context: AdversaryContext) -> View {
    let count = UInt64(context.members.count)
    let next = (1...count).lazy.map { context.view.advanced(by: $0) }.first { view in
      context.members[context.members.leader(of: view)].id == context.id
    }
    return (next ?? context.view).advanced(by: count * (step >> 6))
  }

  /// Makes up an unsolicited view-change, new-view, decision, or state transfer message (a manifest
  /// or a chunk).
  private static func news(
    _ kind: StatementKind, _ step: UInt64, _ context: AdversaryContext
  ) -> Message? {
    let stable = context.stableCheckpoint
    let base = stable?.sequence ?? 0
    switch kind {
    case .viewChange:
      let body = ViewChangeBody(stable: stable, locks: [])
      let view = context.view.advanced(by: step + 1)
      return context.seal(kind, body, view: view, sequence: base).map(Message.viewChange)
    case .newView:
      let body = NewViewBody(viewChanges: [], proposals: [])
      let view = nextOwnView(step, context)
      return context.seal(kind, body, view: view, sequence: base).map(Message.newView)
    case .decision:
      guard let decision = context.lastDecision else { return nil }
      return context.seal(kind, decision, sequence: decision.sequence).map(Message.decision)
    case .manifest:
      let body = Manifest(lineage: [], certificate: stable)
      return context.seal(kind, body, sequence: base).map(Message.manifest)
    default:
      let body = StateChunk(query: UInt64(step).encodedDigest, pages: [])
      return context.seal(kind, body, sequence: base).map(Message.chunk)
    }
  }

  /// Makes up one of the small messages: a vote, a query, a status or evidence.
  private static func word(
    _ kind: StatementKind, _ step: UInt64, _ context: AdversaryContext
  ) -> Message? {
    let sequence = context.executed.advanced(by: step)
    let digest = context.lastBlock.madeUp
    func vote(view: View) -> SignedStatement? {
      context.sign(
        Statement(kind, epoch: context.epoch, view: view, sequence: sequence, digest: digest))
    }
    switch kind {
    case .prepare: return vote(view: context.view.next).map(Message.prepare)
    case .commit: return vote(view: context.view.advanced(by: step)).map(Message.commit)
    case .checkpoint: return vote(view: 0).map(Message.checkpoint)
    case .endorsement: return vote(view: 0).map(Message.endorsement)
    case .fetchBlock: return vote(view: 0).map(Message.fetchBlock)
    case .evidence:
      let commit = Statement(.commit, epoch: context.epoch, sequence: sequence, digest: digest)
      guard let vote = context.sign(commit),
        let other = context.sign(commit.with(digest: digest.madeUp))
      else { return nil }
      return context.seal(kind, Evidence.conflict(vote, other)).map(Message.evidence)
    case .fetchViewChanges:
      let wanted = context.others.prefix(1).map { ViewChangeQuery.Name(signer: $0, digest: digest) }
      let body = ViewChangeQuery(wanted: wanted)
      return context.seal(kind, body, view: context.view).map(Message.fetchViewChanges)
    case .fetchRequests:
      return context.seal(
        kind, MissingRequests(indices: [0]), view: context.view, sequence: sequence
      )
      .map(Message.fetchRequests)
    case .feed:
      var everything = Feed.Subscription(received: 0, limit: SequenceNumber(.max))
      everything.isRepeated = true
      let key = context.members.seat(of: context.id).map { context.members[$0].key } ?? PublicKey()
      return context.seal(kind, Feed(.subscribe(everything), by: key)).map(Message.feed)
    case .fetchState:
      let query = StateQuery(knownEpoch: 0)
      return context.seal(kind, query).map(Message.fetchState)
    default:
      let body = StatusBody(isChangingView: true, stable: 0, held: 0)
      return context.seal(kind, body).map(Message.status)
    }
  }
}
