import Witan
import WitanLedger
import WitanNode
import WitanProgram
import WitanProofs
import WitanText

extension LedgerCommand {
  static let claims: Command = .client(
    "claims", "list the proved claims",
    discussion: [
      "The oldest come first. A claim has a difficulty and a reward once its members have given their verdicts."
    ], options: Options(),
    parameters: [
      .operand(
        \.subject, .text("KEY"), isRequired: false,
        "list only the claims that this key file or public key sent")
    ],
    examples: [
      Example("witan ledger --cluster net claims", "prints all proved claims"),
      Example("witan ledger --cluster net claims net/owner.key", "prints the owner's claims"),
    ]
  ) { options, network, output in
    try network.expect(LedgerApplication.self)
    let submitter = try options.subject.map { try PublicKey(argument: $0, of: "KEY") }
    let client = try network.client(of: Ledger.Rules.self)
    /// The timeout applies to each batch, because a ledger may have any number of claims.
    func records(_ key: (Digest) -> StateKey) throws -> [(key: StateKey, value: Record)] {
      var records: [(key: StateKey, value: Record)] = []
      // The keys of one case begin with what those of two very different digests have in common.
      let highest = Digest(bytes: Array(repeating: 0xFF, count: Digest.byteCount)) ?? .zero
      let common = zip(key(.zero).row.key, key(highest).row.key).prefix { $0 == $1 }.map(\.0)
      var rest: Rows<StateKey, Record>? = Rows(RowRange(prefix: common))
      while let rows = rest {
        let batch = try network.wait { try await client.read(rows) }
        records += batch.rows
        rest = batch.rest
      }
      return records
    }
    var proved: [(digest: Digest, claim: ProvedClaim)] = []
    for case (.proof(let digest), .proof(let claim)) in try records(StateKey.proof)
    where submitter == nil || submitter == claim.submitter {
      proved.append((digest, claim))
    }
    guard !proved.isEmpty else {
      output.note("there is no such claim yet; send one with witan ledger prove")
      return .success
    }
    var settled: [Digest: SettledClaim] = [:]
    for case (.claim(let digest), .claim(let claim)) in try records(StateKey.claim) {
      settled[digest] = claim
    }
    proved.sort { $0.claim.height < $1.claim.height }
    output.show(proved.map { $0.claim.facts(digest: $0.digest, settled: settled[$0.digest]) })
    return .success
  }
}

extension ProvedClaim {
  fileprivate func facts(digest: Digest, settled: SettledClaim?) -> [Fact] {
    let finding =
      summary.isContradiction ? Claim.Expectation.contradiction : Claim.Expectation.consistency()
    return [
      Fact("block", .unsigned(height.rawValue), "block"),
      Fact("claim", .string(digest.hex)),
      Fact("submitter", .string(submitter.hex)),
      Fact("title", .string(summary.title), "title", summary.title.harmless),
      Fact("difficulty", .optional(settled) { .unsigned($0.outcome.difficulty) }, "difficulty"),
      Fact(
        "reward", .optional(settled) { .unsigned($0.reward.units) }, "members earn",
        settled.map { "\($0.reward)" }),
      Fact("finding", .string(finding), "shown"),
      Fact(
        "lastAssertion", .string(summary.lastAssertion), "ends with", summary.lastAssertion.harmless
      ),
    ]
  }
}
