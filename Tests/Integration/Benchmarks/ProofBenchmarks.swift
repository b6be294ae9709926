import Foundation
import Harness
import Witan
import WitanLedgerCommands
import WitanNode
import WitanNodeProofs
import WitanProofs
import WitanText

/// Benchmarks of checking claims with Z3.
enum ProofBenchmarks {
  static let all: [Benchmark] = [
    Benchmark("proofs.rate", "checking a small claim on one core, without a network") {
      let pool = ProofPool(lanes: 1)
      // Starts the worker.
      _ = pool.rulings(on: try smallClaims(8, from: 1_000_000))
      let claims = try smallClaims(1_000)
      var rulings: [Ruling] = []
      // Measured on the wall clock, because another process does the work.
      let seconds = Stopwatch.wall.seconds { rulings = pool.rulings(on: claims) }
      try require(rulings.allSatisfy(\.isProved), "a claim wasn't proved")
      return seconds / 1_000
    },
    Benchmark(
      "proofs.network",
      "`witan ledger prove` with 1,000 small claims and four nodes on this machine, for each claim"
    ) { try network.get().wall },
    Benchmark("proofs.node", "a node's processor time for one of them, with its solvers") {
      try network.get().processor
    },
  ]

  /// The seconds for each claim, from reading the files until all are settled.
  private static let network = Result {
    let (count, owner) = (1_000, try Ed25519.SecretKey.generate())
    let cluster = try ProcessCluster(stopped: 4) {
      try LedgerApplication.genesis(from: $0, owner: owner.publicKey)
    }
    try KeyFile.write(owner, to: "\(cluster.folder.path)/owner.key")
    for index in 0..<4 { try cluster.start(index) }
    let files = try (0...count).map { number in
      try TextFile.write(script(number), to: "\(cluster.folder.path)/\(number).smt2")
      return "\(number).smt2"
    }
    // Connects the nodes, and starts their solvers.
    try cluster.run("ledger --cluster . prove \(files[count])")
    let before = (0..<4).map(cluster.processorTime)
    let began = Date()
    try cluster.run("ledger --cluster . prove \(files.dropLast().joined(separator: " "))")
    let wall = Date().timeIntervalSince(began)
    let most = (0..<4).map { cluster.processorTime(of: $0) - before[$0] }.reduce(0, max)
    return (wall: wall / Double(count), processor: most / Double(count))
  }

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
}
