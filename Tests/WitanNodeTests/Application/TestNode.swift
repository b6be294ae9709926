import Testing
import Witan
import WitanCrypto
import WitanLedger
import WitanProofs

@testable import WitanNode

/// A network with a single replica that runs the ledger. It can be stopped between any two actions
/// and restarted from its journal and store.
struct TestNode {
  static let authority = SimulatedAuthority(seed: 5)
  static let client = authority.signer(1)
  static let other = authority.signer(99)

  let genesis: Genesis
  private let path: String
  private let first: Ledger
  private let isolation: ProofPool.Isolation
  private(set) var host: LedgerHost
  private(set) var journal: [Journal.Record] = []
  private var uptime: Micros = 1
  private var now: Moment { Moment(uptime: uptime, timeOfDay: uptime + .seconds(1_800_000_000)) }
  private let wakes = ConditionLock(0)
  /// The number of actions until it stops.
  var actionsLeft: Int?
  /// The number of actions that it performed.
  private(set) var done = 0
  private(set) var replies: [UInt64: LedgerReceipt] = [:]

  struct Death: Error {}

  var replica: Replica { host.host.replica }

  init(path: String, isolation: ProofPool.Isolation = .none, fees: Fees = .free) throws {
    let signer = Self.authority.signer(0)
    var ledgerGenesis = LedgerGenesis()
    ledgerGenesis.economy.fees = fees
    ledgerGenesis.balances = [Self.client, Self.other].map { ($0.publicKey, .tokens(1_000)) }
    ledgerGenesis.seats = [
      .init(id: 0, key: signer.publicKey, owner: signer.publicKey, stake: .tokens(1_000))
    ]
    first = try Ledger(ledgerGenesis)
    var parameters = Parameters()
    parameters.checkpointInterval = 2
    parameters.window = 4
    genesis = try Genesis(
      name: "alone", members: ledgerGenesis.members, parameters: parameters,
      applicationRoot: first.root, application: ProofRules().encoded)
    (self.path, self.isolation) = (path, isolation)
    host = try Self.started(
      first, genesis, path, isolation, wakes, [], at: Moment(uptime: 1, timeOfDay: 1))
    try perform()
  }

  mutating func restart() throws {
    actionsLeft = nil
    host = try Self.started(first, genesis, path, isolation, wakes, journal, at: now)
    try perform()
  }

  private static func started(
    _ ledger: Ledger, _ genesis: Genesis, _ path: String, _ isolation: ProofPool.Isolation,
    _ wakes: ConditionLock<Int>, _ journal: [Journal.Record], at now: Moment
  ) throws -> LedgerHost {
    let (signer, scheme) = (authority.signer(0), SignatureScheme.simulated(authority))
    let pool = ProofPool(isolation, lanes: 1)
    let wake: @Sendable () -> Void = { wakes.enter { $0 += 1 } }
    // page
    let host = try LedgerHost(
      ledger, of: genesis, identity: 0, signer: signer, scheme: scheme, journal: journal,
      in: SQLiteBacking(path: path), judgedBy: pool, at: now, wake: wake)
    // page
    return host
  }

  private mutating func handle(_ event: HostEvent) throws {
    uptime = uptime + .milliseconds(1)
    host.handle(event, at: now)
    try perform()
  }

  private mutating func perform() throws {
    // page
    while let action = try host.next(at: now) { try perform(action) }
    // page
  }

  private mutating func perform(_ action: HostAction) throws {
    if let left = actionsLeft {
      guard left > 0 else { throw Death() }
      actionsLeft = left - 1
    }
    done += 1
    switch action {
    case .write(let records): try write(journal + records)
    case .rewrite(let records): try write(records)
    case .archive: host.handle(.archived, at: now)
    case .reply(let reply):
      if case .result(let bytes) = reply.body.outcome {
        replies[reply.body.number] = LedgerReceipt(bytes)
      }
    default: break
    }
  }

  private mutating func write(_ records: [Journal.Record]) throws {
    journal = try records.map { try Journal.Record(decoding: $0.encoded) }
    host.handle(.written(journalSize: journal.count), at: now)
  }

  /// Delivers a request and performs the resulting actions.
  mutating func deliver(_ request: Request) throws {
    try handle(.request(try host.host.verifier.verify(request)))
  }

  /// Waits for a ruling and performs the resulting actions.
  mutating func resume() throws {
    wakes.take()
    host.resume(at: now)
    try perform()
  }

  /// Delivers a request and waits for the reply.
  mutating func ask(_ request: Request) throws {
    try deliver(request)
    for _ in 0..<100 where replies[request.number] == nil {
      if host.waiting > 0 {
        try resume()
      } else {
        uptime = uptime + .seconds(1)
        try handle(.alarm)
      }
    }
  }

  func request(
    _ number: UInt64, _ operation: LedgerOperation, by signer: Signer = Self.client
  ) -> Request {
    Request(
      number: number, expiry: 100, operations: [operation.encoded], signer: signer,
      chain: genesis.digest)
  }

  func transfer(_ number: UInt64, nonce: UInt64, by signer: Signer = Self.client) -> Request {
    let receiver = Self.authority.signer(number).publicKey
    return request(
      number, .transfer(to: receiver, amount: .tokens(number), nonce: nonce), by: signer)
  }

  func proof(_ number: UInt64, _ script: String) throws -> Request {
    let claim = try Claim("claim \(number)", script: Array(script.utf8), budget: 200_000)
    return request(
      number, .prove(SignedClaim(claim, author: Self.client, chain: genesis.digest)))
  }

  static let holds = "(declare-const x Int)(assert (> x 1))(assert (< x 1))"
  static let fails = "(declare-const x Int)(assert (> x 1))"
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
