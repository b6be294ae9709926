import WitanCrypto
import WitanStore

@testable import Witan

extension GoldenVector {
  static let all: [GoldenVector] = (try? Fixture()).map { $0.all } ?? []

  /// One true message of each kind, and the store's network in which they are valid.
  static func messages(realScheme: SignatureScheme?) throws -> (Network, [Message]) {
    let fixture = try Fixture(realScheme: realScheme, application: Deployment(KeyValueStore()))
    let vectors = fixture.all.filter { $0.name.hasPrefix("message-") }
    return (fixture.network, try vectors.map { try Message(decoding: $0.bytes) })
  }

  private struct Fixture {
    let network: Network
    let blocks: [Block]
    let next: Membership
    /// The pages of a state with two entries.
    let pages: [Page]

    init(realScheme: SignatureScheme? = nil, application: Deployment? = nil) throws {
      var parameters = Parameters()
      parameters.checkpointInterval = 1
      parameters.epochLength = 4
      network = try Network(
        parameters: parameters, name: "golden", seed: 0x601d, timestamp: 500,
        realScheme: realScheme, application: application)
      blocks = network.blocks(3)
      next = try Membership([
        network.member(1), network.member(2), network.member(3, power: 3), network.member(9),
      ])
      var state = StateMap()
      try state.apply([.init([1, 2], [3]), .init([1, 4], [5, 6])])
      pages = try state.proving { try $0.value(of: [1, 2]) }.proof.pages
    }

    var all: [GoldenVector] {
      votes + proposals + viewChanges + transfers + clients + tunnel + certificates + records
        + evidence + foundations
    }

    private func message(_ name: String, _ about: String, _ message: Message) -> GoldenVector {
      let verifier = network.verifier
      return GoldenVector(name, about, message) { changed in
        // No epoch lists a follower's key. Its connection authenticates its ID.
        if case .feed(let feed) = message {
          _ = try verifier.verify(changed, from: feed.signer)
        } else {
          _ = try verifier.verify(changed)
        }
      }
    }

    private func certificate<Value: Canonical & Equatable>(
      _ name: String, _ about: String, _ value: Value,
      fault: @escaping @Sendable (Value, Verifier) -> CertificateError?
    ) -> GoldenVector {
      let verifier = network.verifier
      return GoldenVector(name, about, value) {
        if let fault = fault($0, verifier) { throw fault }
      }
    }

    private var stable: CheckpointCertificate {
      network.certificate(network.summary(after: blocks[0].header))
    }
    private var change: EpochChange { network.change(to: next, at: 4) }
    private var viewChange: ViewChange {
      network.viewChange(
        to: 2, by: 3, stable: stable,
        locks: [
          network.lock(blocks[1], view: 1),
          .committed(network.committed(blocks[2].header, view: 1), blocks[2].header),
        ])
    }
    private var newView: NewView {
      network.newView(
        2,
        from: [
          network.viewChange(to: 2, by: 0), network.viewChange(to: 2, by: 1, stable: stable),
          viewChange,
        ])
    }
    private var decision: Decision {
      Decision(certificate: network.committed(blocks[0].header), block: blocks[0])
    }
    private var checkpoint: CheckpointRecord {
      CheckpointRecord(summary: change.certificate.summary, nextMembers: next)
    }

    private var votes: [GoldenVector] {
      let digest = blocks[0].digest
      return [
        message(
          "message-prepare", "A vote for a proposal",
          .prepare(network.vote(.prepare, for: digest, by: 1))),
        message(
          "message-commit", "A vote to decide", .commit(network.vote(.commit, for: digest, by: 2))),
        message(
          "message-checkpoint", "A vote for a state",
          .checkpoint(network.vote(.checkpoint, for: stable.summary.digest, by: 3))),
        message(
          "message-endorsement", "The claims of a request are proved",
          .endorsement(network.vote(.endorsement, for: digest, by: 1))),
        message(
          "message-fetch-block", "Asks for a block",
          .fetchBlock(network.vote(.fetchBlock, for: digest, by: 1))),
        GoldenVector(
          "statement", "A signed statement by itself", network.vote(.commit, for: digest, by: 2)),
      ]
    }

    private var endorsed: Block {
      let request = network.request()
      return network.block(
        requests: [request],
        endorsements: (0...2).map { network.vote(.endorsement, for: request.digest, by: $0) })
    }

    private var proposals: [GoldenVector] {
      [
        message(
          "message-pre-prepare", "The leader's proposal of a block",
          .prePrepare(network.proposal(blocks[0]))),
        message(
          "message-endorsed-pre-prepare", "A proposal of a request with a quorum's endorsements",
          .prePrepare(network.proposal(endorsed))),
        message(
          "message-compact-pre-prepare", "The same with the digests of its requests",
          .compactPrePrepare(
            network.seal(.prePrepare, CompactBlock(endorsed, including: []), at: 1, by: 0))),
        message(
          "message-fetch-requests", "Asks the leader for requests of its proposal",
          .fetchRequests(network.seal(.fetchRequests, MissingRequests(indices: [0]), at: 1, by: 2))),
        message(
          "message-block", "A block that was asked for",
          .block(network.seal(.block, blocks[0], view: 1, at: 1, by: 2))),
        message(
          "message-decision", "A decided block",
          .decision(network.seal(.decision, decision, view: 1, at: 1, by: 2))),
        message(
          "message-feed", "A decided block for a follower",
          .feed(
            network.seal(
              .feed, Feed(.decision(decision), by: network.genesis.members[Seat(2)].key), at: 1,
              by: 2))),
        GoldenVector("block", "A block of one request", blocks[1]),
        GoldenVector("block-header", "A block's header", blocks[1].header),
      ]
    }

