import Witan
import WitanCrypto
import WitanSimulation

/// The adversary's messages: correct or not, they are always signed correctly.
extension ReplicaDriver {
  private var epoch: Epoch { replica.epoch }
  private var members: Membership { replica.currentMembers }
  private var peersInOffice: [Int] { Self.peers.filter { $0 < members.count } }

  /// One peer, or all of them for 0.
  private func seats(_ by: Int) -> [Int] { by == 0 ? Self.peers : [by] }

  /// The messages that a step delivers.
  mutating func messages(_ step: ReplicaStep) -> [Message] {
    switch step {
    case .propose(let proposal): propose(proposal)
    case .vote(let vote): votes(vote)
    case .checkpoint(let by, let state, let skew): checkpoints(by, state, skew)
    case .viewChange(let by, let view, let locks, let showsStable):
      viewChanges(by, view, locks, showsStable)
    case .newView(let view, let isByLeader, let dropped, let defect):
      newView(view, isByLeader, dropped, defect)
    case .status(let by, let view, let sequence, let held):
      [
        .status(
          network.seal(
            .status,
            StatusBody(
              isChangingView: held & 1 == 1, stable: SequenceNumber(UInt64(sequence) / 2),
              held: held),
            epoch: epoch, view: replica.view.stepped(view),
            sequence: SequenceNumber(UInt64(sequence)), by: max(1, by)))
      ]
    case .fetch(let by, let what, let index): [fetch(max(1, by), what, index)]
    case .decision(let index, let view): decision(index, view)
    case .manifest(let state, let height): [manifest(state, height)]
    case .chunk(let by, let index, let isCorrect): chunk(by, index, isCorrect)
    case .again(let index, _): (delivered + sent).fromEnd(index).map { [$0] } ?? []
    case .request, .query, .timer, .answers, .sync, .crash, .wait: []
    }
  }

  // MARK: Blocks

  private mutating func propose(_ proposal: ReplicaStep.Proposal) -> [Message] {
    let view = replica.view.stepped(proposal.view)
    let parent = blocks.fromEnd(proposal.parent)?.header
    let height = (parent?.height ?? 0).next.stepped(proposal.height)
    let leader = members.leader(of: view).index
    // The replica's own key isn't known: in its views another member proposes.
    let seat = proposal.isByLeader && leader != Self.target ? leader : 1 + (leader + 1) % 3
    guard seat < network.signers.count else { return [] }
    let requests = proposal.requests == 3 ? [] : (0...proposal.requests).map { freshRequest($0) }
    let block = Block(
      height: height, previous: parent?.digest ?? network.chain,
      proposer: ReplicaID(UInt32(seat)),
      timestamp: Timestamp(
        timestamp(after: Micros(parent?.timestamp ?? Timestamp(0)), proposal.time)), epoch: epoch,
      requests: requests)
    remember(block)
    let kind: StatementKind = proposal.isAnswer ? .block : .prePrepare
    let sealed = network.seal(kind, block, epoch: epoch, view: view, sequence: height, by: seat)
    return [proposal.isAnswer ? .block(sealed) : .prePrepare(sealed)]
  }

  private func timestamp(after earlier: Micros, _ time: Int) -> Micros {
    switch time {
    case 6: 0
    case 7: Micros(.max)
    default: earlier + Micros(UInt64(time))
    }
  }

  private mutating func freshRequest(_ client: Int) -> Request {
    requestCount += 1
    return network.request(
      client: client % 3, number: requestCount, operation: Int(requestCount % 7),
      after: replica.executed)
  }

  private func votes(_ vote: ReplicaStep.Vote) -> [Message] {
    guard let block = blocks.fromEnd(vote.block) else { return [] }
    let statement = Statement(
      vote.isCommit ? .commit : .prepare, epoch: epoch, view: replica.view.stepped(vote.view),
      sequence: block.header.height.stepped(vote.height), digest: block.digest)
    return seats(vote.by).map { seat in
      let signed = network.sign(statement, by: seat)
      return vote.isCommit ? .commit(signed) : .prepare(signed)
    }
  }

  private func decision(_ index: Int, _ view: Int) -> [Message] {
    guard let block = blocks.fromEnd(index) else { return [] }
    let certificate = network.committed(
      block.header, epoch: epoch, view: replica.view.stepped(view), by: peersInOffice)
    return [
      .decision(
        network.seal(
          .decision, Decision(certificate: certificate, block: block), epoch: epoch,
          view: certificate.view, sequence: certificate.sequence, by: 1))
    ]
  }

  // MARK: States

  /// Votes for one of the replica's own checkpoints: no other state has its root.
  private func checkpoints(_ by: Int, _ state: Int, _ skew: Int) -> [Message] {
    let own = sent.compactMap { message in
      if case .checkpoint(let signed) = message { signed.statement } else { nil }
    }
    guard let statement = own.fromEnd(state) else { return [] }
    let vote = Statement(
      .checkpoint, epoch: statement.epoch, sequence: statement.sequence.stepped(skew),
      digest: statement.digest)
    return seats(by).map { .checkpoint(network.sign(vote, by: $0)) }
  }

  private func manifest(_ state: Int, _ height: Int) -> Message {
    var certificate = state == 0 ? host.stableCheckpoint : nil
    if state > 1 || certificate == nil && state == 1 {
      let interval = network.genesis.parameters.checkpointInterval
      let last = UInt64.max / interval
      let count =
        height == 7 ? last : min(last, replica.executed.rawValue / interval + UInt64(height))
      let summary = network.summary(
        at: SequenceNumber(count * interval), after: blocks.last?.digest ?? network.chain,
        epoch: epoch,
        members: members)
      certificate = network.certificate(summary, by: peersInOffice)
    }
    return .manifest(
      network.seal(
        .manifest, Manifest(lineage: [], certificate: certificate), epoch: epoch,
        sequence: certificate?.sequence ?? 0, by: 1))
  }

