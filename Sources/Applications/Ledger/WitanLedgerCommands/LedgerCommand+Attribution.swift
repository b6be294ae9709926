import Witan
import WitanLedger
import WitanNode
import WitanProgram
import WitanProofs
import WitanText

extension LedgerCommand {
  private struct Attribution: Sendable {
    var claim: String?
    var member: String?
    var others: [String] = []
    var search = ClaimSearch()
  }

  static let attribute: Command = .client(
    "attribute", "attribute a theorem to an anonymous member of a ring",
    discussion: [
      "The ring consists of --member and all --other keys. The ledger records that one of them has signed, but not which. Each member can sign once in a ring.",
      "The theorem's author, --key, stays public and pays the fee. So it shouldn't be traceable to the member.",
    ],
    options: Attribution(),
    parameters: [
      .operand(\.claim, .file, isRequired: true, "a claim that witan ledger prove has proved"),
      .option("member", \.member, .file, "the key file of the member that signs"),
      .repeatable("other", \.others, .text("KEY"), "another member of the ring; give 2 to 99"),
      .option("search-time", \.search.time, .duration(), ClaimSearch.timeHelp),
      .option("search-with", \.search.program, .text("COMMAND"), ClaimSearch.programHelp),
    ],
    examples: [
      Example(
        "witan ledger --cluster net attribute a.smt2 --member a --other b --other c",
        "hides the signer among the keys of three files"),
      Example(
        "witan ledger --cluster net attribute a.smt2 --member b --other a --other c",
        "lets another member of that ring sign"),
    ]
  ) { options, given, output in
    try given.expect(LedgerApplication.self)
    guard options.member != nil else {
      throw WitanError("--member is missing", remedy: "give the key file of the member that signs")
    }
    let claims = try GivenClaim.readValid(options.claim ?? "", budget: Claim.defaultBudget)
    guard claims.count == 1 else {
      throw WitanError(
        "it has \(claims.count) claims", remedy: "give a file with one", in: options.claim ?? "")
    }
    let secret = try ClientOptions(key: options.member).secret()
    let others = try options.others.map { try PublicKey(argument: $0, of: "--other") }
    let keys = Set(others + [secret.publicKey]).sorted()
    let ring = LedgerOperation.ringDigest(keys)
    let network = try given.signing()
    let client = try network.client(of: Ledger.Rules.self)
    // Unless the whole claim is a theorem, `prove` has sent only the assertions that it needs.
    let whole = claims[0].file.claim
    let isWhole = try network.wait { try await client[.theorem(whole.theorem)] } != nil
    let sent = isWhole ? nil : try options.search.reductions(of: [whole], output)[0]
    let theorem = (sent ?? whole).theorem
    let message = LedgerOperation.attribution(
      theorem: theorem, ring: ring, chain: client.genesis.digest)
    guard let signature = RingSignature(message, by: secret, in: keys, scope: ring) else {
      throw WitanError("these keys are no ring", remedy: "give --other for 2 to 99 further keys")
    }
    let own = try network.secret().publicKey
    try network.wait {
      // The fee would be kept after these refusals.
      guard let known = try await client[.theorem(theorem)].theorem else {
        throw LedgerError.unproved
      }
      guard known.author == own else { throw LedgerError.notAuthor }
      guard known.ghost == nil else { throw LedgerError.attributed }
      guard try await client[.ringTag(ring: ring, tag: signature.tag)] == nil else {
        throw LedgerError.acted
      }
      if try await client[.ring(ring)] == nil { try await client.submit(.formRing(keys)) }
      try await client.submit(.attribute(theorem: theorem, ring: ring, signature: signature))
    }
    output.show([
      Fact("theorem", .string(theorem.hex), "theorem"), Fact("ring", .string(ring.hex), "ring"),
      Fact("members", .count(keys.count), "members"),
      Fact("tag", .string(signature.tag.hex), "signer's tag"),
    ])
    return .success
  }
}
