import CZ3
import Dispatch
import Glibc
import Witan
import WitanCrypto
import WitanLedger
import WitanNode
import WitanProofs

/// Benchmarks of checking claims with Z3.
enum ProofBenchmarks {
  static let all: [Benchmark] = [
    compared(
      "proofs.judge", "checking a small claim in this process", against: raw(batch: 1),
      goal: .ratio(atMost: 1.10)
    ) {
      let claims = try smallClaims(64)
      return { operations in
        for index in 0..<operations { consume(Judge().ruling(on: claims[index % 64])) }
      }
    },
    compared(
      "proofs.isolated", "checking 64 small claims in one worker process",
      against: raw(batch: batch), goal: .ratio(atMost: 1.25)
    ) { try batches(lanes: 1) },
    .once(
      "proofs.alone", "checking a small claim after 5 ms without claims", in: .seconds,
      goal: .value(atMost: 1.0 / 400)
    ) { try RealtimePriority.held(secondsOfRareClaim) },
    .once(
      "proofs.rate", "checking a small claim on one core: 400 per second", in: .seconds,
      goal: .value(atMost: 1.0 / 400)
    ) { try RealtimePriority.held { try secondsPerClaim(lanes: 1, claims: 1_000) } },
    .once(
      "proofs.block", "checking a block of 100 small claims on two cores", in: .seconds,
      goal: .value(atMost: 0.3)
    ) { try RealtimePriority.held { try secondsPerClaim(lanes: 2, claims: 100) * 100 } },
    compared(
      "proofs.twocores", "checking 64 small claims on two cores instead of one",
      against: Workload("one worker") { try batches(lanes: 1) }, goal: .ratio(atMost: 0.6),
      hasPriority: true
    ) { try batches(lanes: 2) },
    compared(
      "proofs.pool", "the same, compared with two independent workers",
      against: Workload("two independent workers", prepare: independentWorkers),
      goal: .ratio(atMost: 1.1), hasPriority: true
    ) { try batches(lanes: 2) },
    .time(
      "proofs.aside", "time on the replica's thread for a claim that a worker checks",
      against: raw(batch: 1), goal: .ratio(atMost: 0.25), prepare: aside),
    .once(
      "proofs.memory", "memory growth over 100,000 claims in this process", in: .bytes,
      goal: .value(atMost: 8 * 1_048_576), read: growth),
  ]

  /// Measured on the wall clock, because other processes do the work.
  private static func compared(
    _ name: String, _ summary: String, against yardstick: Workload, goal: Goal,
    hasPriority: Bool = false, prepare: @escaping @Sendable () throws -> (Int) throws -> Void
  ) -> Benchmark {
    .time(
      name, summary, against: yardstick, goal: goal,
      comparison: Comparison(
        stretch: 5_000_000, now: { Clock.wall.nanoseconds }, hasPriority: hasPriority),
      prepare: prepare)
  }

  private static func ownWorkers(_ lanes: Int) -> ProofPool {
    ProofPool(
      .processes(executable: "/proc/self/exe", arguments: EntryPoint.workerArguments),
      lanes: lanes, cached: 1)
  }

  /// The number of claims that are checked together.
  private static let batch = 64

  /// Always uses new claims, so that none is cached.
  private static func batches(lanes: Int) throws -> (Int) throws -> Void {
    let pool = ownWorkers(lanes)
    var made = 0
    return { operations in
      let count = operations * batch
      consume(pool.rulings(on: try smallClaims(count, from: made)))
      made += count
    }
  }

  /// The speed-up by a second core depends on shared caches. Two pools that share nothing else show
  /// how much of it is possible.
  private static let independentWorkers: @Sendable () throws -> (Int) throws -> Void = {
    let pools = [ownWorkers(1), ownWorkers(1)]
    var made = 0
    return { operations in
      let count = operations * batch / 2
      let done = DispatchSemaphore(value: 0)
      for (pool, start) in zip(pools, [made, made + count]) {
        pool.judge(try smallClaims(count, from: start)) { rulings in
          consume(rulings)
          done.signal()
        }
      }
      for _ in pools { done.wait() }
      made += 2 * count
    }
  }

  private static func secondsPerClaim(lanes: Int, claims count: Int) throws -> Double {
    let pool = ownWorkers(lanes)
    // Starts the workers.
    consume(pool.rulings(on: try smallClaims(lanes * 8, from: 1_000_000)))
    let claims = try smallClaims(count)
    var rulings: [Ruling] = []
    let seconds = Clock.wall.seconds { rulings = pool.rulings(on: claims) }
    try require(rulings.allSatisfy(\.isProved), "a claim wasn't proved")
    return seconds / Double(count)
  }

  private static let secondsOfRareClaim: @Sendable () throws -> Double = {
    let pool = ownWorkers(1)
    consume(pool.rulings(on: try smallClaims(8)))
    return try smallClaims(201, from: 8).map { claim in
      usleep(5_000)
      return Clock.wall.seconds { consume(pool.rulings(on: [claim])) }
    }.median
  }

