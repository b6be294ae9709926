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
    discussion: ["The key needs tokens; with --cluster it is by default the owner's."],
    options: [String](), parameters: [.operands(\.self, .file, atLeastOne: true, "claims")],
    examples: [
      Example("witan ledger --cluster net prove theorem.smt2", "proves a claim as the owner"),
      Example("witan ledger --cluster net prove *.smt2 --key me.key", "proves several"),
    ]
  ) { paths, options, output in
    try options.expect(.ledger)
    let submission = try ClaimSubmission(options)
    return try paths.map { try submission.run($0, output) }.first { $0 != .success } ?? .success
  }

  private var options: ClientOptions

  private init(_ options: ClientOptions) throws(Diagnostic) {
    self.options = options
    self.options.key = options.key ?? options.cluster.map { "\($0)/owner.key" }
    guard self.options.key != nil else {
      throw Diagnostic("--key is missing", remedy: "give the key of an account with tokens")
    }
  }

  func run(_ path: String, _ output: Output) throws -> ExitCode {
    let genesis = try options.network().genesis
    let (claim, ruling) = try judged(path)
    // The deposit of a claim that isn't proved would be lost.
    guard let claim, ruling.isProved else {
      output.warning(
        "\(path.quotedPath) isn't proved, so it wasn't sent; see witan judge \(path.shellWord)")
      return .bad
    }
    let (client, signer) = (try options.client(of: Ledger.Rules.self), Signer(try options.secret()))
    let prove = LedgerOperation.prove(SignedClaim(claim, author: signer, chain: genesis.digest))
    let deposit = try Ledger(LedgerGenesis()).deposit(for: prove, by: signer.publicKey)
    let (proved, settled, verdicts) = try options.wait {
      try await Self.submit(deposit, "deposit", with: client)
      let proved = try await Self.submit(prove, "claim", with: client)
      let verdicts = await Self.verdicts(on: claim.digest, with: client.bytes)
      let settle = LedgerOperation.settle(VerdictCertificate(verdicts))
      return (proved, try await Self.submit(settle, "settlement", with: client), verdicts.count)
    }
    output.show([
      Fact("file", .string(path), "file"), Fact("claim", .string(claim.digest.hex), "claim"),
      Fact("difficulty", .unsigned(ruling.difficulty), "difficulty"),
      Fact("block", .unsigned(proved.rawValue), "proved in block"),
      Fact("settled", .unsigned(settled.rawValue), "settled in block"),
      Fact("verdicts", .count(verdicts), "validators paid"),
    ])
    return .success
  }

  private func judged(_ path: String) throws -> (Claim?, Ruling) {
    let pool = ProofPool.ownWorkers(1)
    do {
      switch try GivenClaim.read(path, budget: Claim.defaultBudget).completed(by: pool) {
      case .claim(let claim): return (claim, pool.rulings(on: [claim])[0])
      case .ruling(let ruling): return (nil, ruling)
      }
    } catch let error as GivenClaim.Unreadable {
      throw Diagnostic(error.fault, remedy: "correct the claim", in: path)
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

  @discardableResult
  private static func submit(
    _ operation: LedgerOperation, _ name: String, with client: ApplicationClient<Ledger.Rules>
  ) async throws -> SequenceNumber {
    do { return try await client.submit(operation).block } catch let refusal as LedgerRefusal {
      throw Diagnostic(
        "the ledger refused the \(name): \(refusal)", remedy: "give another claim or key")
    }
  }
}
