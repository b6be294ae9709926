import Synchronization
import WitanCrypto
import WitanLedger
import WitanProofs

@testable import Witan

/// A replica's application that checks claims, with a solver that rules as a claim's title
/// says and records its claims.
struct ClaimApplication {
  /// Rules as the claim's title says: an outcome and the resources used.
  final class ScriptedSolver: ClaimSolver {
    private let cases = Mutex<[Claim]>([])

    /// The claims received, in order.
    var asked: [Claim] { cases.withLock { $0 } }

    func rulings(on claims: [Claim]) -> [Ruling] {
      cases.withLock { $0 += claims }
      return claims.map { claim in
        let words = claim.title.split(separator: " ")
        let outcome: Ruling.Outcome =
          switch words.first {
          case "proved": .proved
          case "refuted": .refuted("it says so")
          case "undecided": .undecided(.overBudget)
          default: .rejected(.script("it says so"))
          }
        let resources = words.count > 1 ? UInt64(words[1]) ?? 0 : 0
        return Ruling(
          outcome, resources: resources, size: claim.size,
          counterexample: words.first == "refuted" ? claim.checked([]) : nil)
      }
    }
  }

  let authority = SimulatedAuthority(seed: 11)
  let solver = ScriptedSolver()
  let genesis: Genesis
  let examiner: BlockExaminer
  var host: HostedApplication
  private(set) var events: [Ledger.Event] = []
  private var numbers: UInt64 = 0

  init() throws {
    let authority = authority
    var ledgerGenesis = LedgerGenesis()
    ledgerGenesis.economy.fees = .free
    ledgerGenesis.seats = (0..<4).map { index in
      let key = authority.signer(UInt64(index)).publicKey
      return .init(id: ReplicaID(UInt32(index)), key: key, owner: key, stake: .tokens(10_000))
    }
    var parameters = Parameters()
    parameters.claimBudget = 1_000
    var ledger = try Ledger(ledgerGenesis)
    genesis = try Genesis(
      name: "courthouse", members: ledgerGenesis.members, parameters: parameters,
      applicationName: Ledger.Rules.settings.name, applicationRoot: ledger.root)
    let network = Ledger.Network(
      genesis: genesis, scheme: .simulated(authority), blockBudget: 20_000
    )
    ledger.network = network
    examiner = network.examiner
    host = HostedApplication(ledger.deployment)
    host.parameters = genesis.parameters
  }

  /// A claim with the outcome in its title.
  func claim(
    _ title: String, by author: UInt64 = 20, budget: UInt32 = 100, spends: [Spend] = [],
    parties: [UInt64] = [], signed: [UInt64]? = nil
  ) throws -> SignedClaim {
    let claim = try Claim(
      title, script: Array("(assert \(title.hasPrefix("refuted")))".utf8), budget: budget,
      parties: parties.map { authority.signer($0).publicKey }, spends: spends)
    return SignedClaim(
      claim, author: authority.signer(author),
      parties: (signed ?? parties).map { authority.signer($0) }, chain: genesis.digest)
  }

  mutating func request(_ claims: [SignedClaim], by client: UInt64 = 20) -> Request {
    request(claims.map(LedgerOperation.prove), by: client)
  }

  mutating func request(_ operations: [LedgerOperation], by client: UInt64 = 20) -> Request {
    numbers += 1
    return Request(
      number: numbers, expiry: 1_000, operations: operations.map(\.encoded),
      signer: authority.signer(client), chain: genesis.digest)
  }

  /// A block with a quorum's endorsements of these requests, by default of all.
  func block(
    _ requests: [Request], height: SequenceNumber = 1, by proposer: UInt32 = 0,
    endorsing endorsed: [Request]? = nil
  ) -> Block {
    let endorsements = (endorsed ?? requests).flatMap { request in
      (UInt32(0)..<3).map {
        Statement.endorsement(of: request.digest, in: 0, at: 1)
          .signed(by: ReplicaID($0), with: authority.signer(UInt64($0)), chain: genesis.digest)
      }
    }
    return Block(
      height: height, previous: .zero, proposer: ReplicaID(proposer), timestamp: 1, epoch: 0,
      requests: requests, endorsements: endorsements)
  }

  var ledger: Ledger {
    get throws {
      guard let ledger = Ledger(host.latest) else { throw LedgerError.unreadable }
      return ledger
    }
  }

  /// The response to a question, once the solver has checked the claims that it waits for.
  @discardableResult
  mutating func respond(to question: Question) -> Response? {
    if let response = host.respond(to: question) { return response }
    while let run = host.claims.nextJob(), let claim = run.claim as? Claim {
      host.claims.onJobFinished(run, with: solver.rulings(on: [claim])[0])
      if let again = host.claims.nextSolvedRequest() { return host.respond(to: .offer(again)) }
    }
    return host.claims.nextSolvedRequest().flatMap { host.respond(to: .offer($0)) }
  }

  /// The application's verdict on a block, in which a quorum of members like this one has endorsed
  /// each request that it could prove.
  mutating func verdict(on block: Block) -> Verdict? {
    let proved = block.requests.filter {
      if case .proved? = respond(to: .offer($0)) { true } else { false }
    }
    let endorsed = self.block(block.requests, endorsing: proved)
    guard case .validated(_, let verdict)? = respond(to: .validate(endorsed)) else { return nil }
    return verdict
  }

  func vote(_ kind: StatementKind, for block: Block, by id: UInt32) -> SignedStatement {
    Statement(kind, epoch: 0, view: 0, sequence: block.header.height, digest: block.digest)
      .signed(by: ReplicaID(id), with: authority.signer(UInt64(id)), chain: genesis.digest)
  }

  /// Executes a block with these operations.
  mutating func execute(_ operations: [LedgerOperation]) throws -> [LedgerReceipt] {
    var ledger = try ledger
    let requests = [request(operations)]
    let receipts = try ledger.execute(requests, in: block(requests, height: 9).header)
    host = HostedApplication(ledger.deployment)
    host.parameters = genesis.parameters
    events = ledger.events
    return receipts
  }
}
