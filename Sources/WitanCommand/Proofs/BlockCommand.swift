import Glibc
import Witan
import WitanCrypto
import WitanNode
import WitanProofs
import WitanText

/// `witan block`
enum BlockCommand {
  private struct MakeOptions: Sendable {
    var claims: [String] = []
    var key: String?
    var out: String?
    var previous: Digest?
  }

  private struct FileOptions: Sendable {
    var file: String?
  }

  static let command: Command = Command(
    "block", .prove, "make, verify and print proof blocks",
    discussion: [
      "A proof block is a signed list of signed claims. Claims are SMT-LIB 2; their signatures are in "
        + "set-info commands, which other solvers ignore."
    ],
    examples: [
      Example(
        "witan block make a.smt2 b.smt2 --key me.key --out one.block", "makes a block of two claims"
      ),
      Example("witan block verify one.block", "checks its signatures and all claims"),
    ],
    subcommands: [make, verify, show])

  private static let make: Command = Command(
    "make", .prove, "make a block of claims",
    options: MakeOptions(),
    parameters: [
      .repeatable("claims", \.claims, .file, "a claim; unsigned claims are signed with --key"),
      .option("key", \.key, .file, "the proposer's key, from witan keygen; required"),
      .option("out", \.out, .file, "new file for the block; required"),
      .option("previous", \.previous, .hexadecimal("HEX"), "digest of the previous block"),
      .operands(\.claims, .file, atLeastOne: false, "claims"),
    ],
    examples: [
      Example("witan block make --claims a.smt2 --key me.key --out one.block", "of one claim"),
      Example("witan block make *.smt2 --key me.key --out all.block", "of all claims in a folder"),
    ]
  ) { options, output in
    func required(_ value: String?, _ option: String) throws(Diagnostic) -> String {
      if let value { return value }
      throw Diagnostic("\(option) is missing", remedy: "give \(option) FILE")
    }
    let key = try required(options.key, "--key")
    let out = try required(options.out, "--out")
    _ = try required(options.claims.first, "--claims")
    guard !TextFile.hasContent(out) else {
      throw Diagnostic("it exists", remedy: "remove it, or give --out a new file", in: out)
    }
    let signer: Signer
    do { signer = Signer(try KeyFile.read(from: key)) } catch {
      throw Diagnostic("\(error)", remedy: "give --key a file that witan keygen wrote")
    }
    let adjudicator = ProofPool.ownWorkers()
    let claims = try options.claims.map { try signedClaim($0, signer, adjudicator) }
    let block = ProofBlock(
      previous: options.previous ?? .zero, timestamp: SystemClock.timeOfDay, claims: claims,
      proposer: signer)
    try TextFile.write(block.file, to: out)
    let fault = examiner(adjudicator).screen(claims).map { "\($0)" }
    output.show([
      Fact("file", .string(out), "file"), Fact("digest", .string(block.digest.hex), "digest"),
      Fact("claims", .count(claims.count), "claims"),
      Fact("proposer", .string(block.proposer.hex), "proposer"),
      Fact(
        "fault", .optional(fault, JSON.string), fault == nil ? nil : "invalid",
        fault?.onOneLine, .bad),
    ])
    return .success
  }

  private static func signedClaim(
    _ path: String, _ signer: Signer, _ adjudicator: ProofPool
  ) throws -> SignedClaim {
    let place = Diagnostic.Location(file: path)
    let given: GivenClaim
    do { given = try GivenClaim.read(path, budget: Claim.defaultBudget) } catch let error
      as GivenClaim.Unreadable
    {
      throw Diagnostic(error.fault, remedy: "correct the script", at: place)
    }
    if let signed = given.file.signed, !given.file.lacksWitness { return signed }
    switch try given.completed(by: adjudicator) {
    case .claim(let claim): return SignedClaim(claim, author: signer, parties: [signer])
    case .ruling(let ruling):
      throw Diagnostic(
        "no witness was found: \(ruling.outcome)", remedy: "add a witness, or assert unsat",
        at: place)
    }
  }

