import Witan
import WitanLedger
import WitanProofs
import WitanSimulation

extension SolverKind {
  /// The rulings are the same in all runs, so they share a cache.
  var instance: CachingSolver { self == .real ? Self.z3 : Self.model }

  private static let z3 = CachingSolver(Z3Solver())
  private static let model = CachingSolver(SimulatedSolver())
}

/// Trusts the status that a claim's script declares in `(set-info :status …)`, and derives the
/// difficulty from the claim's digest. Its `:source` is the counterexample.
/// It replaces Z3 where claims only need an outcome.
package struct SimulatedSolver: ClaimSolver {
  package init() {}

  package func rulings(on claims: [Claim]) -> [Ruling] { claims.map(ruling) }

  private func ruling(on claim: Claim) -> Ruling {
    let script: Script
    do throws(ScriptError) { script = try Script(claim.script) } catch {
      return Ruling(.rejected(.script(error.description)))
    }
    let resources = 1_000 + UInt64(claim.digest.bytes[0]) * 100
    guard resources <= UInt64(claim.budget) else {
      return Ruling(.undecided(.overBudget), resources: UInt64(claim.budget))
    }
    let claimed: Script.Status = claim.expectation == .unsatisfiable ? .unsat : .sat
    let outcome: Ruling.Outcome =
      switch script.status {
      case claimed: .proved
      case .sat, .unsat: .refuted("it says so itself")
      case .unknown, nil: .undecided(.incomplete)
      }
    let source = script.information.first { $0.keyword == ":source" }?.value ?? ""
    let values = Array(source.utf8.dropFirst().dropLast())
    let counterexample: [UInt8]? = if case .refuted = outcome { claim.checked(values) } else { nil }
    return Ruling(outcome, resources: resources, size: claim.size, counterexample: counterexample)
  }
}

/// Small claims of several kinds with the correct declared status.
enum SampleClaims {
  /// A valid claim. Every fourth spends something of its author.
  static func claim(_ number: UInt64, by author: Signer, chain: Digest) -> SignedClaim? {
    var spends: [Spend] = []
    if number.isMultiple(of: 4) {
      spends = [Spend(owner: author.publicKey, thing: SHA256.hash(number.encoded))]
    }
    return signed(
      script(number), "claim \(number)", spends: spends, by: author, chain: chain)
  }

  /// A refuted claim.
  static func falseClaim(_ number: UInt64, by author: Signer, chain: Digest) -> SignedClaim? {
    signed(
      "(set-info :status sat)(set-info :source |\(counterexample(number))|)"
        + "(declare-const x Int)(assert (> x \(number)))", "lie \(number)",
      by: author, chain: chain)
  }

  static func counterexample(_ number: UInt64) -> String { "(define-fun x () Int (+ \(number) 1))" }

  static func signed(
    _ script: String, _ title: String, budget: UInt32 = 100_000, spends: [Spend] = [],
    by author: Signer, chain: Digest
  ) -> SignedClaim? {
    let claim = try? Claim(title, script: Array(script.utf8), budget: budget, spends: spends)
    return claim.map { SignedClaim($0, author: author, chain: chain) }
  }

  private static func script(_ number: UInt64) -> String {
    // Callers count in the upper bits as well as in the lower ones.
    let variant = number &+ number >> 10
    let size = 2 + variant / 4 % 12
    return switch variant % 4 {
    case 0:
      """
      (set-info :status unsat)
      (declare-const alice Int)(declare-const bob Int)(declare-const amount Int)
      (assert (> amount \(number)))(assert (>= alice amount))
      (assert (not (= (+ (- alice amount) (+ bob amount)) (+ alice bob))))
      """
    case 1:
      """
      (set-info :status unsat)(set-logic QF_LIA)
      \((0...size).map { "(declare-const x\($0) Int)" }.joined())
      \((0..<size).map { "(assert (< x\($0) x\($0 + 1)))" }.joined())
      (assert (> x0 \(number)))(assert (< x\(size) \(number)))
      """
    case 2:
      """
      (set-info :status unsat)(set-logic QF_ALIA)
      (declare-const m (Array Int Int))(declare-const i Int)
      (assert (not (= (select (store m i \(number)) i) \(number))))
      """
    default:
      """
      (set-info :status unsat)(set-logic QF_UF)
      (declare-sort S 0)(declare-fun f (S) S)(declare-const a\(number) S)(declare-const b S)
      (assert (= a\(number) b))(assert (not (= (f (f a\(number))) (f (f b)))))
      """
    }
  }
}
