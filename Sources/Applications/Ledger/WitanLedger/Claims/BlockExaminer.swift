import Witan
import WitanProofs

/// The checks of signed claims that need no solver: signatures, budgets, and conflicts in a block.
public struct BlockExaminer: Sendable {
  /// Extracts the claim from one operation of a request; nil if the operation contains no claim.
  public typealias ClaimReader =
    @Sendable (_ operation: [UInt8]) throws(FormatError) -> SignedClaim?

  public var rules: ProofRules
  /// The digest of the network's genesis.
  public let chain: Digest
  public let scheme: SignatureScheme
  private let reading: ClaimReader

  /// Creates an examiner. By default every operation is decoded as a claim.
  public init(
    rules: ProofRules, chain: Digest, scheme: SignatureScheme,
    reading: @escaping ClaimReader = { (operation) throws(FormatError) in
      try SignedClaim(decoding: operation)
    }
  ) {
    self.rules = rules
    self.chain = chain
    self.scheme = scheme
    self.reading = reading
  }

  /// Looks for a fault that makes these requests invalid whatever budgets the network allows, such
  /// as a wrong signature or two conflicting claims. Returns the fault with the indices of the
  /// requests that are needed as evidence for it.
  func findFormalError(in requests: [Request]) -> (error: BlockError, indexes: [Int])? {
    var unlimited = self
    unlimited.rules = ProofRules(claimBudget: .max, blockBudget: .max)
    let found: BlockError?
    do { found = unlimited.screen(try claims(of: requests)) } catch { found = error }
    guard let error = found else { return nil }
    // Map the index of each claim to the index of its request. If a request can't be decoded, its
    // number of operations stands in for its number of claims. That may be too high, but does no
    // harm, because the fault is then in that request and no later claim is looked up.
    var owners: [Int] = []
    for (position, request) in requests.enumerated() {
      let count = (try? claims(of: [request]).count) ?? request.operations.count
      owners += Array(repeating: position, count: count)
    }
    switch error {
    case .claim(let index, .repeated(let other)), .claim(let index, .conflict(let other, _)):
      return (error, [owners[other], owners[index]])
    case .claim(let index, _): return (error, [owners[index]])
    case .tooManyClaims, .blockBudget, .unendorsed: return (error, Array(requests.indices))
    }
  }

  /// The index of the first request that has claims, but none of a block's endorsements.
  func firstUnendorsed(of requests: [Request], among endorsements: [SignedStatement]) -> Int? {
    let endorsed = Set(endorsements.map(\.statement.digest))
    return requests.firstIndex {
      !endorsed.contains($0.digest) && (try? claims(of: [$0]))?.isEmpty == false
    }
  }

  /// The claims in the requests' operations.
  public func claims(of requests: [Request]) throws(BlockError) -> [SignedClaim] {
    var claims: [SignedClaim] = []
    for operation in requests.lazy.flatMap(\.operations) {
      do throws(FormatError) {
        if let claim = try reading(operation) { claims.append(claim) }
      } catch { throw .claim(claims.count, .malformed(error)) }
    }
    return claims
  }

  /// Checks each claim's budget, the rules for the block as a whole, and then the signatures.
  /// Returns the first fault, or nil if there is none.
  public func screen(_ claims: [SignedClaim]) -> BlockError? {
    for (index, claim) in claims.enumerated() {
      if let error = claim.claim.budgetError(rules) { return .claim(index, error) }
    }
    if let error = jointError(of: claims) { return error }
    for (index, claim) in claims.enumerated() {
      if let error = claim.signatureError(chain: chain, scheme: scheme) {
        return .claim(index, error)
      }
    }
    return nil
  }

  /// Checks the rules for a block as a whole: budget, duplicates and conflicting spends.
  public func jointError(of claims: [SignedClaim]) -> BlockError? {
    guard claims.count <= ProofRules.claimLimit else { return .tooManyClaims(claims.count) }
    var seen: [Digest: Int] = [:]
    var spent: [Spend: Int] = [:]
    var budget: UInt64 = 0
    for (index, claim) in claims.enumerated() {
      budget += UInt64(claim.claim.budget)
      guard budget <= rules.blockBudget else {
        return .blockBudget(budget, limit: rules.blockBudget)
      }
      if let first = seen.updateValue(index, forKey: claim.digest) {
        return .claim(index, .repeated(first))
      }
      for spend in claim.claim.spends {
        if let first = spent.updateValue(index, forKey: spend) {
          return .claim(index, .conflict(with: first, over: spend))
        }
      }
    }
    return nil
  }
}

extension Claim {
  func budgetError(_ rules: ProofRules) -> ClaimError? {
    budget <= rules.claimBudget ? nil : .budget(budget, limit: rules.claimBudget)
  }
}

/// The reason why a batch of claims is invalid.
public enum BlockError: Error, Hashable, Sendable, CustomStringConvertible {
  case tooManyClaims(Int)
  /// The claims' total budget exceeds the limit.
  case blockBudget(UInt64, limit: UInt64)
  /// The claim at this index is invalid.
  case claim(Int, ClaimError)
  /// A request with claims has no endorsements.
  case unendorsed

  public var description: String {
    switch self {
    case .tooManyClaims(let count): "\(count) claims are too many; at most \(ProofRules.claimLimit)"
    case .blockBudget(let budget, let limit):
      "its claims ask for \(budget) together; at most \(limit) is allowed"
    case .claim(let index, let error): "claim \(index): \(error)"
    case .unendorsed: "it has no endorsements of a request with claims"
    }
  }

  /// This fault in the form in which the consensus core reports an invalid block. The text is
  /// fixed, and contains no data from the claims.
  public var reason: InvalidBlockError {
    switch self {
    case .tooManyClaims: InvalidBlockError(code: 16, "it has too many claims")
    case .blockBudget: InvalidBlockError(code: 17, "its claims ask for too much together")
    case .claim(_, .malformed): InvalidBlockError(code: 19, "a claim can't be read")
    case .claim(_, .unsigned): InvalidBlockError(code: 20, "a claim lacks a signature")
    case .claim(_, .budget): InvalidBlockError(code: 21, "a claim asks for too much")
    case .claim(_, .repeated): InvalidBlockError(code: 22, "it has a claim twice")
    case .claim(_, .conflict): InvalidBlockError(code: 23, "two claims spend the same thing")
    case .claim(_, .refuted): InvalidBlockError(code: 25, "a claim is refuted")
    case .unendorsed: InvalidBlockError(code: 26, "a claim has no endorsements")
    }
  }
}
