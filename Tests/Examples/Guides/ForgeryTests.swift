import Synchronization
import Testing
import WitanTesting

/// An adversary in a user's package can read and set each field of each kind of message.
struct ForgeryTests {
  @Test func `a message that is rebuilt from its public fields equals the original`() throws {
    let comparisons = Comparisons()
    let text = """
      blocks 40
      checkpoint 4
      followers 1
      loss 0.05
      adversary copyist on 0
      adversary double-voter on 6
      replicas 7
      100ms..4s partition 0-4,6|5
      1s..3s crash 1
      """
    let catalogue = Catalogue(adversaries: [.init("copyist", Copyist(comparisons: comparisons))])
    _ = try Trial(of: Scenario(parsing: text, in: catalogue))
    let (equal, different) = comparisons.kinds.withLock { ($0.equal, $0.different) }
    #expect(different == [])
    #expect(
      equal.isSuperset(of: [.prePrepare, .commit, .checkpoint, .viewChange, .status, .reply]))
  }
}

private final class Comparisons: Sendable {
  let kinds = Mutex<(equal: Set<StatementKind>, different: Set<StatementKind>)>(([], []))

  func add(_ kind: StatementKind, isEqual: Bool) {
    kinds.withLock { _ = isEqual ? $0.equal.insert(kind) : $0.different.insert(kind) }
  }
}

private struct Copyist: Adversary {
  let comparisons: Comparisons

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    if let signed = message.signed, signed.signer == context.id {
      comparisons.add(signed.statement.kind, isEqual: message.rebuilt(in: context) == message)
    }
    context.pass(message, to: audience)
  }

  mutating func replaceReply(_ reply: Reply, _ context: inout AdversaryContext) -> Reply? {
    let copy = context.reseal(reply, reply.body)
    comparisons.add(
      .reply, isEqual: copy.map { (try? context.verifier.verify($0)) != nil } ?? false)
    return copy
  }

  mutating func replaceAnswer(_ answer: Answer, _ context: inout AdversaryContext) -> Answer? {
    let old = answer.body
    let body = AnswerBody(
      client: old.client, query: old.query, outcome: old.outcome,
      lineage: old.lineage.map(\.rebuilt),
      certification: old.certification.map { .init(certificate: $0.certificate, proof: $0.proof) })
    comparisons.add(.answer, isEqual: context.reseal(answer, body) == answer)
    return answer
  }
}

extension Message {
  fileprivate func rebuilt(in context: AdversaryContext) -> Message? {
    func copy<Body>(_ sealed: Sealed<Body>, _ make: (Body) -> Body) -> Sealed<Body>? {
      context.reseal(sealed, make(sealed.body))
    }
    return switch self {
    case .prepare(let vote): context.sign(vote.statement).map(Message.prepare)
    case .commit(let vote): context.sign(vote.statement).map(Message.commit)
    case .checkpoint(let vote): context.sign(vote.statement).map(Message.checkpoint)
    case .endorsement(let vote): context.sign(vote.statement).map(Message.endorsement)
    case .fetchBlock(let query): context.sign(query.statement).map(Message.fetchBlock)
    case .prePrepare(let sealed): copy(sealed, \.rebuilt).map(Message.prePrepare)
    case .block(let sealed): copy(sealed, \.rebuilt).map(Message.block)
    case .compactPrePrepare(let sealed):
      // Only the whole block can be rebuilt.
      copy(sealed) { compact in
        let block = Block(compact.header, requests: compact.included)
        return block.header == compact.header ? .init(block, including: compact.included) : compact
      }.map(Message.compactPrePrepare)
    case .fetchRequests(let sealed):
      copy(sealed) { MissingRequests(indices: $0.indices) }.map(Message.fetchRequests)
    case .viewChange(let sealed):
      copy(sealed) { ViewChangeBody(stable: $0.stable?.rebuilt, locks: $0.locks.map(\.rebuilt)) }
        .map(Message.viewChange)
    case .newView(let sealed):
      copy(sealed) {
        NewViewBody(viewChanges: $0.viewChanges.map(\.rebuilt), proposals: $0.proposals)
      }
      .map(Message.newView)
    case .fetchViewChanges(let sealed):
      copy(sealed) { .init(wanted: $0.wanted.map { .init(signer: $0.signer, digest: $0.digest) }) }
        .map(Message.fetchViewChanges)
    case .status(let sealed): copy(sealed, \.rebuilt).map(Message.status)
    case .decision(let sealed):
      copy(sealed) { Decision(certificate: $0.certificate.rebuilt, block: $0.block) }
        .map(Message.decision)
    case .fetchState(let sealed):
      copy(sealed) { StateQuery(pages: $0.pages, knownEpoch: $0.knownEpoch) }.map(
        Message.fetchState)
    case .manifest(let sealed):
      copy(sealed) { Manifest(lineage: $0.lineage.map(\.rebuilt), certificate: $0.certificate) }
        .map(Message.manifest)
    case .chunk(let sealed):
      copy(sealed) { StateChunk(query: $0.query, pages: $0.pages.compactMap { .init($0.bytes) }) }
        .map(Message.chunk)
    case .evidence(let sealed): copy(sealed, \.self).map(Message.evidence)
    case .feed(let sealed): copy(sealed) { Feed($0.content, by: $0.key) }.map(Message.feed)
    case .request: self
    }
  }
}

extension Block {
  fileprivate init(_ header: BlockHeader, requests: [Request]) {
    self.init(
      height: header.height, previous: header.previous, proposer: header.proposer,
      timestamp: header.timestamp, epoch: header.epoch, requests: requests)
  }

  fileprivate var rebuilt: Block { Block(header, requests: requests) }
}

extension SignedStatement {
  fileprivate var rebuilt: Self { Self(statement: statement, signer: signer, signature: signature) }
}

extension SignatureSet {
  fileprivate var rebuilt: Self { Self(seats: seats, signatures: signatures) }
}

extension Lock {
  fileprivate var rebuilt: Self {
    switch self {
    case .committed(let certificate, let header): .committed(certificate.rebuilt, header)
    case .prepared(let old):
      .prepared(
        PreparedCertificate(
          header: old.header, epoch: old.epoch, view: old.view, proposal: old.proposal,
          prepares: old.prepares.rebuilt))
    }
  }
}

extension CommitCertificate {
  fileprivate var rebuilt: Self {
    Self(epoch: epoch, view: view, sequence: sequence, digest: digest, commits: commits.rebuilt)
  }
}

extension CheckpointCertificate {
  fileprivate var rebuilt: Self {
    let copy = CheckpointSummary(
      sequence: summary.sequence, lastBlock: summary.lastBlock, timestamp: summary.timestamp,
      applicationRoot: summary.applicationRoot, systemRoot: summary.systemRoot,
      epoch: summary.epoch, members: summary.members, plannedEnd: summary.plannedEnd)
    return Self(summary: copy, epoch: epoch, signatures: signatures.rebuilt)
  }
}

extension EpochChange {
  fileprivate var rebuilt: Self { Self(certificate: certificate.rebuilt, members: members) }
}

extension StatusBody {
  fileprivate var rebuilt: Self {
    Self(
      isChangingView: isChangingView, stable: stable, held: held, firstSeat: firstSeat,
      helpers: helpers,
      probe: Probe(nonce: probe.nonce, sentAt: probe.sentAt, isAnswer: probe.isAnswer),
      standing: standing, time: time, unheard: unheard)
  }
}
