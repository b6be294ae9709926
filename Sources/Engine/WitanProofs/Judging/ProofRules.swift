import Witan

/// The limits for the claims of a block, in units of Z3's resource counter.
public struct ProofRules: Hashable, Sendable {
  /// The maximum budget of a claim: a parameter of the network.
  public var claimBudget: UInt32
  /// The maximum total budget of a block, which bounds the work that a faulty leader can cause.
  public let blockBudget: UInt64

  public init(claimBudget: UInt32 = Parameters().claimBudget, blockBudget: UInt64 = 100_000_000) {
    self.claimBudget = claimBudget
    self.blockBudget = blockBudget
  }
}

extension Claim: Provable {
  /// Tests and simulations judge in their own process. A node puts its workers here.
  @TaskLocal package static var adjudicator: any Adjudicator = CachingAdjudicator(Judge())

  public static var solver: SolverVersion {
    get throws {
      try SolverVersion.linked.verify()
      return .linked
    }
  }

  public static func judge(_ claims: [Claim], under parameters: Parameters) -> ProofStatus {
    let budget = claims.reduce(UInt64(0)) { $0 + UInt64($1.budget) }
    guard budget <= parameters.claimBudget else {
      return .refused(
        reason: "\(BlockFault.blockBudget(budget, limit: UInt64(parameters.claimBudget)))")
    }
    let failed = zip(claims, adjudicator.rulings(on: claims)).first { !$1.isProved }
    return failed.map {
      .refused(
        reason: ($1.isReproducible ? "" : ProofStatus.provisional)
          + "'\($0.title)' is \($1.outcome)")
    } ?? .proved
  }
}
