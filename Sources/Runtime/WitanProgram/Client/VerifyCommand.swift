import Witan
import WitanEvents
import WitanProofs
import WitanText

/// `witan client verify`: checks proofs of rows and receipts, with nothing but the genesis.
struct VerifyCommand: Sendable {
  private var paths: [String] = []
  private var claim: String?

  static func command(
    of applications: [any NodeApplication.Type], _ theorem: ReceiptTheorem?
  ) -> Command {
    let claim = Parameter<Self>.option(
      "claim", \.claim, .file, "SMT-LIB file whose statements a ledger's receipts must prove")
    return .client(
      "verify", "check proofs and receipts, and print what they show",
      discussion: [
        "It needs no node. Exits with 1 if a file is invalid, or is the receipt of a refused command."
      ], options: Self(),
      parameters: [.operands(\.paths, .file, atLeastOne: true, "files from prove or --receipt")]
        + (theorem == nil ? [] : [claim]),
      network: ClientOptions.offline,
      examples: [
        Example(
          "witan client --genesis net/genesis verify proof", "prints its rows and their time"),
        Example("witan client --cluster net verify *.receipt", "checks several"),
      ]
    ) { own, options, output in
      let application = try applications.find(for: options.genesisAlone())
      // Other applications execute the same bytes without judging them.
      if own.claim != nil, let theorem, application.name != theorem.application {
        throw Diagnostic(
          "--claim: this network isn't a \(theorem.application)", remedy: "give the genesis of one")
      }
      let (receipts, areValid) = try own.checkFiles(of: application, options, output)
      guard let path = own.claim, let theorem else {
        return try areValid && receipts.allSatisfy { try $0.hasSucceeded } ? .success : .bad
      }
      return try report(claimsOf: path, in: receipts, theorem, output) && areValid ? .success : .bad
    }
  }

  /// Prints what each file shows. An invalid one shows nothing.
  private func checkFiles(
    of application: any NodeApplication.Type, _ options: ClientOptions, _ output: Output
  ) throws -> (receipts: [Receipt], areValid: Bool) {
    var receipts: [Receipt] = []
    var areValid = true
    for (number, path) in paths.enumerated() {
      let bytes = try TextFile.readBytes(path, limit: 1 << 28)
      var client = try options.lightClient()
      var facts: [Fact]
      do {
        if let proof = try? RowProof(decoding: bytes) {
          facts = try [.verdict("valid", true)] + Self.facts(of: proof, in: application, &client)
        } else if let receipt = try? Receipt(decoding: bytes) {
          try client.verify(receipt)
          facts = try Self.facts(of: receipt, in: application)
          receipts.append(receipt)
        } else {
          facts = [
            .verdict("valid", false),
            Fact("fault", "it is neither a proof nor a receipt", "reason"),
          ]
          areValid = false
        }
      } catch let error where !(error is Diagnostic) {
        facts = [
          .verdict("valid", false), Fact("fault", .string(try options.explain(error)), "reason"),
        ]
        areValid = false
      }
      if number > 0 { output.line() }
      output.show([Fact("file", .string(path), "file")] + facts)
    }
    return (receipts, areValid)
  }

  private static func facts(
    of proof: RowProof, in application: any NodeApplication.Type, _ client: inout LightClient
  ) throws -> [Fact] {
    let range = try proof.subject.range
    let proved = try proof.read(range, with: &client)
    let layout = application.tables.first {
      ([$0.prefix] + $0.indexes.map(\.prefix)).contains(range.prefix)
    }
    guard let layout else {
      throw Diagnostic(
        "this program doesn't know the public table \(range.table.quoted), or that index of it",
        remedy: "use the revision that made the proof")
    }
    return TableView(layout: layout, application: application).facts(of: proved, in: range)
  }

  private static func facts<Kind: NodeApplication>(
    of receipt: Receipt, in _: Kind.Type
  ) throws -> [Fact] {
    func list(_ key: String, _ title: String, _ values: [JSON]) -> [Fact] {
      [Fact(key, .array(values))] + values.map { .text(title, $0.harmlessText) }
    }
    let hasSucceeded = try receipt.hasSucceeded
    var replies: [JSON] = []
    var refusal: [Fact] = []
    for result in try receipt.results {
      switch result {
      case .success(let bytes): replies.append(JSON(cbor: bytes, of: Kind.App.Reply.self))
      case .failure(let bytes):
        let error = JSON(cbor: bytes, of: Kind.App.Failure.self)
        refusal = [Fact("refused", error, "refusal", error.harmlessText)]
      case .aborted(let error):
        refusal = [Fact("refused", "\(error)", "refusal", "\(error)".harmless)]
      case .rolledBack: break
      }
    }
    let heading = [
      Fact("valid", true),
      Fact(
        "succeeded", .bool(hasSucceeded), "proves",
        hasSucceeded ? "the call succeeded" : "the call was REFUSED",
        hasSucceeded ? .good : .bad),
      Fact("block", .unsigned(receipt.sequence.rawValue), "block"),
      Fact("client", .string(receipt.request.client.hex), "client"),
    ]
    let commands = receipt.request.operations.map { JSON(cbor: $0, of: Kind.App.Command.self) }
    return heading + list("commands", "command", commands) + list("replies", "reply", replies)
      + refusal
  }

  /// A quorum has judged each claim of a request that was executed, whatever the result.
  private static func report(
    claimsOf path: String, in receipts: [Receipt], _ theorem: ReceiptTheorem, _ output: Output
  ) throws -> Bool {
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
}

extension Receipt {
  fileprivate var hasSucceeded: Bool {
    get throws { if case .success? = try results.last { true } else { false } }
  }
}

extension TableView {
  /// What a valid proof shows.
  func facts(of proved: Proved<RowList>, in range: RowRange) -> [Fact] {
    let rows = rows(in: proved.content).map { ["key": $0.key, "value": $0.value] as JSON }
    let cursor = proved.content.cursor(in: range)
    let extent =
      cursor.map {
        "only the \(range.isDescending ? "last" : "first") \(rows.count); others follow --after \($0)"
      }
      ?? (rows.isEmpty ? "there is none" : "exactly \(rows.count)")
    let subject = describe(range).map {
      Fact($0.key, $0.value, $0.key, $0.value.string ?? $0.value.harmlessText)
    }
    let state = [
      Fact("block", .unsigned(proved.block.rawValue), "block"),
      Fact("time", .unsigned(proved.time.rawValue), "time", Micros(proved.time).date),
    ]
    let content = [
      Fact("complete", .bool(cursor == nil)), Fact("cursor", .optional(cursor) { "\($0)" }),
      Fact("rows", .array(rows), "rows", extent),
    ]
    return state + subject + content + rows.map { .text("", $0.harmlessText) }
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
