import Witan
import WitanNode
import WitanProofs
import WitanText

/// `witan client verify` and `audit`: checks files with nothing but the genesis.
struct OfflineCheck {
  private struct Options: Sendable {
    var paths: [String] = []
    var archives: [String]?
    var claim: String?
  }

  static func verify(_ theorem: ReceiptTheorem) -> Command {
    .client(
      "verify", "check receipts, with nothing but the genesis", options: Options(),
      parameters: [
        .operands(\.paths, .file, atLeastOne: true, "files from submit --receipt or ledger prove"),
        .option("claim", \.claim, .file, "SMT-LIB file whose statements the receipts must prove"),
      ],
      network: ClientOptions.offline,
      examples: [
        Example("witan client --genesis genesis verify a.receipt", "exits with 1 if it is invalid"),
        Example("witan client --cluster net verify *.receipt", "checks several"),
        Example(
          "witan client --genesis genesis verify a.smt2.receipt --claim a.smt2",
          "checks that a ledger has proved it"),
      ]
    ) { own, options, output in
      // Other applications execute the same bytes without judging them.
      if own.claim != nil, try options.genesisAlone().applicationName != theorem.application {
        throw Diagnostic(
          "--claim: this network isn't a \(theorem.application)", remedy: "give the genesis of one")
      }
      return try OfflineCheck(own, options, output).verifyReceipts(proving: own.claim, theorem)
    }
  }

  static let audit: Command = .client(
    "audit", "check certified blocks, and name who caused a fork", options: Options(),
    parameters: [
      .operands(\.paths, .file, atLeastOne: true, "blocks from node_getCertificate"),
      .option(
        "archives", \.archives,
        .list(of: .text("DIR", .files), count: 1...4_096, example: "r0/data,r1/data"),
        "data folders of nodes, for a fork across views"),
    ], network: ClientOptions.offline,
    examples: [
      Example("witan client --genesis genesis audit a.block b.block", "exits with 3 after a fork"),
      Example(
        "witan client --cluster net audit a.block b.block --archives net/r0/data",
        "also reads a node's view-changes"),
    ]
  ) { try OfflineCheck($0, $1, $2).auditBlocks() }

  private let paths: [String]
  private let archives: [String]
  private let output: Output
  private let start: LightClient
  private let trustsCheckpoint: Bool

  private init(_ own: Options, _ options: ClientOptions, _ output: Output) throws {
    paths = own.paths
    archives = own.archives ?? []
    self.output = output
    trustsCheckpoint = options.checkpoint != nil
    // Proofs don't expire, although their signers may have left since.
    start = try LightClient(
      genesis: options.genesisAlone(),
      from: options.checkpoint.map { try TrustedCheckpoint(file: $0) }, timeOfDay: 0)
  }

  func verifyReceipts(proving claim: String?, _ theorem: ReceiptTheorem) throws -> ExitCode {
    let (valid, _) = try check("receipt", from: "--receipt") { (receipt: Receipt, client) in
      try client.verify(receipt)
    } facts: { receipt in
      var result: String?
      if case .result(let bytes) = receipt.outcome { result = Hex.encode(bytes) }
      return [
        Fact("block", .unsigned(receipt.sequence.rawValue), "block"),
        Fact("client", .string(receipt.request.client.hex), "client"),
        Fact("request", .string(receipt.request.digest.hex), "request"),
        Fact("result", .optional(result) { .string($0) }, "result", result ?? "too long"),
      ]
    }
    let isProved = try claim.map { try report(claimsOf: $0, in: valid, theorem) } ?? true
    return valid.count == paths.count && isProved ? .success : .bad
  }

  /// A quorum has judged each claim of a request that was executed, whatever the result.
  private func report(claimsOf path: String, in receipts: [Receipt], _ theorem: ReceiptTheorem)
    throws -> Bool
  {
    let theorems = receipts.flatMap(\.request.operations).compactMap(theorem.digest)
    let claims = try GivenClaim.readValid(path, budget: Claim.defaultBudget).map {
      (given: $0, isProved: theorems.contains($0.file.claim.theorem))
    }
    output.line()
    output.show(
      claims.map { given, isProved in
        [
          Fact("claim", .string(given.name), "claim"),
          Fact(
            "expected", .string(given.file.claim.expectation == .unsatisfiable ? "unsat" : "sat"),
            "statement"),
          .verdict("proved", isProved),
        ]
      })
    return claims.allSatisfy(\.isProved)
  }