    private var viewChanges: [GoldenVector] {
      [
        message(
          "message-view-change", "Leaving a view, with a checkpoint and two locks",
          .viewChange(viewChange)),
        message("message-new-view", "Opening a view with two proposals", .newView(newView)),
        message(
          "message-fetch-view-changes", "Asks for view-changes that a new-view names",
          .fetchViewChanges(
            network.seal(
              .fetchViewChanges,
              ViewChangeQuery(
                wanted: [
                  ViewChangeQuery.Name(signer: 0, digest: SHA256.hash([1])),
                  ViewChangeQuery.Name(signer: 3, digest: viewChange.statement.digest),
                ]), view: 2, by: 1))),
        message(
          "message-status", "Where a replica stands",
          .status(
            network.seal(
              .status, StatusBody(isChangingView: true, stable: 1, held: 5), view: 2, at: 3, by: 1))
        ),
      ]
    }

    private var transfers: [GoldenVector] {
      let query = StateQuery(pages: pages.map(\.digest), knownEpoch: 1)
      return [
        message(
          "message-fetch-manifest", "Asks for the latest checkpoint",
          .fetchState(
            network.seal(.fetchState, StateQuery(knownEpoch: 0), view: 1, by: 3))),
        message(
          "message-fetch-chunk", "Asks for pages of a state",
          .fetchState(
            network.seal(
              .fetchState, query, at: 4, by: 3))),
        message(
          "message-manifest", "A checkpoint, and one change of members that leads to it",
          .manifest(
            network.seal(
              .manifest, Manifest(lineage: [change], certificate: change.certificate), at: 4, by: 0)
          )),
        message(
          "message-chunk", "Pages of a state",
          .chunk(
            network.seal(
              .chunk,
              StateChunk(
                query: query.statementDigest, pages: pages), at: 4, by: 0))),
      ]
    }

    private var clients: [GoldenVector] {
      let verifier = network.verifier
      let members = network.members
      func query(_ name: String, _ about: String, _ mode: Query.Mode) -> GoldenVector {
        GoldenVector(
          name, about,
          Query(
            number: 8, mode: mode, knownEpoch: 1, content: [1, 2], signer: network.client(0),
            chain: network.chain)
        ) { _ = try verifier.verify($0) }
      }
      @Sendable func check(_ signed: SignedStatement) throws {
        guard let seat = members.seat(of: signed.signer),
          signed.statement.isSigned(
            signed.signature, by: members[seat].key, chain: verifier.chain,
            scheme: verifier.scheme)
        else { throw MessageError.badSignature }
      }
      func answer(_ name: String, _ about: String, _ body: AnswerBody) -> GoldenVector {
        GoldenVector(
          name, about, network.seal(.answer, body, view: 1, at: 3, by: 2)
        ) { try check($0.signed) }
      }
      let client = network.client(0).publicKey
      let replies = Reply.signed(
        [.result([4, 5, 6]), .refused(.expired)].enumerated().map { number, outcome in
          ReplyBody(
            to: Request(
              client: client, number: UInt64(number + 1), expiry: 9, operations: [[1]],
              signature: Signature()), outcome: outcome)
        }, epoch: 0, view: 1, sequence: 3, by: 2, with: network.signer(2), chain: network.chain)
      func refusal(_ name: String, _ about: String, _ body: ReplyBody) -> GoldenVector {
        let replies = Reply.signed(
          [body], epoch: 0, view: 1, sequence: 3, by: 2, with: network.signer(2),
          chain: network.chain)
        return GoldenVector(name, about, replies[0]) { try check($0.signed) }
      }
      let request = network.request(Request.number(serial: 7, in: 5))
      return [
        message("message-request", "A request, passed on", .request(network.request())),
        GoldenVector("request", "A client's request", network.request()) {
          _ = try verifier.verify($0)
        },
        GoldenVector("request-in-session", "A request in session 5", request) {
          _ = try verifier.verify($0)
        },
        refusal(
          "reply-stale", "A refusal with the key's highest serial",
          ReplyBody(stale: request, after: 9)),
        refusal(
          "reply-declined", "A refusal with the application's reason",
          ReplyBody(declining: request, reason: "a claim is false", isFinal: true)),
        query("query-attested", "A question to a quorum about a checkpoint", .attested(since: 2)),
        query("query-fast", "A question about the latest state", .fast),
        query("query-certified", "A question about a certified state", .certified(since: 2)),
        GoldenVector("reply-result", "What a request gave", replies[0]) { try check($0.signed) },
        GoldenVector("reply-refusal", "Why a request wasn't served", replies[1]) {
          try check($0.signed)
        },
        answer(
          "answer-fast", "An answer without proof",
          AnswerBody(client: client, query: SHA256.hash([8]), outcome: .result([1]))),
        answer(
          "answer-certified", "An answer with proof",
          AnswerBody(
            client: client, query: SHA256.hash([8]), outcome: .result([1]), lineage: [change],
            certification: .init(certificate: change.certificate, proof: [3, 2, 1]))),
      ]
    }

