import Witan
import WitanLedger
import WitanLedgerNode
import WitanNode
import WitanNodeProofs
import WitanProgram
import WitanProofs
import WitanText

/// `witan ledger prove`: the deposit for a claim, the claim, and its settlement by the nodes.
struct ClaimSubmission {
  static let command: Command = .client(
    "prove", "have a network check claims, and pay its validators",
    discussion: [
      "The key needs tokens; with --cluster it is by default the owner's. Nothing is paid for a claim that the network would refuse, or has proved for this key. After an interruption, run it again.",
      "For each claim it writes FILE.receipt, which witan client verify --claim checks.",
    ],
    options: [String](), parameters: [.operands(\.self, .file, atLeastOne: true, "claims")],
    examples: [
      Example("witan ledger --cluster net prove a.smt2", "proves a claim as the owner"),
      Example("witan ledger --cluster net prove *.smt2 --key me.key", "proves several"),
    ]
  ) { paths, options, output in
    try options.expect(LedgerApplication.self)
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
    let options = try given.signing()
    let client = try options.client(of: Ledger.Rules.self)
    self.options = options
    self.client = client
    parameters = try options.wait { try await client.governance().parameters }
  }

  private struct Unfit: Error { let reason: String }

  /// Each step is skipped if the ledger has its record.
  func run(_ given: GivenClaim, _ output: Output) throws -> ExitCode {
    let signer = Signer(try options.secret())
    let (claim, prove): (Claim, LedgerOperation)
    do {
      claim = try checked(given)
      prove = .prove(SignedClaim(claim, author: signer, chain: client.genesis.digest))
      let size = Request.footprint(of: [prove.encoded])
      let limit = parameters.requestByteLimit
      guard size <= limit else {
        throw Unfit(
          reason: "it needs \(size) bytes, and the network's request-byte-limit is \(limit)")
      }
    } catch let error as Unfit {
      output.warning("\(given.name.quotedPath) wasn't sent: \(error.reason)")
      return .bad
    }
    let deposit = try Ledger(LedgerGenesis()).deposit(for: prove, by: signer.publicKey)
    let key = StateKey.deposit(signer.publicKey, commitment: prove.commitment(by: signer.publicKey))
    let receipt = try options.wait { [client] in
      try await client.requireAccount(of: signer.publicKey)
      if try await client.read(key.row) == nil {
        try await client.submit(deposit)
      }
      // Any block with the claim proves it, even if the ledger knows it already.
      return try await client.perform(.submit([prove], withReceipt: true)).receipt
    }
    guard let receipt else { throw ClientFailure.unknown }
    try TextFile.write(receipt.encoded, to: given.name + ".receipt")
    if receipt.lineage.reduce(0, { $0 + $1.encoded.count }) > 32 << 10 {
      output.note(
        "the receipt lists \(receipt.lineage.count) changes of members; with a recent checkpoint as --trust, it lists only the later ones"
      )
    }
    let record = try options.wait { [client] in
      try await client.wait(for: .claim(claim.digest)) { $0 != nil }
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
          reason: "it takes \(measured.wallTime), which is more than nodes allow for its budget")
      }
      return claim
    }
  }
}