  func auditBlocks() throws -> ExitCode {
    let (valid, verifier) = try check("certified block", from: "node_getCertificate") {
      (block: CertifiedBlock, client) in
      try client.follow(block.lineage)
      try client.verify(block.certificate, of: block.header)
    } facts: {
      [Fact("block", .unsigned($0.header.height.rawValue), "block")]
    }
    if try reportFork(valid, verifier) { return .safety }
    return valid.count == paths.count ? .success : .bad
  }

  /// Prints a row for each file. Returns the valid proofs, and a verifier for their epochs.
  private func check<Proof: Canonical>(
    _ name: String, from source: String, verify: (Proof, inout LightClient) throws -> Void,
    facts: (Proof) -> [Fact]
  ) throws -> ([Proof], Verifier) {
    var valid = [Proof]()
    var verifier = start.verifier
    output.show(
      try paths.map { (path) -> [Fact] in
        let bytes = try TextFile.readBytes(path, limit: 1 << 28)
        guard let proof = try? Proof(decoding: bytes) else {
          throw Diagnostic("it isn't a \(name)", remedy: "give one from \(source)", in: path)
        }
        var client = start
        var reason = String?.none
        do {
          try verify(proof, &client)
          valid.append(proof)
          if client.epoch > verifier.latestEpoch { verifier = client.verifier }
        } catch LightClient.Fault.forgotten(let epoch) where epoch < start.epoch {
          reason =
            trustsCheckpoint
            ? "it is older than the checkpoint; to trust former members, leave out --trust"
            : "it is older than the genesis; give that of the earlier network"
        } catch { reason = "\(error)" }
        let row: [Fact] = [Fact("file", .string(path), name), .verdict("valid", reason == nil)]
        return row + facts(proof) + [Fact("fault", .optional(reason, JSON.string), "reason")]
      })
    return (valid, verifier)
  }

  /// Two blocks at one height: the network has forked.
  private func reportFork(_ blocks: [CertifiedBlock], _ verifier: Verifier) throws -> Bool {
    var audit = Audit(verifier)
    for block in blocks { audit.add(block.certificate) }
    let forks = audit.findings().violations
    // A correct member may commit two blocks in two views. Only the view-changes in between show
    // which members hid the first block.
    func isBetween(_ statement: Statement) -> Bool {
      forks.contains {
        statement.epoch == $0.first.epoch
          && ($0.first.view...$0.second.view).contains(statement.view)
      }
    }
    for folder in archives {
      let problems = try DataFolder(folder).readAuditRecords { record in
        switch record {
        case .viewChange(let change), .leftView(let change):
          if isBetween(change.statement) { audit.add(record) }
        case .opened(let newView): if isBetween(newView.statement) { audit.add(record) }
        case .locked(let lock):
          if forks.contains(where: { $0.first.sequence == lock.header.height }) {
            audit.add(record)
          }
        default: break
        }
      }
      for problem in problems { output.warning(problem.problem) }
    }
    let verdict = audit.findings()
    for violation in forks {
      let culprits = verdict.culprits.map(\.description)
      output.line()
      output.line("The network has forked: two blocks were decided at \(violation.first.sequence).")
      output.line(
        culprits.isEmpty
          ? "They were decided in different views. To find the guilty members, give --archives the data folder of a correct node that was in the later view."
          : "Guilty: \(culprits.joined(separator: ", "))")
      output.record([
        "fork": .unsigned(violation.first.sequence.rawValue),
        "guilty": .array(verdict.culprits.map { .count($0.rawValue) }),
      ])
    }
    return !forks.isEmpty
  }
}

/// How to find the theorem that a receipt proves, for an application whose commands contain claims.
package struct ReceiptTheorem: Sendable {
  let application: String
  /// Nil for an operation without a claim.
  let digest: @Sendable (_ operation: [UInt8]) -> Digest?

  package init(of application: String, digest: @escaping @Sendable ([UInt8]) -> Digest?) {
    self.application = application
    self.digest = digest
  }
}
