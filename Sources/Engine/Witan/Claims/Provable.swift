/// A statement that a solver can prove, such as `Claim` of `WitanProofs`.
public protocol Provable: Sendable {
  var digest: Digest { get }
  var title: String { get }
  /// The most steps that the solver may take.
  var budget: UInt32 { get }

  /// Runs the solver on this thread, as tests do. A hostile claim can crash a solver, so nodes use
  /// worker processes instead.
  func solveInThisProcess() -> Ruling
}

/// The claims that must be proved before a request runs.
public struct ProofRequirement: Sendable {
  /// What a replica's own rulings say about the request. The client receives the reasons.
  enum Finding: Equatable {
    case proved
    /// The request is invalid. If `isFinal` is false, it could be valid under other parameters.
    case refused(reason: String, isFinal: Bool = true)
    /// The solver has tried each claim and refuted none, but couldn't decide some of them.
    case inconclusive(reason: String)
    /// Some claim has no ruling, because the solver hasn't run or wasn't available.
    case unsolved(reason: String)

    /// Whether a quorum's endorsement may take the place of this finding.
    var isOpen: Bool {
      switch self {
      case .inconclusive, .unsolved: true
      case .proved, .refused: false
      }
    }
  }

  public let claims: [any Provable]
  /// The claims that a quorum's solvers must refute.
  private var falsehoods: [any Provable] = []
  private var refusal: Finding?

  public init(_ claims: [any Provable]) { self.claims = claims }

  /// Creates a requirement that `claims` are proved and `falsehoods` are refuted, each by a quorum.
  /// A request that reports a false claim can use this, for example.
  public init(_ claims: [any Provable], refuting falsehoods: [any Provable]) {
    self.claims = claims
    self.falsehoods = falsehoods
  }

  /// All claims that need a ruling.
  var allClaims: [any Provable] { claims + falsehoods }

  /// Combines several requirements into one that is met only if all of them are.
  init(joining parts: [Self]) {
    refusal = parts.lazy.compactMap(\.refusal).first
    claims = refusal == nil ? parts.flatMap(\.claims) : []
    falsehoods = refusal == nil ? parts.flatMap(\.falsehoods) : []
  }

  /// A requirement that refuses the request without asking a solver. Pass `isFinal: false` if the
  /// refusal depends on a parameter, which may change.
  public static func refusal(_ reason: String, isFinal: Bool = true) -> Self {
    var requirement = Self([])
    requirement.refusal = .refused(reason: reason, isFinal: isFinal)
    return requirement
  }

  /// The client's error if these rulings don't meet the requirement.
  public func objection(_ rulings: Rulings) -> ClientError? {
    switch finding(under: rulings) {
    case .proved: nil
    case .refused(let reason, isFinal: true): .refuted(reason: reason)
    case .refused(let reason, _), .inconclusive(let reason), .unsolved(let reason):
      .declined(reason: reason)
    }
  }

  /// The first claim for which the rulings have a counterexample.
  func refutation(under rulings: Rulings) -> Refutation? {
    for claim in claims {
      guard let ruling = rulings[claim], let counterexample = ruling.counterexample else {
        continue
      }
      return Refutation(
        claim: claim.digest, title: claim.title, counterexample: counterexample,
        reason: ruling.outcome.reason ?? "")
    }
    return nil
  }

  func finding(under rulings: Rulings) -> Finding {
    if let refusal { return refusal }
    var finding = Finding.proved
    for (index, claim) in allClaims.enumerated() {
      let ruling = rulings[claim] ?? .missing
      // A falsehood that isn't refuted only makes the finding inconclusive, never a refusal. A
      // replica whose solver wrongly proves it can then still follow a quorum that refutes it.
      let isFalsehood = index >= claims.count
      if isFalsehood ? ruling.isRefuted : ruling.isProved { continue }
      let reason = "'\(claim.title)' is \(ruling.outcome)"
      if case .rejected(.unavailable) = ruling.outcome {
        finding = .unsolved(reason: reason)
      } else if !ruling.isInconclusive, !isFalsehood {
        return .refused(reason: reason)
      } else if finding == .proved {
        finding = .inconclusive(reason: reason)
      }
    }
    return finding
  }
}