  private static func examiner(_ adjudicator: ProofPool) -> BlockExaminer {
    BlockExaminer(rules: ProofRules(), chain: .zero, scheme: .ed25519, adjudicator: adjudicator)
  }

  private static let verify: Command = Command(
    "verify", .prove, "verify the signatures and claims of a block",
    discussion: ["Exits with 1 if the block is invalid."],
    options: FileOptions(),
    parameters: [.operand(\.file, .file, isRequired: true, "the block")],
    examples: [
      Example("witan block verify one.block", "prints whether replicas would accept it"),
      Example("witan block verify one.block --json | jq .verdicts", "prints all verdicts"),
    ]
  ) { options, output in
    let path = options.file ?? ""
    let block = try read(path)
    let examination = examiner(ProofPool.ownWorkers()).examine(block)
    let fault = examination.fault.map { "\($0)" }
    output.show([
      Fact("file", .string(path), "file"), Fact("digest", .string(block.digest.hex), "digest"),
      Fact("valid", .bool(fault == nil), "valid", nil, fault == nil ? .good : .bad),
      Fact(
        "reason", .optional(fault, JSON.string), fault == nil ? nil : "reason", fault?.onOneLine),
      Fact("difficulty", .count(examination.difficulty), "difficulty"),
      Fact("verdicts", .strings(examination.rulings.map(\.outcome.word))),
    ])
    return fault == nil ? .success : .bad
  }

  private static let show: Command = Command(
    "show", .prove, "print the contents of a block",
    options: FileOptions(),
    parameters: [.operand(\.file, .file, isRequired: true, "the block")],
    examples: [
      Example("witan block show one.block", "prints its header and a list of its claims"),
      Example("witan block show one.block --json | jq -r .claims[0].script", "prints a claim"),
    ]
  ) { options, output in
    let block = try read(options.file ?? "")
    let claims = block.claims.enumerated().map { index, signed -> [Fact] in
      let claim = signed.claim
      let isSatisfiable = if case .satisfiable = claim.expectation { true } else { false }
      return [
        Fact(nil, .count(index), "claim"), Fact("title", .string(claim.title), "title"),
        Fact("asserts", .string(isSatisfiable ? "sat" : "unsat"), "asserts"),
        Fact("budget", .count(claim.budget), "budget"), Fact("bytes", .count(claim.size), "bytes"),
        Fact("author", .string(signed.author.hex), "author", signed.author.short),
        Fact("digest", .string(signed.digest.hex)),
        Fact("script", .string(String(decoding: claim.script, as: UTF8.self))),
      ]
    }
    let facts = [
      Fact("digest", .string(block.digest.hex), "digest"),
      Fact("previous", .string(block.previous.hex), "previous"),
      Fact("proposer", .string(block.proposer.hex), "proposer"),
      Fact(
        "timestampMicros", .count(block.timestamp.rawValue), "timestamp", date(block.timestamp)),
      Fact("claims", .array(claims.map(\.json))),
    ]
    output.show(facts)
    output.line()
    output.table(Table(records: claims))
    return .success
  }

  private static func read(_ path: String) throws -> ProofBlock {
    // The largest block of the engine, and as much again for signatures.
    let bytes = try TextFile.readBytes(path, limit: 2 * Bounds.blockBytes)
    do { return try ProofBlock(file: bytes) } catch {
      throw Diagnostic(
        "it isn't a valid block: \(error)", remedy: "make one with witan block make", in: path)
    }
  }

  /// `2026-03-01 12:00:00 UTC`
  private static func date(_ time: Micros) -> String {
    var seconds = time_t(clamping: time.rawValue / 1_000_000)
    var parts = tm()
    var text = [CChar](repeating: 0, count: 64)
    guard gmtime_r(&seconds, &parts) != nil,
      strftime(&text, text.count, "%Y-%m-%d %H:%M:%S UTC", &parts) > 0
    else { return "\(time)" }
    return String(decoding: text.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
  }
}