  private static let growth: @Sendable () throws -> Double = {
    let pool = ProofPool(.none, cached: 1)
    // Excludes memory that is allocated once.
    consume(pool.rulings(on: try smallClaims(2_000)))
    let change = try MemoryGauge.measure {
      for start in stride(from: 2_000, to: 102_000, by: 1_000) {
        consume(pool.rulings(on: try smallClaims(1_000, from: start)))
      }
      // Idle lanes release their memory after a second.
      sleep(2)
    }
    return Double(max(0, change.growth))
  }

  /// Offers a request with a claim, lets a worker check it, and withdraws it.
  private static let aside: @Sendable () throws -> (Int) throws -> Void = {
    let authority = SimulatedAuthority(seed: 1)
    let client = authority.signer(1)
    var ledgerGenesis = LedgerGenesis()
    ledgerGenesis.economy.fees = .free
    ledgerGenesis.seats = [
      .init(
        id: 0, key: authority.signer(0).publicKey, owner: client.publicKey, stake: .tokens(1_000))
    ]
    var ledger = try Ledger(ledgerGenesis)
    let genesis = try Genesis(
      name: "bench", members: ledgerGenesis.members, applicationRoot: ledger.root,
      application: ProofRules().encoded)
    let pending = PendingRulings(ownWorkers(1))
    ledger.network = try Ledger.Network(
      genesis: genesis, scheme: .simulated(authority), adjudicator: pending)
    let isDone = DispatchSemaphore(value: 0)
    var claims = ClaimResponder(pending) { isDone.signal() }
    var application = HostedApplication(ledger)
    func answer(_ question: Question) -> Response? {
      application.respond(to: question)
    }
    let requests = try smallClaims(64).enumerated().map { number, claim in
      let operation = LedgerOperation.prove(
        SignedClaim(claim, author: client, chain: genesis.digest))
      return Request(
        number: UInt64(number), expiry: 1_000, operations: [operation.encoded], signer: client,
        chain: genesis.digest)
    }
    var next = 0
    return { operations in
      for _ in 0..<operations {
        next = (next + 1) % requests.count
        consume(claims.respond(to: .offer(requests[next]), answer))
        while claims.waiting > 0 {
          isDone.wait()
          consume(claims.resume(answer))
        }
        consume(claims.respond(to: .withdraw([requests[next].digest]), answer))
      }
    }
  }

  // MARK: Claims

  /// Different small claims of several kinds.
  private static func smallClaims(_ count: Int, from first: Int = 0) throws -> [Claim] {
    try (first..<first + count).map { number in
      try Claim("claim \(number)", script: Array(script(number).utf8), budget: 100_000)
    }
  }

  private static func script(_ number: Int) -> String {
    switch number % 4 {
    case 0:
      """
      (set-logic QF_LIA)(declare-const x Int)(declare-const y Int)
      (assert (> x \(number)))(assert (< y x))(assert (> y (+ x 5)))
      """
    case 1:
      """
      (set-logic QF_UF)(declare-sort S 0)(declare-fun f (S) S)(declare-const a S)(declare-const b S)
      (assert (= a b))(assert (not (= (f (f a)) (f (f b)))))
      (assert (or (= a b) (= (f a) b))) ; \(number)
      """
    case 2:
      """
      (set-logic QF_ALIA)(declare-const m (Array Int Int))(declare-const i Int)
      (assert (not (= (select (store m i \(number)) i) \(number))))
      """
    default:
      """
      (set-logic QF_LIA)(declare-const alice Int)(declare-const bob Int)(declare-const amount Int)
      (assert (> amount \(number)))(assert (not (= (+ (- alice amount) (+ bob amount)) (+ alice bob))))
      """
    }
  }

  // MARK: The yardstick

  /// The same claims with Z3's C interface, `batch` of them in each operation.
  private static func raw(batch: Int) -> Workload {
    Workload("Z3's C interface, a new context each") {
      let texts = (0..<64).map(script)
      return { operations in
        for index in 0..<operations * batch { consume(judgeRaw(texts[index % 64])) }
      }
    }
  }

  private static func judgeRaw(_ text: String) -> Bool {
    let configuration = Z3_mk_config()
    let context = Z3_mk_context_rc(configuration)
    Z3_del_config(configuration)
    defer { Z3_del_context(context) }
    let solver = Z3_mk_simple_solver(context)
    Z3_solver_inc_ref(context, solver)
    defer { Z3_solver_dec_ref(context, solver) }
    let parameters = Z3_mk_params(context)
    Z3_params_inc_ref(context, parameters)
    Z3_params_set_uint(context, parameters, Z3_mk_string_symbol(context, "rlimit"), 100_000)
    Z3_solver_set_params(context, solver, parameters)
    Z3_params_dec_ref(context, parameters)
    let assertions = Z3_parse_smtlib2_string(context, text, 0, nil, nil, 0, nil, nil)
    Z3_ast_vector_inc_ref(context, assertions)
    defer { Z3_ast_vector_dec_ref(context, assertions) }
    for index in 0..<Z3_ast_vector_size(context, assertions) {
      Z3_solver_assert(context, solver, Z3_ast_vector_get(context, assertions, index))
    }
    return Z3_solver_check(context, solver) == Z3_L_FALSE
  }
}
