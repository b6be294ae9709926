import Foundation
import Harness
import Witan
import WitanNode
import WitanNodeProofs
import WitanProofs

/// Benchmarks of checking claims with Z3.
enum ProofBenchmarks {
  static let all: [Benchmark] = [
    Benchmark("proofs.rate", "checking a small claim on one core", atMost: 1.0 / 400) {
      try seconds(lanes: 1, claims: 1_000) / 1_000
    },
    Benchmark("proofs.block", "checking a block of 100 small claims on two cores", atMost: 0.3) {
      try seconds(lanes: 2, claims: 100)
    },
    Benchmark(
      "proofs.memory", "memory growth over 100,000 claims", in: .bytes, atMost: 8 * 0x1p20, growth),
  ]

  /// Measured on the wall clock, because other processes do the work.
  private static func seconds(lanes: Int, claims count: Int) throws -> Double {
    let pool = ProofPool(

      lanes: lanes, cached: 1)
    // Starts the workers.
    _ = pool.rulings(on: try smallClaims(lanes * 8, from: 1_000_000))
    let claims = try smallClaims(count)
    var rulings: [Ruling] = []
    let seconds = Stopwatch.wall.seconds { rulings = pool.rulings(on: claims) }
    try require(rulings.allSatisfy(\.isProved), "a claim wasn't proved")
    return seconds
  }

  private static let growth: @Sendable () throws -> Double = {
    let pool = ProofPool(.none, cached: 1)
    // Excludes memory that is allocated once.
    _ = pool.rulings(on: try smallClaims(2_000))
    let change = try MemoryGauge.measure {
      for start in stride(from: 2_000, to: 102_000, by: 1_000) {
        _ = pool.rulings(on: try smallClaims(1_000, from: start))
      }
      // Idle lanes release their memory after a second.
      sleep(2)
    }
    return Double(max(0, change.growth))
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
