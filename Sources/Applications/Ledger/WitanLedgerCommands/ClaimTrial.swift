import Witan
import WitanLedger
import WitanNodeProofs
import WitanProgram
import WitanProofs
import WitanText

/// Tries claims on this machine, because the deposit for one that the members refuse is lost.
struct ClaimTrial {
  typealias UnprovedClaimError = ClaimSubmission.UnprovedClaimError
  typealias Finding = (name: String, result: Result<SignedClaim, UnprovedClaimError>)
  private typealias Candidate = (name: String, claim: Result<Claim, UnprovedClaimError>)

  private let parameters: Parameters
  /// The budget of claims that don't set their own.
  private let budget: UInt32
  private let highestBudget: UInt32
  private let author: Signer
  private let chain: Digest
  private let pool = ProofPool(lanes: nil)

  /// The number of claims that are checked between two updates of the progress bar.
  private static let step = 32

  init(under parameters: Parameters, budget: UInt32?, by author: Signer, chain: Digest) throws {
    highestBudget = min(parameters.claimBudget, UInt32(clamping: ProofRules().blockBudget))
    self.budget = budget ?? min(Claim.defaultBudget, parameters.claimBudget)
    self.parameters = parameters
    self.author = author
    self.chain = chain
    guard self.budget <= highestBudget else {
      throw WitanError(
        "--budget exceeds the network's claim-budget", remedy: "give at most \(highestBudget)")
    }
  }

  /// Each claim in the files, signed or with the reason for not sending it. Without a search, the
  /// claims aren't checked either.
  func results(
    of paths: [String], solvingAfter search: ClaimSearch?, _ output: Output
  ) throws -> [Finding] {
    var candidates = try paths.flatMap(read)
    if let search {
      let places = candidates.indices.filter { (try? candidates[$0].claim.get()) != nil }
      let claims = candidates.compactMap { try? $0.claim.get() }
      let smaller = try search.reductions(of: claims, output)
      let progress = output.progress("checking claims")
      for start in stride(from: 0, to: claims.count, by: Self.step) {
        progress.update(start, of: claims.count)
        let part = start..<min(start + Self.step, claims.count)
        let results = solve(Array(claims[part]), orSmaller: Array(smaller[part]))
        for (place, result) in zip(places[part], results) { candidates[place].claim = result }
      }
    }
    return candidates.map { ($0.name, $0.claim.flatMap(signed)) }
  }

  /// Prefers the smaller claim, unless the solver can't prove it.
  private func solve(_ claims: [Claim], orSmaller smaller: [Claim?]) -> [Result<
    Claim, UnprovedClaimError
  >] {
    var chosen = zip(smaller, claims).map { $0 ?? $1 }
    var rulings = pool.rulings(on: chosen)
    let failed = claims.indices.filter { smaller[$0] != nil && !rulings[$0].isProved }
    for (index, ruling) in zip(failed, pool.rulings(on: failed.map { claims[$0] })) {
      chosen[index] = claims[index]
      rulings[index] = ruling
    }
    return zip(chosen, rulings).map {
      $1.isProved ? .success($0) : .failure(UnprovedClaimError($1.outcome))
    }
  }

  private func read(_ path: String) throws -> [Candidate] {
    let claims: [Result<GivenClaim, GivenClaim.UnreadableScriptError>]
    do {
      claims = try GivenClaim.read(path, budget: budget)
    } catch let error as WitanError {
      return [(path, .failure(UnprovedClaimError(reason: error.problem)))]
    }
    return try claims.map { claim -> Candidate in
      switch claim {
      case .success(let given): (given.name, try completed(given))
      case .failure(let error): (error.name, .failure(UnprovedClaimError(reason: error.problem)))
      }
    }
  }

  private func completed(_ given: GivenClaim) throws -> Result<Claim, UnprovedClaimError> {
    guard given.file.claim.budget <= highestBudget else {
      return .failure(
        UnprovedClaimError(
          reason: "its budget exceeds the network's claim-budget of \(highestBudget)"))
    }
    switch try given.completed(by: pool) {
    case .ruling(let ruling): return .failure(UnprovedClaimError(ruling.outcome))
    case .claim(let claim): return .success(claim)
    }
  }

  private func signed(_ claim: Claim) -> Result<SignedClaim, UnprovedClaimError> {
    let signed = SignedClaim(claim, author: author, chain: chain)
    let size = Request.footprint(of: [LedgerOperation.prove(signed).encoded])
    let limit = parameters.requestByteLimit
    guard size > limit else { return .success(signed) }
    let reason = "it needs \(size) bytes, and the network's request-byte-limit is \(limit)"
    return .failure(UnprovedClaimError(reason: reason))
  }
}
