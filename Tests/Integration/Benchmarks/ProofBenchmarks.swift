import Foundation
import Harness
import Witan
import WitanNode
import WitanNodeProofs
import WitanProofs

/// Benchmarks of checking claims with Z3.
enum ProofBenchmarks {
  static let all: [Benchmark] = [
    Benchmark("proofs.rate", "checking a small claim on one core", atMost: 1.0 / 100) {
      let pool = ProofPool(lanes: 1)
      // Starts the worker.
      _ = pool.rulings(on: try smallClaims(8, from: 1_000_000))
      let claims = try smallClaims(1_000)
      var rulings: [Ruling] = []
      // Measured on the wall clock, because another process does the work.
      let seconds = Stopwatch.wall.seconds { rulings = pool.rulings(on: claims) }
      try require(rulings.allSatisfy(\.isProved), "a claim wasn't proved")
      return seconds / 1_000
    }
  ]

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
