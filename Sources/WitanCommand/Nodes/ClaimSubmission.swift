import Witan
import WitanLedger
import WitanLedgerNode
import WitanNode
import WitanNodeProofs
import WitanProofs
import WitanText

/// `witan ledger prove`: the deposit for a claim, the claim, and the verdicts that settle it.
struct ClaimSubmission {
  static let command: Command = .client(
    "prove", "have a network check claims, and pay its validators",
    discussion: [
      "The key needs tokens; with --cluster it is by default the owner's. Nothing is paid for a claim that the network would refuse, or has proved for this key. After an interruption, run it again.",
      "For each claim it writes FILE.receipt, which witan client verify --claim checks.",
    ],
    options: [String](), parameters: [.operands(\.self, .file, atLeastOne: true, "claims")],
    examples: [
      Example("witan ledger --cluster net prove theorem.smt2", "proves a claim as the owner"),
      Example("witan ledger --cluster net prove *.smt2 --key me.key", "proves several"),
    ]
  ) { paths, options, output in
    try options.expect(.ledger)
    let submission = try ClaimSubmission(options)
    let budget = min(Claim.defaultBudget, submission.parameters.claimBudget)
    let claims = try paths.flatMap { try GivenClaim.readValid($0, budget: budget) }
    return try claims.map { try submission.run($0, output) }.first { $0 != .success } ?? .success
  }

  private let options: ClientOptions
  private let client: ApplicationClient<Ledger.Rules>
  private let parameters: Parameters
  private let pool = ProofPool(lanes: 1)

  private init(_ given: ClientOptions) throws {
    var options = given
    options.key = given.key ?? given.cluster.map { "\($0)/owner.key" }
    guard options.key != nil else {
      throw Diagnostic("--key is missing", remedy: "give the key of an account with tokens")
    }
    let client = try options.client(of: Ledger.Rules.self)
    (self.options, self.client) = (options, client)
    parameters = try options.wait { try await client.bytes.governance().parameters }
    guard parameters.solver == .linked else {
      throw Diagnostic.environment(
        "the network judges with Z3 \(parameters.solver), and this is \(SolverVersion.linked)",
        remedy: "set LD_PRELOAD to the libz3.so of that version")
    }
  }

  private struct Unfit: Error { let reason: String }

  /// Each step is skipped if the ledger has its record.
  func run(_ given: GivenClaim, _ output: Output) throws -> ExitCode {
    let signer = Signer(try options.secret())
    let (claim, prove): (Claim, LedgerOperation)
    do {
      claim = try checked(given)
      prove = .prove(SignedClaim(claim, author: signer, chain: client.bytes.genesis.digest))
      let size = Request.footprint(of: [prove.encoded])
      guard size <= parameters.requestByteLimit else {
        throw Unfit(
          reason:
            "it needs \(size) bytes, and the network's request-byte-limit is \(parameters.requestByteLimit)"
        )
      }
    } catch let error as Unfit {
      output.warning("\(given.name.quotedPath) wasn't sent: \(error.reason)")
      return .bad
    }
    let deposit = try Ledger(LedgerGenesis()).deposit(for: prove, by: signer.publicKey)
    let key = StateKey.deposit(signer.publicKey, commitment: prove.commitment(by: signer.publicKey))
    let receipt = try options.wait { [client] in
      if try await client.read(key.row) == nil {
        try await Self.submit(deposit, "deposit", with: client)
      }
      // Any block with the claim proves it, even if the ledger knows it already.
      return try await client.bytes.submit([prove.encoded]).receipt
    }
    guard let receipt else { throw ClientFailure.unknown }
    try TextFile.write(receipt.encoded, to: given.name + ".receipt")
    let record = try options.wait { [client] in
      let row = StateKey.claim(claim.digest).row
      if let settled = try await client.read(row) { return Optional(settled) }
      let verdicts = await Self.verdicts(on: claim.digest, with: client.bytes)
      try await Self.submit(.settle(VerdictCertificate(verdicts)), "settlement", with: client)
      return try await client.read(row)
    }
    guard case .claim(let settled)? = record else { throw ClientFailure.unknown }
    output.show([
      Fact("file", .string(given.name), "file"), Fact("claim", .string(claim.digest.hex), "claim"),
      Fact("difficulty", .unsigned(settled.outcome.difficulty), "difficulty"),
      Fact("block", .unsigned(receipt.sequence.rawValue), "proved in block"),
      Fact("settled", .unsigned(settled.height.rawValue), "settled in block"),
      Fact("receipt", .string(given.name + ".receipt"), "receipt"),
    ])
    return .success
  }

  /// The deposit for a claim that the nodes refuse would be lost.
  private func checked(_ given: GivenClaim) throws -> Claim {
    let limit = min(UInt64(parameters.claimBudget), ProofRules().blockBudget)
    guard given.file.claim.budget <= limit else {
      throw Unfit(
        reason: "its budget exceeds the network's claim-budget of \(limit)")
    }
    guard given.file.claim.parties.isEmpty else {
      throw Unfit(reason: "it needs the signatures of other parties")
    }
    switch try given.completed(by: pool) {
    case .ruling(let ruling): throw Unfit(reason: "it is \(ruling.outcome)")
    case .claim(let claim):
      let measured = pool.measuredRulings(on: [claim])[0]
      guard measured.ruling.isProved else {
        throw Unfit(reason: "it is \(measured.ruling.outcome)")
      }
      guard measured.wasQuick(for: claim) else {
        throw Unfit(
          reason: "it takes \(measured.wall), which is more than nodes allow for its budget")
      }
      return claim
    }
  }

  /// The deposit is paid already, so it is worth waiting half a minute for slow validators.
  private static func verdicts(on claim: Digest, with client: ByteClient) async -> [SignedOutcome] {
    var verdicts: [SignedOutcome] = []
    for seconds: UInt64 in [2, 4, 8, 16] {
      verdicts = await client.verdicts(on: claim, within: .seconds(seconds))
      let members = client.members
      var seats = SeatSet()
      for seat in verdicts.compactMap({ members.seat(of: $0.signer) }) { seats.insert(seat) }
      if members.quorum.isReached(by: members.power(of: seats)) { break }
    }
    return verdicts
  }

  private static func submit(
    _ operation: LedgerOperation, _ name: String, with client: ApplicationClient<Ledger.Rules>
  ) async throws {
    do { try await client.submit(operation) } catch let refusal as LedgerRefusal {
      throw Diagnostic(
        "the ledger refused the \(name): \(refusal)", remedy: "give another claim or key")
    }
  }
}
