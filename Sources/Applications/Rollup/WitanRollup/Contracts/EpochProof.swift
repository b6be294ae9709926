import Witan
import WitanLedger
import WitanProofs

/// The statement of a proof: no block in a range changes the total value, and neither do the
/// transitions between them.
public struct EpochStatement: Hashable, Sendable {
  public let headers: [RollupHeader]

  /// The number of blocks per claim. This takes a twentieth of a claim's budget; with fewer, the
  /// claims of a long epoch would exceed a block's budget.
  static let blocksPerClaim = 512

  public init(_ headers: [RollupHeader]) { self.headers = headers }

  /// The statement as claims, each about up to `blocksPerClaim` blocks and the transition to the
  /// first of them: value leaves the rollup only as fees to proposers.
  public var claims: [Claim] {
    get throws(Malformed) {
      var claims: [Claim] = []
      for start in stride(from: 0, to: headers.count, by: Self.blocksPerClaim) {
        let end = min(start + Self.blocksPerClaim, headers.count)
        claims.append(try claim(about: start..<end))
      }
      return claims
    }
  }

  private func claim(about range: Range<Int>) throws(Malformed) -> Claim {
    var guards: [Term] = []
    var posts: [Term] = []
    // The result of the previous block, which is in another claim.
    if range.lowerBound > 0 { guards.append(after(range.lowerBound - 1)) }
    for index in range {
      let header = headers[index]
      let (before, fees) = (Self.term("before", index), Self.term("fees", index))
      guards += [
        before .== Self.number(header.valueBefore), after(index), fees .== Self.number(header.fees),
      ]
      posts.append(before .== Self.term("after", index) + fees)
      if index > 0 { posts.append(before .== Self.term("after", index - 1)) }
    }
    let first = range.lowerBound
    let last = range.upperBound - 1
    var intent = Intent.conservation(
      "blocks \(headers[first].number) to \(headers[last].number) conserve value",
      accounts: [
        ("rollup", Self.term("after", last) - Self.term("before", first)),
        ("proposers", Term.sum(range.map { Self.term("fees", $0) })),
      ], guards: guards)
    intent.posts += posts
    return try intent.claim()
  }

  private func after(_ index: Int) -> Term {
    Self.term("after", index) .== Self.number(headers[index].valueAfter)
  }

  private static func term(_ name: String, _ index: Int) -> Term { .int("\(name)\(index)") }

  /// Amounts are below 2⁶³.
  private static func number(_ amount: Amount) -> Term { .number(Int(clamping: amount.units)) }

  /// Whether the statement holds, by plain arithmetic. Checked before the solver is used.
  public var holds: Bool {
    for (index, header) in headers.enumerated() {
      let (sum, overflow) = header.valueAfter.units.addingReportingOverflow(header.fees.units)
      guard !overflow, sum == header.valueBefore.units else { return false }
      if index > 0, headers[index - 1].valueAfter != header.valueBefore { return false }
    }
    return true
  }
}

/// A proof of an epoch: a `ClaimBatch` that claims the conservation of value for its blocks.
///
/// It refers to the archive of the last block, so it can't be reused for other blocks with the same
/// amounts. The replicas of L1 judge its claims before they vote.
public struct EpochProof: Hashable, Sendable, CodableAsBytes {
  /// The claims, signed by the prover.
  public let block: ClaimBatch

  /// Creates a proof; throws if the statement is too long.
  public init(
    _ statement: EpochStatement, archive: Digest, at time: Micros, by signer: Signer, chain: Digest
  ) throws(Malformed) {
    block = ClaimBatch(
      previous: archive, timestamp: Timestamp(time),
      claims: try statement.claims.map { SignedClaim($0, author: signer, chain: chain) },
      proposer: signer, chain: chain)
  }

  public init(_ block: ClaimBatch) { self.block = block }

  /// Whether the proof is for this statement, and signed by its prover.
  func verifies(
    _ statement: EpochStatement, archive: Digest, before examiner: BlockExaminer
  ) -> Bool {
    guard block.previous == archive, statement.holds, let claims = try? statement.claims,
      block.claims.map(\.claim) == claims,
      block.claims.allSatisfy({ $0.author == block.proposer })
    else { return false }
    return block.isSigned(chain: examiner.chain, scheme: examiner.scheme)
      && examiner.screen(block.claims) == nil
  }

  public func encode(to writer: inout ByteWriter) { writer.write(block) }

  public init(from reader: inout ByteReader) throws(Malformed) {
    block = try ClaimBatch(from: &reader)
  }
}
