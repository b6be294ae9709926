import Witan

/// An adversary that, as the leader, leaves all requests of every second client out of its blocks.
struct Censor: Adversary {
  private var clients: [PublicKey] = []
  private var askers: [Digest: PublicKey] = [:]

  /// The most requests whose clients are remembered. Further requests aren't censored.
  private static let limit = 65_536

  mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  ) -> Response? {
    switch (question, response) {
    case (.offer(let request), _) where askers.count < Self.limit:
      askers[request.digest] = request.client
      if !clients.contains(request.client) { clients.append(request.client) }
    case (.withdraw(let digests), _):
      for digest in digests { askers[digest] = nil }
    case (_, .assembled(let digests)?):
      return .assembled(digests.filter { !isCensored($0) })
    default: break
    }
    return response
  }

  private func isCensored(_ digest: Digest) -> Bool {
    guard let client = askers[digest], let index = clients.firstIndex(of: client) else {
      return false
    }
    return index.isMultiple(of: 2)
  }
}

/// Proposes invalid blocks: with requests that the application rejects, a timestamp in the future,
/// a wrong parent, an unsigned request, false claims, and so on.
struct InvalidProposer: Adversary {
  private var number: UInt64 = 0
  private var parentTime: Timestamp = 0

  mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  ) -> Response? {
    if case .execute(let execution) = question { parentTime = execution.header.timestamp }
    return response
  }

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    guard case .prePrepare(let proposal) = message, isWorthSpoiling(proposal.body, &context),
      let block = spoilt(proposal.body, &context), let other = context.reseal(proposal, block)
    else { return context.pass(message, to: audience) }
    vouch(for: other, to: audience, &context)
    let compact = context.reseal(proposal, CompactBlock(block, including: block.requests))
    let form = context.draw.chance(0.5) ? compact.map(Message.compactPrePrepare) : nil
    context.pass(form ?? .prePrepare(other), to: audience)
  }

  /// Decides at random whether to make this block invalid. An invalid block gets the leader
  /// replaced, so most blocks stay valid in order to reach later sequence numbers. The block after
  /// a checkpoint is spoilt more often, because its parent lies outside the window.
  private func isWorthSpoiling(_ block: Block, _ context: inout AdversaryContext) -> Bool {
    let parent = block.header.height.previous.rawValue
    return context.draw.chance(
      parent.isMultiple(of: context.parameters.checkpointInterval) ? 0.75 : 0.25)
  }

  /// Sends the coalition's commits for an invalid proposal. They must go out before the proposal
  /// itself, because a replica that rejects the proposal leaves the view and counts no later votes.
  private func vouch(
    for proposal: Sealed<Block>, to audience: Audience, _ context: inout AdversaryContext
  ) {
    let position = proposal.statement
    let commit = Statement(
      .commit, epoch: position.epoch, view: position.view, sequence: position.sequence,
      digest: proposal.body.digest)
    for member in context.members.members {
      if let vote = context.sign(commit, as: member.id) {
        context.pass(.commit(vote), to: audience)
      }
    }
  }

  private mutating func spoilt(_ block: Block, _ context: inout AdversaryContext) -> Block? {
    let header = block.header
    let maybeEmpty = context.draw.chance(0.5) ? block : block.with(requests: [])
    switch context.draw.integer(in: 0...9) {
    case 0: return maybeEmpty.with(timestamp: header.timestamp + .seconds(3_600))
    case 1: return maybeEmpty.with(previous: header.previous.madeUp)
    case 2: return block.with(requests: unsigned(block.requests))
    case 3: return block.with(requests: block.requests + block.requests.prefix(1))
    case 4: return maybeEmpty.with(timestamp: Timestamp(max(1, parentTime.rawValue) - 1))
    case 5: return maybeEmpty.with(proposer: context.others.first)
    case 6: return maybeEmpty.with(epoch: header.epoch.next)
    case 7 where !block.endorsements.isEmpty:
      return block.with(endorsements: context.draw.chance(0.5) ? [] : block.endorsements.dropLast())
    default:
      number += 1
      let operations =
        context.application.workload.invalidOperations(number, context)
      let limit = max(1, Int(context.parameters.blockRequestLimit))
      return context.request(number, operations).map {
        block.with(requests: block.requests.prefix(limit - 1) + [$0])
      }
    }
  }

  private func unsigned(_ requests: [Request]) -> [Request] {
    guard let first = requests.first else { return [] }
    let other = Request(
      client: first.client, number: first.number.addingReportingOverflow(1).partialValue,
      expiry: first.expiry, operations: Array(first.operations), signature: first.signature)
    return [other] + requests.dropFirst()
  }
}

