import CWitanZ3
import Witan

/// The versions of Z3 that networks can use, and how to recognise them.
extension SolverVersion {
  public struct Mismatch: Error, CustomStringConvertible {
    public let description: String
  }

  /// The versions with which Witan's guards against unsound results were tested.
  public static var supported: [SolverVersion] { fingerprints.compactMap { SolverVersion($0.key) } }

  /// The version that the library in this process reports.
  public static var linked: SolverVersion {
    var major: UInt32 = 0
    var minor: UInt32 = 0
    var build: UInt32 = 0
    var revision: UInt32 = 0
    Z3_get_version(&major, &minor, &build, &revision)
    return SolverVersion("\(major).\(minor).\(build)") ?? .none
  }

  /// Throws unless the library in this process is this version, and rules like it on some claims.
  public func verify() throws(Mismatch) {
    guard self == .linked else {
      throw Mismatch(description: "Z3 \(self) is needed, and the loaded library is \(Self.linked)")
    }
    guard let expected = Self.fingerprints.first(where: { $0.key == description })?.value else {
      let others = Self.supported.map(\.description).joined(separator: ", ")
      throw Mismatch(
        description:
          "Z3 \(self) may have defects that Witan doesn't guard against; use one of \(others)")
    }
    let found = Self.fingerprint
    guard found == expected else {
      throw Mismatch(
        description:
          "this build of Z3 \(self) rules '\(found)' instead of '\(expected)'; use another one")
    }
  }

  private static let fingerprints: KeyValuePairs = [
    "4.8.12": "384 2210 271 refuted undecided",
    "4.13.3": "384 2241 271 refuted undecided",
    "5.5.0": "395 2570 252 refuted undecided",
  ]

  /// The steps for each proved sample, and the outcome of the others.
  static var fingerprint: String {
    Judge().rulings(
      on: samples.compactMap { try? Claim("sample", script: Array($0.utf8), budget: 20_000) }
    )
    .map { $0.isProved ? "\($0.resources)" : $0.outcome.word }.joined(separator: " ")
  }

  /// A theorem for each strategy, and two false ones that Z3 4.8.12 proves with its default settings.
  private static let samples = [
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
    """
    (declare-datatype E ((a) (b)))(declare-fun f (E E E) E)(assert (= (f a a b) (f b a b)))
    (assert (forall ((x E) (y E) (z E)) (=> (= (f x z z) (f y z z)) (= x y))))
    """,
    """
    (declare-const m Real)(declare-const v Real)(declare-const x Real)(declare-const y Real)
    (assert (and (< 0 m) (= 0 (+ 1 (* v v) (* x x (- 1)))) (= 0 (+ 1 (* v v) (* y y (- 1))))
      (= 0 (+ 1 (* m y) (* m x (- 1))))))
    """,
  ]
}
