import Witan

/// Refuses a Z3 library that is too old, doesn't work, or has known unsound results despite the
/// solver's settings.
///
/// Members may use any library that passes, even different versions, because the protocol doesn't
/// require their solvers to count the same number of steps for a claim.
package enum SolverSelfTest {
  /// The reason why the library in this process must not check claims, or nil.
  package static func findProblem(asking solver: some ClaimSolver = Z3Solver()) -> String? {
    let version = SolverVersion.loaded
    guard version >= .debian12 else {
      return
        "Z3 \(version) has defects that Witan doesn't guard against; use \(SolverVersion.debian12) or later"
    }
    func rulings(on scripts: [String]) -> [Ruling] {
      solver.rulings(
        on: scripts.compactMap { try? Claim("sample", script: Array($0.utf8), budget: 20_000) })
    }
    if let failed = rulings(on: theorems).first(where: { !$0.isProved }) {
      return "with Z3 \(version), a simple theorem is \(failed.outcome)"
    }
    guard rulings(on: falsehoods).contains(where: \.isProved) else { return nil }
    return "this build of Z3 \(version) proves a false claim; use another one"
  }

  /// Simple true claims that a working Z3 must prove: one each for arithmetic, bit vectors and
  /// quantifiers.
  private static let theorems = [
    """
    (declare-const x Int)(declare-const y Int)
    (assert (and (<= 0 x) (<= 0 y) (= (+ (* 5 x) (* 7 y)) 23)))
    """,
    """
    (declare-const x (_ BitVec 5))(declare-const y (_ BitVec 5))
    (assert (distinct (bvadd (bvand x y) (bvor x y)) (bvadd x y)))
    """,
    """
    (declare-const a (Array Int Int))(declare-const k Int)
    (assert (forall ((i Int)) (> (select a i) 0)))(assert (< (select (store a 1 1) k) 1))
    """,
  ]

  /// False claims that the library must not prove. Z3 4.8.12 proves the first two with its default
  /// settings. Z3 4.13.3 proves the third with the Gröbner step of its older arithmetic solver,
  /// although x = 5000 and y = 7 are a counterexample.
  private static let falsehoods = [
    """
    (declare-datatype E ((a) (b)))(declare-fun f (E E E) E)(assert (= (f a a b) (f b a b)))
    (assert (forall ((x E) (y E) (z E)) (=> (= (f x z z) (f y z z)) (= x y))))
    """,
    """
    (declare-const m Real)(declare-const v Real)(declare-const x Real)(declare-const y Real)
    (assert (and (< 0 m) (= 0 (+ 1 (* v v) (* x x (- 1)))) (= 0 (+ 1 (* v v) (* y y (- 1))))
      (= 0 (+ 1 (* m y) (* m x (- 1))))))
    """,
    """
    (declare-const x Int)(declare-const y Int)(assert (and (>= y 0) (<= y 1000) (> x 0)))
    (assert (= (* (- (* 2 x x) 50000000) \(String(repeating: " 9000000000000000000", count: 16)))
      (+ (- (* 3 y) (* 2 x)) 9979)))
    (assert (not (<= (+ y x) 1000)))
    """,
  ]
}
