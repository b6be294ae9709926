import Testing
import WitanDraw
import WitanStore

@testable import Witan
@testable import WitanSimulation

/// Answers with valid signatures, for all three clients. The network has replaced its four keys
/// after block 100. The client knows that, and has seen block 200.
struct WrongAnswers {
  enum Expectation: String {
    case accepted, refused
    /// A lie may change only what doesn't matter. Then the client gets the true result.
    case harmless
  }

  enum Response {
    case replies([Reply])
    case answers([Answer], to: Query)
  }

  typealias Case = (name: String, expectation: Expectation, response: Response)

  static let seed = [UInt8](repeating: 99, count: 32)
  static let value = Array("blue".utf8)
  static let result = CallResult(value).encoded
  private static let row = KeyValueStore.values[Array("colour".utf8)]

  let genesis: Genesis
  let request: Request
  private(set) var change: [EpochChange] = []
  let client: Signer
  /// By epoch.
  private let keys: [[Signer]]
  private let members: [Membership]
  private let states: (old: StateMap, latest: StateMap)

  init() throws {
    func signer(_ byte: UInt8) throws -> Signer {
      Signer(try #require(Ed25519.SecretKey(seed: Array(repeating: byte, count: 32))))
    }
    client = try signer(Self.seed[0])
    keys = try [0..<4, 4..<8].map { try $0.map(signer) }
    members = try keys.map { keys in
      try Membership((0..<4).map { Member(id: ReplicaID(UInt32($0)), key: keys[$0].publicKey) })
    }
    var state = try Deployment(KeyValueStore()).state
    genesis = try Genesis(
      name: "lies", members: members[0].members, applicationName: KeyValueStore.settings.name,
      applicationRoot: state.mergedRoot)
    request = Request(
      number: 1, expiry: 1_000, operations: [[1]], signer: client, chain: genesis.digest)
    // Enough rows for several leaves.
    for byte in UInt8(2)...255 {
      state.put(KeyValueStore.values[[byte]].range.start, try CBOR.encode(Self.seed + Self.seed))
    }
    state.put(Row<Int>("secret", .private).range.start, [1])
    try state.commit()
    let old = state
    state.put(Self.row.range.start, try CBOR.encode(Self.value))
    try state.commit()
    states = (old, state)
    change = [
      EpochChange(certificate: try certify(old, at: 100, by: .retired), members: members[1])
    ]
  }

  // MARK: Cases

  func all() throws -> [Case] { try named() + derived() }

  /// A state that the retired keys certify for their own time.
  func forgedPast() throws -> Response { try read(.certified(since: 0), at: 50, by: .retired) }

  private func named() throws -> [Case] {
    let other = Request(
      number: 1, expiry: 1_000, operations: [[2]], signer: client, chain: genesis.digest)
    let (misspelt, hidden) = (Row<Int>("w", .public).question, Row<Int>("secret", .public).question)
    var cases: [Case] = []
    for (name, signers) in Signers.all {
      let expectation: Expectation = name == "a quorum" ? .accepted : .refused
      cases.append(("a call, by \(name)", expectation, .replies(replies(by: signers))))
      for mode in [Query.Mode.fast, .certified(since: 200), .attested(since: 200)] {
        cases.append(("a read, \(mode), by \(name)", expectation, try read(mode, by: signers)))
      }
    }
    let refused: KeyValuePairs<String, Response> = try [
      "a call in the retired keys' time": .replies(replies(at: 7, by: .retired)),
      "another call": .replies(replies(to: other)),
      "replies for different blocks": .replies(replies(at: 199).prefix(1) + replies().suffix(2)),
      "a stale state": read(in: states.old, at: 150),
      "a stale attested state": read(.attested(since: 200), in: states.old, at: 150),
      "a stale latest state": read(.fast, in: states.old, at: 150),
      "another range": read(proving: KeyValueStore.values[[255]].question),
      "another table": read(proving: misspelt),
      "an unknown table": read(of: misspelt, callingItEmpty: true),
      "a private table": read(of: hidden, callingItEmpty: true),
    ]
    return cases + refused.map { ($0, .refused, $1) }
  }

  /// The simulator's liar edits the other cases. It has all retired keys, and one present key.
  private func derived() throws -> [Case] {
    var draw = Draw(seed: 1)
    var hearsay = Hearsay()
    let originals = try named()
    for original in originals {
      switch original.response {
      case .replies(let all): for reply in all { hearsay.add(reply, of: .reply, &draw) }
      case .answers(let all, _): for answer in all { hearsay.add(answer, of: .answer, &draw) }
      }
    }
    let contexts = try (0..<4).map(context)
    func lies<Value: Canonical>(_ values: [Value], _ seed: UInt64) -> [Value] {
      zip(values, contexts).compactMap { value, context in
        var part = WirePart(value)
        Edit(seed: seed).apply(to: &part, from: hearsay)
        var forger = Forger(context: context, receiversEpoch: nil, draw: Draw(seed: seed))
        forger.complete(&part, from: WirePart(value))
        return try? Value(decoding: part.encoded)
      }
    }
    return originals.flatMap { name, expectation, response in
      (0..<(expectation == .accepted ? 40 : 4)).map { number in
        let lie: Response =
          switch response {
          case .replies(let all): .replies(lies(all, draw.next()))
          case .answers(let all, let query): .answers(lies(all, draw.next()), to: query)
          }
        return ("lie \(number) about \(name)", .harmless, lie)
      }
    }
  }

  private func context(of seat: Int) throws -> AdversaryContext {
    var coalition = Coalition()
    for (id, key) in keys[0].enumerated() { coalition.signers[ReplicaID(UInt32(id))] = [key] }
    coalition.signers[0]?.append(keys[1][0])
    let host = try Host(
      genesis: genesis, identity: ReplicaID(UInt32(seat)), signer: keys[0][seat],
      at: Moment(uptime: .zero, timeOfDay: 0), application: Deployment(KeyValueStore()))
    return AdversaryContext(
      machine: seat, replica: host.engine.replica, draw: Draw(seed: 1), homes: (0..<4).map { [$0] },
      now: 0, genesis: genesis, coalition: coalition)
  }

  // MARK: Signing

  private struct Signers {
    var seats = [0, 1, 2]
    var epoch: Epoch = 1
    /// The epoch whose keys they use.
    var keys = 1
    var chain: Digest?

    static let retired = Self(epoch: 0, keys: 0)
    static let all = [
      ("a quorum", Self()), ("too few", Self(seats: [0, 1])),
      ("one member twice", Self(seats: [0, 1, 1])), ("an old epoch", retired),
      ("retired keys in the new epoch", Self(keys: 0)), ("another network", Self(chain: .zero)),
    ]
  }

  private func sign<Value>(
    by signers: Signers, _ make: (ReplicaID, Signer, Digest) -> Value
  ) -> [Value] {
    signers.seats.map {
      make(ReplicaID(UInt32($0)), keys[signers.keys][$0], signers.chain ?? genesis.digest)
    }
  }

  private func replies(
    to other: Request? = nil, at block: SequenceNumber = 200, by signers: Signers = Signers()
  ) -> [Reply] {
    let body = ReplyBody(to: other ?? request, outcome: .result(Self.result))
    return sign(by: signers) {
      Reply.signed(
        [body], epoch: signers.epoch, view: 0, sequence: block, by: $0, with: $1, chain: $2)[0]
    }
  }

  private func certify(
    _ state: StateMap, at block: SequenceNumber, by signers: Signers
  ) throws -> CheckpointCertificate {
    let epoch = block < 100 ? 0 : 1
    let summary = CheckpointSummary(
      sequence: block, lastBlock: .zero, timestamp: 1, applicationRoot: try state.mergedRoot,
      systemRoot: .zero, epoch: Epoch(UInt64(epoch)), members: members[epoch].digest)
    let statement = Statement(
      .checkpoint, epoch: signers.epoch, view: 0, sequence: block, digest: summary.digest)
    var seats = SeatSet()
    for seat in signers.seats { seats.insert(Seat(seat)) }
    let votes = sign(by: signers) { statement.signed(by: $0, with: $1, chain: $2).signature }
    return CheckpointCertificate(
      summary: summary, epoch: signers.epoch,
      signatures: SignatureSet(seats: seats, signatures: Array(votes.prefix(seats.count))))
  }

  private func read(
    _ mode: Query.Mode = .certified(since: 200), of question: [UInt8] = row.question,
    proving other: [UInt8]? = nil, callingItEmpty: Bool = false, in state: StateMap? = nil,
    at block: SequenceNumber = 200, by signers: Signers = Signers()
  ) throws -> Response {
    let state = state ?? states.latest
    let query = Query(
      number: 1, mode: mode, knownEpoch: block < 100 ? 0 : 1, content: question, signer: client,
      chain: genesis.digest
    )
    let (result, pages) = try state.proving {
      try Deployment.certifiedAnswer(to: other ?? question, in: $0) ?? []
    }
    let proof = AnswerBody.Certification(
      certificate: try certify(state, at: block, by: signers), proof: pages.encoded)
    let hasProof = if case .certified = mode { true } else { false }
    let body = AnswerBody(
      client: client.publicKey, query: query.digest,
      outcome: .result(callingItEmpty ? CallResult(RowList()).encoded : result),
      certification: hasProof ? proof : nil)
    // A present member passes on the proof, whoever has signed its certificate.
    let senders = hasProof && block >= 100 ? Signers(seats: [0]) : signers
    let answers = sign(by: senders) {
      Answer(
        .answer, body, epoch: senders.epoch, view: 0, sequence: block, by: $0, with: $1, chain: $2)
    }
    return .answers(answers, to: query)
  }
}