/// Rejects valid blocks and accepts invalid ones.
struct WrongVerdicts: Adversary {
  mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  ) -> Response? {
    guard case .validated(let digest, let verdict)? = response else { return response }
    let forgery = InvalidBlockError(code: 666, "the verdict was bought")
    return .validated(digest, verdict == .valid ? .invalid(forgery) : .valid)
  }
}

/// An adversary that, as the leader, withholds the first proposal of its view, and fills the rest
/// of the window with blocks of many tiny operations. The blocks don't link to a known parent, so
/// replicas hold them in memory without validating them.
struct WindowFiller: Adversary {
  /// The most bytes in a request of this attack. Larger blocks take too long to simulate.
  private static let byteLimit: UInt32 = 1 << 14

  private var filled: (epoch: Epoch, view: View)?

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    guard case .prePrepare(let proposal) = message else {
      return context.pass(message, to: audience)
    }
    let position = proposal.statement
    guard filled?.epoch != position.epoch || filled?.view != position.view else { return }
    filled = (position.epoch, position.view)
    // Choose at random between two sizes: enough one-byte operations for their bytes alone to reach
    // the limit, or only enough for their memory, including the overhead of each, to reach it.
    let limit = Int(min(context.parameters.requestByteLimit, Self.byteLimit))
    let count = context.draw.chance(0.5) ? limit : (limit - 256) / 65
    let operations = [[UInt8]](repeating: [0], count: min(max(1, count), Bounds.operations))
    guard let request = context.request(1, operations) else { return }
    for step in 1..<context.parameters.window {
      let height = position.sequence.advanced(by: step)
      let block = Block(
        height: height, previous: .zero, proposer: context.id,
        timestamp: proposal.body.header.timestamp, epoch: position.epoch, requests: [request])
      if let sealed = context.seal(.prePrepare, block, view: position.view, sequence: height) {
        context.pass(.prePrepare(sealed))
      }
    }
  }
}

/// An adversary that censors clients, and ends each epoch as early as possible by changing its own
/// voting power. A new epoch restarts the leader's turn, the time limit after which a censoring
/// leader would be replaced.
struct EpochChurner: Adversary {
  /// All voting powers are multiplied by this factor once, so that changing the adversary's power
  /// by one doesn't take the faulty members beyond the fault bound.
  private static let scale: UInt64 = 1 << 24

  private var censor = Censor()
  private var changed: Epoch?

  mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  ) -> Response? {
    if case .offer(let request) = question,
      request.client == context.signer(of: context.id)?.publicKey
    {
      return response
    }
    if case .execute = question, changed != context.epoch { changePower(&context) }
    return censor.answer(question, honestly: response, &context)
  }

  private mutating func changePower(_ context: inout AdversaryContext) {
    changed = context.epoch
    let members = context.members.members
    // A new member has no voting power until it has fetched the state, so there is none to change.
    guard !members.contains(where: { $0.id == context.id && $0.power == 0 }) else { return }
    let factor = members.allSatisfy { $0.power.rawValue < Self.scale } ? Self.scale : 1
    let next = members.map { member in
      var power = member.power.rawValue * factor
      if member.id == context.id { power = power.isMultiple(of: 2) ? power - 1 : power + 1 }
      return Member(id: member.id, key: member.key, power: VotingPower(power))
    }
    let operation = KeyValueStore.Command.reconfigure(next).bytes
    if let request = context.request(context.epoch.rawValue + 1, [operation]) {
      context.ask(request, of: .one(context.id))
    }
  }
}