  /// The answer to the replica's last query for pages, or to the one before. Unless `by` is 3, it
  /// comes from the peer that was asked.
  private func chunk(_ by: Int, _ index: Int, _ isCorrect: Bool) -> [Message] {
    guard let (query, peer) = pageQueries.fromEnd(index / 2) else { return [] }
    let forged = MemoryPages(TestNetwork.state.pages)
    var pages = query.body.pages.compactMap { forged.page($0) ?? disk.worker.pages.page($0) }
    if !isCorrect { pages += [TestNetwork.leaf(0)].compactMap(\.self) }
    let chunk = StateChunk(query: query.body.statementDigest, pages: pages)
    return [
      .chunk(
        network.seal(
          .chunk, chunk, epoch: epoch, sequence: query.statement.sequence, by: by == 3 ? 3 : peer))
    ]
  }

  private func fetch(_ by: Int, _ what: Int, _ index: Int) -> Message {
    switch what {
    case 0:
      let header = blocks.fromEnd(index)?.header
      return .fetchBlock(
        network.sign(
          Statement(
            .fetchBlock, epoch: epoch, view: replica.view, sequence: header?.height ?? 1,
            digest: header?.digest ?? .zero), by: by))
    case 1, 2:
      let summary = host.stableCheckpoint?.summary
      let root = index == 0 ? summary?.systemRoot : summary?.applicationRoot
      return .fetchState(
        network.seal(
          .fetchState, StateQuery(pages: what == 1 ? [] : [root ?? .zero], knownEpoch: 0),
          epoch: epoch,
          sequence: replica.stableSequence, by: by))
    default:
      let names = viewChanges.suffix(4).map {
        ViewChangeQuery.Name(signer: $0.signer, digest: $0.statement.digest)
      }
      return .fetchViewChanges(
        network.seal(
          .fetchViewChanges, ViewChangeQuery(wanted: names), epoch: epoch,
          view: viewChanges.last?.statement.view ?? replica.view, by: by))
    }
  }

  // MARK: Views

  private mutating func viewChanges(
    _ by: Int, _ view: Int, _ locks: Int, _ showsStable: Bool
  ) -> [Message] {
    let target: View =
      switch view {
      case 0: replica.view.next
      case 1: replica.view
      case 2: replica.view.advanced(by: 2)
      default: View(.max)
      }
    let stable = showsStable || epoch > 0 ? host.stableCheckpoint : nil
    var height = stable?.sequence ?? 0
    var shown: [Lock] = []
    for _ in 0..<locks {
      height = height.next
      guard let header = blocks.last(where: { $0.header.height == height })?.header else { break }
      shown.append(lock(on: header, in: target.previous, isDecided: locks == 3))
    }
    let body = ViewChangeBody(stable: stable, locks: shown)
    return seats(by).map { seat in
      let viewChange = network.seal(
        .viewChange, body, epoch: epoch, view: target, sequence: stable?.sequence ?? 0, by: seat)
      remember(viewChange)
      return .viewChange(viewChange)
    }
  }

  private func lock(on header: BlockHeader, in view: View, isDecided: Bool) -> Lock {
    if isDecided {
      return .committed(
        network.committed(header, epoch: epoch, view: view, by: peersInOffice), header)
    }
    let leader = members.leader(of: view).index
    var proposal: Signature?
    if leader == Self.target {
      // Only the replica's own proposal is valid in its view.
      let statement = header.statement(.prePrepare, epoch: epoch, view: view)
      let own = sent.compactMap(\.signed).first { $0.statement == statement }
      proposal = own?.signature ?? Signature()
    }
    return .prepared(
      network.prepared(
        header, epoch: epoch, view: view, leader: leader, proposal: proposal, by: peersInOffice))
  }

  private mutating func newView(
    _ delta: Int, _ isByLeader: Bool, _ dropped: Int, _ defect: Int
  ) -> [Message] {
    let view: View =
      delta == 0
      ? viewChanges.map(\.statement.view).filter { $0 != View(.max) }.max() ?? replica.view.next
      : delta == 1 ? replica.view : replica.view.next
    var named: [ViewChange] = []
    for viewChange in viewChanges.reversed()
    where viewChange.statement.view == view && viewChange.statement.epoch == epoch
      && !named.contains(where: { $0.signer == viewChange.signer })
    {
      named.append(viewChange)
    }
    if dropped == 3, !named.isEmpty { named.removeLast() }
    let leader = members.leader(of: view).index
    let seat = isByLeader && leader != Self.target ? leader : 1 + leader % 3
    guard seat < network.signers.count else { return [] }
    let selected = Selection(of: named, chain: network.chain)
    var proposals = network.proposals(of: selected.headers, epoch: epoch, view: view, by: seat)
    if defect == 7, !proposals.isEmpty { proposals.removeLast() }
    if defect == 6 { proposals.append(Signature()) }
    return [
      .newView(
        network.seal(
          .newView, NewViewBody(viewChanges: named.map(\.signed), proposals: proposals),
          epoch: epoch, view: view, sequence: defect == 5 ? selected.base.next : selected.base,
          by: seat))
    ]
  }
}

extension Array {
  /// The element at an offset from the end, or the first one when there are fewer.
  fileprivate func fromEnd(_ offset: Int) -> Element? {
    isEmpty ? nil : self[count - 1 - Swift.min(offset, count - 1)]
  }
}
