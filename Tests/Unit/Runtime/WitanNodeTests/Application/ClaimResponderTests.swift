import Testing
import Witan
import WitanCrypto
import WitanLedger
import WitanProofs

@testable import WitanClient
@testable import WitanNode
@testable import WitanNodeProofs
@testable import WitanSystem

@Suite(.timeLimit(.minutes(2))) struct ClaimResponderTests {
  private static let holds = "(declare-const x Int)(assert (> x 1))(assert (< x 1))"
  private static let fails = "(declare-const x Int)(assert (> x 1))"

  private let authority = SimulatedAuthority(seed: 6)
  private let genesis: Genesis
  private let first: Ledger

  init() throws {
    var ledgerGenesis = LedgerGenesis()
    ledgerGenesis.economy.fees = .free
    ledgerGenesis.seats = (0..<4).map { index in
      let key = SimulatedAuthority(seed: 6).signer(UInt64(index)).publicKey
      return .init(id: ReplicaID(UInt32(index)), key: key, owner: key, stake: .tokens(10_000))
    }
    first = try Ledger(ledgerGenesis)
    genesis = try Genesis(
      name: "aside", members: ledgerGenesis.members, applicationName: first.applicationName,
      applicationRoot: first.root)
  }

  private func ledger(_ adjudicator: some Adjudicator) throws -> Ledger {
    var ledger = first
    ledger.network = Ledger.Network(
      genesis: genesis, scheme: .simulated(authority), adjudicator: adjudicator)
    return ledger
  }

  /// A ledger behind a claim responder.
  private struct HostedLedger {
    var ledger: HostedApplication<Ledger>
    var claims: ClaimResponder
    let wakes: ConditionLock<Int>
    var waiting: Int { claims.waiting }

    mutating func respond(to question: Question) -> Response? {
      claims.respond(to: question) { ledger.respondAsQuorum(to: $0) }
    }

    mutating func resume() -> [Response] {
      claims.resume { ledger.respondAsQuorum(to: $0) }
    }

    /// Waits for all rulings and returns the responses.
    mutating func finish(_ perform: (inout Self) -> Void = { _ in }) -> [Response] {
      var responses: [Response] = []
      while waiting > 0 {
        wakes.take()
        responses += resume()
        perform(&self)
      }
      return responses
    }

    /// The requests that the application would propose now.
    mutating func assembled() -> [Digest] {
      guard case .assembled(let digests)? = respond(to: .assemble(count: 9, bytes: 1 << 20)) else {
        return []
      }
      return digests
    }
  }

  private func host(
    _ isolation: ProofPool.Isolation = .none, lanes: Int = 1
  ) throws -> HostedLedger { try host(PendingRulings(ProofPool(isolation, lanes: lanes))) }

  private func host(_ pending: PendingRulings) throws -> HostedLedger {
    let wakes = ConditionLock(0)
    return HostedLedger(
      ledger: HostedApplication(try ledger(pending)),
      claims: ClaimResponder(pending) { wakes.enter { $0 += 1 } }, wakes: wakes)
  }

  private func expectDelay(_ response: Response?) { #expect(response == nil, "it has to wait") }

  private func operation(_ number: Int, _ script: String, by author: UInt64 = 20) throws
    -> LedgerOperation
  {
    let claim = try Claim(
      "claim \(number)", script: Array("\(script) ; \(number)".utf8), budget: 100_000)
    return .prove(SignedClaim(claim, author: authority.signer(author), chain: genesis.digest))
  }

  private func request(_ number: UInt64, _ operations: [LedgerOperation], by client: UInt64 = 20)
    -> Request
  {
    Request(
      number: number, expiry: 1_000, operations: operations.map(\.encoded),
      signer: authority.signer(client), chain: genesis.digest)
  }

  private func block(_ requests: [Request]) -> Block {
    Block(height: 1, previous: .zero, proposer: 0, timestamp: 1, epoch: 0, requests: requests)
  }

  /// Evidence that a vote for a block was wrong. It is false if the block is valid.
  private func denunciation(_ block: Block, _ places: [Int]) -> LedgerOperation {
    let vote = Statement(.prepare, epoch: 0, view: 0, sequence: 1, digest: block.digest)
      .signed(by: 1, with: authority.signer(1), chain: genesis.digest)
    return .denounce(FalseVote(vote: vote, block: BlockExcerpt(block, at: places)))
  }

  @Test func `delayed responses equal those of a blocking judge`() throws {
    let (holds, fails) = (Self.holds, Self.fails)
    var unsigned = try operation(1, holds)
    if case .prove(let claim) = unsigned {
      unsigned = .prove(
        SignedClaim(
          claim.claim, author: claim.author, signature: Signature(), countersignatures: []))
    }
    let (good, bad) = (try operation(2, holds), try operation(3, fails))
    let blockWithFalseClaim = block([request(9, [bad]), request(8, [good])])
    let bundles: [[LedgerOperation]] = [
      [good], [bad], [good, try operation(4, holds)], [good, bad], [unsigned], [good, unsigned],
      [try operation(5, "(assert")], [.transfer(to: PublicKey(), amount: 1, nonce: 0)],
      [denunciation(blockWithFalseClaim, [0])], [denunciation(blockWithFalseClaim, [1])],
      [denunciation(blockWithFalseClaim, [0]), denunciation(blockWithFalseClaim, [0, 1])],
    ]
    let requests = bundles.enumerated().map { request(UInt64($0.offset), $0.element) }
    var asked: [Question] = requests.map { .offer($0) }
    asked += requests.map { .validate(block([$0])) }
    for first in requests {
      asked.append(.validate(block([first, requests[0], requests[7]])))
    }
    asked.append(.validate(block(Array(requests[0...2]))))
    for question in asked {
      var here = HostedApplication(try ledger(Judge()))
      let expected = here.respondAsQuorum(to: question)
      var host = try self.host()
      var responses = host.respond(to: question).map { [$0] } ?? []
      responses += host.finish()
      #expect(responses.map { "\($0)" } == expected.map { ["\($0)"] } ?? [], "\(question)")
      guard
        case .assembled(let digests)? = here.respond(
          to: .assemble(count: 9, bytes: 1 << 20))
      else { continue }
      #expect(host.assembled() == digests)
    }
  }

  private static let mute = ProofPool.Isolation.processes(
    executable: "/bin/sh", arguments: ["-c", "exec sleep 600"])

  @Test func `blocks that are invalid without the solver are rejected at once`() throws {
    var host = try self.host(Self.mute, lanes: 2)
    let good = try operation(1, Self.holds)
    let late = block([request(1, [good])])
    expectDelay(host.respond(to: .validate(late)))
    #expect(host.waiting == 1)
    // Too expensive for a block, with unknown claims.
    let expensive = try (0..<11).map { number in
      let script = Array("\(Self.holds) ; expensive \(number)".utf8)
      let claim = try Claim("expensive \(number)", script: script, budget: ProofRules().claimBudget)
      let signed = SignedClaim(claim, author: authority.signer(20), chain: genesis.digest)
      return request(UInt64(10 + number), [.prove(signed)])
    }
    guard
      case .validated(_, .invalid)? = host.respond(to: .validate(block(expensive)))
    else {
      Issue.record("it waits")
      return
    }
    // Duplicates are rejected without the solver.
    let twice = block([request(2, [good, good])])
    guard case .validated(_, .invalid)? = host.respond(to: .validate(twice))
    else {
      Issue.record("it waits")
      return
    }
  }

  /// Workers that prove a claim of a block and time out for an offer. The seventh byte of the
  /// request tells them apart.
  private static func workers(taking wall: Micros) -> ProofPool.Isolation {
    .worker(
      saying: [Ruling(.proved), Ruling(.rejected(.timedOut))],
      after: "[ $(head -c 6 | tail -c 1 | od -An -tu1) = 0 ] || kill -XCPU $$", wall: wall)
  }

  @Test func `a claim may be too slow for an offer and proved in a block`() throws {
    var host = try self.host(Self.workers(taking: .seconds(3)))
    let operations = [try operation(1, Self.holds)]
    let (asked, again) = (request(1, operations), request(2, operations))
    let proposed = block([asked])
    var answers: [Response] = []
    for question in [.offer(asked), .validate(proposed), .offer(again)] as [Question] {
      if let answer = host.respond(to: question) { answers.append(answer) }
      answers += host.finish()
    }
    guard answers.count == 3, case .declined(asked.digest, _) = answers[0],
      case .validated(proposed.digest, .valid) = answers[1],
      case .declined(again.digest, _) = answers[2]
    else {
      Issue.record("\(answers)")
      return
    }
  }

  @Test func `quick rulings of a block are reused for offers`() throws {
    var host = try self.host(Self.workers(taking: .milliseconds(3)))
    let operations = [try operation(1, Self.holds)]
    expectDelay(host.respond(to: .validate(block([request(1, operations)]))))
    _ = host.finish()
    let response = host.respond(to: .offer(request(2, operations)))
    #expect(response != nil)
    #expect(host.waiting == 0)
  }

  @Test func `a withdrawn offer is never proposed`() throws {
    var host = try self.host()
    let requests = try (0..<3).map { request(UInt64($0), [try operation($0, Self.holds)]) }
    for request in requests { expectDelay(host.respond(to: .offer(request))) }
    // One is being judged, two are waiting.
    _ = host.respond(to: .withdraw([requests[0].digest, requests[2].digest]))
    let admitted = host.finish().compactMap { response in
      if case .proved(let digest) = response { digest } else { nil }
    }
    #expect(admitted == [requests[1].digest])
    #expect(host.assembled() == [requests[1].digest])
  }

  @Test func `claims of a withdrawn block aren't judged`() throws {
    let pending = PendingRulings(ProofPool(.none, lanes: 1))
    var host = try self.host(pending)
    let operations = try (0..<200).map { try operation($0, Self.holds) }
    let old = block(operations.enumerated().map { request(UInt64($0.offset), [$0.element]) })
    let new = block([request(999, [try operation(999, Self.holds)])])
    expectDelay(host.respond(to: .validate(old)))
    _ = host.respond(to: .withdraw([old.digest]))
    expectDelay(host.respond(to: .validate(new)))
    let answers = host.finish()
    guard case .validated(new.digest, .valid)? = answers.first, answers.count == 1 else {
      Issue.record("\(answers)")
      return
    }
    let claims = operations.compactMap { operation -> Claim? in
      if case .prove(let signed) = operation { signed.claim } else { nil }
    }
    let judged = pending.pool.knownRulings(on: claims).count { $0 != nil }
    #expect(claims.count == 200 && judged < 200)
  }

  @Test func `clients take turns`() throws {
    var host = try self.host()
    let flood = try (0..<6).map { request(UInt64($0), [try operation($0, Self.holds)]) }
    for request in flood { _ = host.respond(to: .offer(request)) }
    let other = request(1, [try operation(99, Self.holds, by: 21)], by: 21)
    _ = host.respond(to: .offer(other))
    var judged: [Digest] = []
    _ = host.finish { judged += $0.assembled() }
    #expect(judged.count == 7)
    #expect(judged.prefix(3).contains(other.digest), "one of the flood was under way, one was next")
  }

  @Test func `a request with many claims delays others by one claim`() throws {
    var host = try self.host()
    let flood = request(1, try (0..<6).map { try operation($0, Self.holds) })
    let other = request(1, [try operation(99, Self.holds, by: 21)], by: 21)
    for request in [flood, other] { _ = host.respond(to: .offer(request)) }
    let admitted = host.finish().compactMap { response in
      if case .proved(let digest) = response { digest } else { nil }
    }
    #expect(admitted == [other.digest, flood.digest])
  }
}

extension ConditionLock<Int> {
  /// Waits until the number is positive, and decrements it.
  func take() {
    wait { count -> Void? in
      guard count > 0 else { return nil }
      count -= 1
      return ()
    }
  }
}

extension HostedApplication {
  /// Queues a proved request at once, as if the other members had proved it before.
  fileprivate mutating func respondAsQuorum(to question: Question) -> Response? {
    let response = respond(to: question)
    if case .proved? = response, case .offer(let request) = question {
      _ = respond(to: .returned([request]))
    }
    return response
  }
}
