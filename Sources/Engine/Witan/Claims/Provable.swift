/// A statement that a solver can prove, such as `Claim` of `WitanProofs`.
public protocol Provable: Sendable {
  /// The solver with which a new network begins. Throws if this program has no suitable one.
  static var solver: SolverVersion { get throws }

  var digest: Digest { get }
  var title: String { get }
  /// The most steps that the solver may take.
  var budget: UInt32 { get }

  /// Runs the solver on this thread, as tests do. A hostile claim can crash a solver, so nodes use
  /// worker processes instead.
  func judgeInThisProcess() -> Ruling
}

/// The claims of a request, and what their rulings must be.
public struct ProofRequirement: Sendable {
  public let claims: [any Provable]
  /// Returns the reason to refuse the request, or nil. The client receives the reason.
  public let objection: @Sendable (Rulings) -> String?

  public init(_ claims: [any Provable], objection: @escaping @Sendable (Rulings) -> String?) {
    self.claims = claims
    self.objection = objection
  }

  /// Demands that all claims are proved.
  public init(_ claims: [any Provable]) {
    self.init(claims) { rulings in
      for claim in claims {
        let ruling = rulings[claim] ?? .missing
        if ruling.isProved { continue }
        let prefix = ruling.isReproducible ? "" : Ruling.provisional
        return "\(prefix)'\(claim.title)' is \(ruling.outcome)"
      }
      return nil
    }
  }

  /// Refuses the request without asking a solver.
  public static func refusal(_ reason: String) -> Self { Self([]) { _ in reason } }
}