    private var tunnel: [GoldenVector] {
      let response = CallResponse([4, 5], toQuestion: [1, 2, 3])
      let frames: [(name: String, about: String, frame: TunnelFrame)] = [
        (
          "hello", "A client's first frame to its node",
          .hello(network.client(0).publicKey, network.request().signature)
        ),
        (
          "forward", "A call for a node to pass on",
          .forward([1, 2, 3], to: [0, 2], .organisation)
        ),
        ("call", "A call that a node passes on", .call([1, 2, 3], .gateway)),
        ("response", "A member's response to that node", .response(response, .gateway)),
        ("forwarded", "A response that the node passes on", .forwarded([4, 5], from: 2)),
        ("refused", "The node doesn't forward for this client", .refused),
      ]
      return frames.map { GoldenVector("tunnel-\($0.name)", $0.about, $0.frame) }
    }

    private var certificates: [GoldenVector] {
      let header = blocks[0].header
      let lockProblem: @Sendable (Lock, Verifier) -> CertificateError? = { lock, verifier in
        guard let members = verifier.members(of: lock.epoch) else {
          return .unknownEpoch(lock.epoch)
        }
        return lock.validationError(
          members: members, chain: verifier.chain, scheme: verifier.scheme)
      }
      return [
        certificate(
          "certificate-prepared", "Proof that a block was prepared", network.prepared(header)
        ) { lockProblem(.prepared($0), $1) },
        certificate(
          "certificate-commit", "Proof that a block was decided", network.committed(header)
        ) { $1.validationError(of: $0) },
        certificate(
          "certificate-checkpoint", "Proof of a state", stable
        ) { $1.validationError(of: $0) },
        certificate(
          "lock-prepared", "A lock on a prepared block", network.lock(blocks[0]),
          fault: lockProblem),
        certificate(
          "lock-committed", "A lock on a decided block",
          Lock.committed(network.committed(header), header), fault: lockProblem),
        GoldenVector("checkpoint-summary", "A state, as digests", stable.summary),
        certificate("epoch-change", "From one epoch to the next", change) {
          $1.validationError(of: $0)
        },
      ]
    }

    private var records: [GoldenVector] {
      func record(_ name: String, _ about: String, _ record: Journal.Record) -> GoldenVector {
        GoldenVector("record-" + name, "In the journal: " + about, record)
      }
      return [
        record("preparing", "the view of new prepares", .preparing(ViewID(2, in: 1))),
        record("block", "a block that was fetched", .block(blocks[0])),
        record("view-change", "what the view that opens rests on", .viewChange(viewChange)),
        record("opened", "what opened the view", .opened(newView)),
        record("locked", "a lock", .locked(network.lock(blocks[0]))),
        record("decided", "a decision", .decided(network.committed(blocks[0].header))),
        record("left-view", "leaving a view", .leftView(viewChange)),
        record("checkpoint", "the own state", .checkpoint(checkpoint)),
        record("stable", "a certified state", .stable(stable)),
        record("epoch", "an epoch that began", .epoch(change)),
      ]
    }

    private var evidence: [GoldenVector] {
      let verifier = network.verifier
      let conflict = Evidence.conflict(
        network.vote(.commit, for: blocks[0].digest, by: 2),
        network.vote(.commit, for: blocks[1].digest, by: 2))
      return [
        message(
          "message-evidence", "Shows others proof of a fault",
          .evidence(network.seal(.evidence, conflict, by: 1))),
        GoldenVector(
          "evidence-conflict", "Two commits where a correct replica makes one", conflict
        ) { try $0.verify(by: verifier) },
        GoldenVector(
          "evidence-omission", "A view-change that hides what its signer committed",
          Evidence.omission(
            commit: network.vote(.commit, for: blocks[1].digest, at: 2, by: 2),
            viewChange: network.viewChange(to: 1, by: 2))
        ) { try $0.verify(by: verifier) },
        GoldenVector(
          "evidence-overstay", "A vote after the end of its signer's term",
          Evidence.overstay(
            vote: network.vote(.commit, for: blocks[0].digest, at: 65, by: 2),
            end: network.vote(
              .checkpoint, for: change.certificate.summary.digest, at: change.certificate.sequence,
              by: 2),
            state: change.certificate.summary)
        ) { try $0.verify(by: verifier) },
      ]
    }

    private var foundations: [GoldenVector] {
      [
        GoldenVector("genesis", "What a network begins with", network.genesis),
        GoldenVector("membership", "The members of an epoch", next),
        GoldenVector("parameters", "What all replicas agree on beforehand", Parameters()),
      ]
    }
  }
}
