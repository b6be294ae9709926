import Witan
import WitanCrypto

/// Valid examples of all values, with correct signatures and all optional parts.
enum Example {
  static let network = TestNetwork.four

  /// A chain in which each block has one write and one change of members.
  static let blocks: [Block] = {
    var blocks: [Block] = []
    for height in UInt64(1)...3 {
      let requests = [2, 5].enumerated().map { client, operation in
        network.request(client: client, number: height, operation: operation, after: 0)
      }
      blocks.append(
        Block(
          height: SequenceNumber(height), previous: blocks.last?.digest ?? network.chain,
          proposer: 0, timestamp: Timestamp(height), epoch: 0, requests: requests))
    }
    return blocks
  }()

  /// The first block, with a quorum's endorsements of its first request.
  private static let endorsed = Block(
    height: 1, previous: network.chain, proposer: 0, timestamp: 1, epoch: 0,
    requests: blocks[0].requests,
    endorsements: (0...2).map { vote(.endorsement, for: blocks[0].requests[0].digest, by: $0) })

  // MARK: Certificates

  /// A checkpoint after the first block.
  static let stable = network.certificate(
    network.summary(at: 1, after: blocks[0].digest), by: [0, 1, 2])

  /// The end of the first epoch. The members stay the same.
  static let change = EpochChange(
    certificate: network.certificate(
      network.summary(at: 3, after: blocks[2].digest, epoch: 1), in: 0, by: [0, 1, 2]),
    members: network.members)

  static let decision = Decision(
    certificate: network.committed(blocks[0].header, view: 0, by: [0, 1, 2]), block: blocks[0])

  /// Locks on the blocks after the checkpoint.
  static let locks: [Lock] = [
    .prepared(network.prepared(blocks[1].header, view: 1, by: [0, 1, 2])),
    .committed(network.committed(blocks[2].header, view: 1, by: [1, 2, 3]), blocks[2].header),
  ]

  // MARK: States

  static let pageQuery = StateQuery(pages: TestNetwork.state.pages.map(\.digest), knownEpoch: 0)
  static let chunk = StateChunk(query: pageQuery.statementDigest, pages: TestNetwork.state.pages)

  // MARK: Messages between replicas

  private static func vote(
    _ kind: StatementKind, for digest: Digest, by seat: Int
  ) -> SignedStatement {
    network.sign(Statement(kind, epoch: 0, sequence: 1, digest: digest), by: seat)
  }

  private static func leaving(_ seat: Int) -> ViewChange {
    network.seal(
      .viewChange, ViewChangeBody(stable: stable, locks: locks), view: 2, sequence: 1, by: seat)
  }

  private static let proposal = network.seal(.prePrepare, blocks[0], sequence: 1, by: 0)

  /// A new-view that proposes the locked blocks again.
  private static let newView: NewView = {
    let body = NewViewBody(
      viewChanges: [0, 1, 3].map { leaving($0).signed },
      proposals: network.proposals(of: blocks[1...].map(\.header), view: 2, by: 2))
    return network.seal(.newView, body, view: 2, sequence: 1, by: 2)
  }()

  /// A message of each kind.
  static var messages: [Message] {
    let digest = blocks[0].digest
    let named = newView.body.viewChanges.map {
      ViewChangeQuery.Name(signer: $0.signer, digest: $0.statement.digest)
    }
    return [
      .prePrepare(proposal),
      .prepare(vote(.prepare, for: digest, by: 1)),
      .commit(vote(.commit, for: digest, by: 2)),
      .checkpoint(vote(.checkpoint, for: stable.summary.digest, by: 3)),
      .viewChange(leaving(3)),
      .newView(newView),
      .status(
        network.seal(
          .status, StatusBody(isChangingView: true, stable: 1, held: 5), view: 2, sequence: 3,
          by: 1)),
      .fetchBlock(vote(.fetchBlock, for: digest, by: 1)),
      .endorsement(vote(.endorsement, for: digest, by: 1)),
      .fetchViewChanges(
        network.seal(.fetchViewChanges, ViewChangeQuery(wanted: named), view: 2, by: 1)),
      .compactPrePrepare(
        network.seal(
          .prePrepare, CompactBlock(endorsed, including: endorsed.requests), sequence: 1, by: 0)),
      .prePrepare(network.seal(.prePrepare, endorsed, sequence: 1, by: 0)),
      .fetchRequests(
        network.seal(.fetchRequests, MissingRequests(indices: [0]), sequence: 1, by: 1)),
      .block(network.seal(.block, blocks[0], sequence: 1, by: 2)),
      .decision(network.seal(.decision, decision, sequence: 1, by: 2)),
      .feed(
        network.seal(
          .feed, Feed(.subscribe(.init(received: 0, limit: 9)), by: network.signers[2].publicKey),
          by: 2)),
      .fetchState(
        network.seal(
          .fetchState, pageQuery, sequence: 1, by: 3)),
      .manifest(
        network.seal(
          .manifest, Manifest(lineage: [change], certificate: change.certificate), sequence: 3,
          by: 0)),
      .chunk(network.seal(.chunk, chunk, sequence: 1, by: 0)),
      .request(blocks[0].requests[0]),
    ]
  }

  /// Equivocation, and a view-change that omits a block to which its signer committed.
  static var evidence: [Evidence] {
    let commit = vote(.commit, for: blocks[0].digest, by: 2)
    return [
      .conflict(commit, vote(.commit, for: blocks[1].digest, by: 2)),
      .omission(
        commit: commit,
        viewChange: network.seal(
          .viewChange, ViewChangeBody(stable: nil, locks: []), view: 1, by: 2)),
    ]
  }

  // MARK: Journal

  static var checkpoint: CheckpointRecord {
    get throws(FormatError) {
      try CheckpointRecord(of: change.certificate.summary, before: change.members)
    }
  }

  /// A record of each kind.
  static var records: [Journal.Record] {
    get throws(FormatError) {
      [
        .preparing(ViewID(1, in: 0)), .block(blocks[0]), .viewChange(leaving(3)),
        .opened(newView),
        .locked(locks[0]), .decided(decision.certificate), .leftView(leaving(0)),
        .checkpoint(try checkpoint), .stable(stable), .epoch(change),
      ]
    }
  }

  static var history: [HistoryRecord] {
    [
      .header(network: network.chain, HistoryPosition(startOf: network.genesis)), .block(decision),
      .checkpoint(stable), .epoch(change), .gap(upTo: 9),
    ]
  }

  // MARK: Clients

  static let query = Query(
    number: 8, mode: .certified(since: 2), knownEpoch: 0, content: [1, 2],
    signer: network.client(0),
    chain: network.chain)

  static var replies: [Reply] {
    let bodies = [Outcome.result([4, 5, 6]), .refused(.expired)].map { outcome in
      ReplyBody(
        to: Request(
          number: 1, expiry: 9, operations: [[1]], signer: network.client(0), chain: .zero),
        outcome: outcome)
    }
    return Reply.signed(
      bodies, epoch: 0, view: 1, sequence: 3, by: 2, with: network.signers[2], chain: network.chain)
  }

  /// A certified answer.
  static var answer: Answer {
    network.seal(
      .answer,
      AnswerBody(
        client: network.client(0).publicKey, query: change.members.digest, outcome: .result([1]),
        lineage: [change],
        certification: .init(certificate: change.certificate, proof: [3, 2, 1])),
      sequence: 3, by: 2)
  }
}
