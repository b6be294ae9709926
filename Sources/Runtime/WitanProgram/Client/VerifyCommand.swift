import Witan
import WitanEvents
import WitanProofs
import WitanText

/// `witan client verify`: checks proofs and receipts, with nothing but the genesis.
struct VerifyCommand: Sendable {
  private var paths: [String] = []
  private var root: Digest?

  static func command(
    of applications: [any NodeApplication.Type], _ files: ApplicationFiles?
  ) -> Command {
    let root = Parameter<Self>.option(
      "root", \.root, .digest, "the certified root that a ledger's proof or transition must have")
    let ledgers = [
      "For a ledger, it also checks transitions and proofs of records, which need --root. If you add files that end in .smt2, the receipts must prove their claims. Exits with 6 if either is missing."
    ]
    return .client(
      "verify", "check proofs and receipts, and print what they show",
      discussion: [
        "It needs no node. Exits with 1 if a file is invalid, or is the receipt of a refused command."
      ] + (files == nil ? [] : ledgers), options: Self(),
      parameters: [.operands(\.paths, .file, atLeastOne: true, "proofs and receipts")]
        + (files == nil ? [] : [root]),
      network: ClientOptions.offline,
      examples: [
        Example(
          "witan client --genesis net/genesis verify proof", "prints its rows and their time"),
        Example("witan client --cluster net verify *.receipt", "checks several receipts"),
      ]
    ) { own, options, output in
      let application = try applications.find(for: options.genesisAlone())
      // Other applications execute the same bytes without checking them.
      let files = files?.application == application.name ? files : nil
      let claimPaths = own.paths.filter(isClaim)
      guard files != nil || claimPaths.isEmpty && own.root == nil else {
        throw WitanError(
          "\(claimPaths.first?.quotedPath ?? "--root") is for a ledger, and this network isn't one",
          remedy: "give the genesis of a ledger")
      }
      let contents = try own.checkFiles(of: application, files, options, output)
      let proved = contents.flatMap { $0?.claims ?? [] }
      let areProved = try report(claimsOf: claimPaths, among: proved, output)
      if proved.contains(where: { $0.expectation == .unsatisfiable }) {
        output.note(
          "a contradiction proves the goal that a claim has negated, unless its assumptions alone are impossible; --json has the whole scripts"
        )
      }
      if proved.contains(where: { $0.expectation != .unsatisfiable }) {
        output.note(
          "assertions that can all hold have a solution; that proves nothing about all values")
      }
      guard contents.allSatisfy({ $0?.isRefusal == false }) else { return .bad }
      var unanswered = areProved ? [] : ["no receipt proves each of your claims; add those that do"]
      let needsRoot = contents.contains { $0?.needsRoot == true }
      if needsRoot, own.root == nil {
        unanswered.append(
          "anyone can make such a file for a root of their own; give a certified --root")
      } else if !needsRoot, own.root != nil {
        unanswered.append("no file was compared with --root; add a transition or a record's proof")
      }
      for text in unanswered { output.note("unanswered: \(text)") }
      return unanswered.isEmpty ? .success : .unanswered
    }
  }

  private static func isClaim(_ path: String) -> Bool { path.hasSuffix(".smt2") }

  /// What a valid file shows.
  private struct Content {
    let facts: [Fact]
    var claims: [Claim] = []
    var isRefusal = false
    /// Whether it is valid only under a root that no member has signed.
    var needsRoot = false
  }

  /// Prints and returns what each file shows. An invalid one shows nothing.
  private func checkFiles(
    of application: any NodeApplication.Type, _ files: ApplicationFiles?, _ options: ClientOptions,
    _ output: Output
  ) throws -> [Content?] {
    var contents: [Content?] = []
    for (number, path) in paths.filter({ !Self.isClaim($0) }).enumerated() {
      let bytes = try TextFile.readBytes(path, limit: 1 << 30)
      var client = try options.lightClient()
      var content: Content?
      var problem = "it is neither a proof nor a receipt"
      do {
        if let proof = try? MerkleProof(decoding: bytes) {
          let facts = try Self.facts(of: proof, in: application, &client)
          content = Content(facts: [.verdict("valid", true)] + facts)
        } else if let receipt = try? Receipt(decoding: bytes) {
          try client.verify(receipt)
          content = try Self.content(of: receipt, in: application, files)
        } else if let facts = try files?.facts(bytes, options.genesisAlone().digest, root, output) {
          content = Content(facts: [.verdict("valid", true)] + facts, needsRoot: true)
        }
      } catch let error where !(error is WitanError) { problem = try options.explain(error) }
      let facts =
        content?.facts ?? [.verdict("valid", false), Fact("reason", "\(problem)", "reason")]
      if number > 0 { output.line() }
      output.show([Fact("file", .string(path), "file")] + facts)
      contents.append(content)
      guard let claims = content?.claims, !claims.isEmpty else { continue }
      output.line()
      output.table(TextTable(records: claims.map(\.facts)))
    }
    return contents
  }

  private static func facts(
    of proof: MerkleProof, in application: any NodeApplication.Type, _ client: inout LightClient
  ) throws -> [Fact] {
    let range = try proof.subject.range
    let proved = try proof.read(range, with: &client)
    let layout = application.tables.first {
      ([$0.prefix] + $0.indexes.map(\.prefix)).contains(range.prefix)
    }
    guard let layout else {
      throw WitanError(
        "this program doesn't know the public table \(range.table.quoted), or that index of it",
        remedy: "use the revision that made the proof")
    }
    return TableView(layout: layout, application: application).facts(of: proved, in: range)
  }

  /// A quorum has checked each claim of a request that was executed, whatever the result.
  private static func content<Kind: NodeApplication>(
    of receipt: Receipt, in _: Kind.Type, _ files: ApplicationFiles?
  ) throws -> Content {
    func list(_ key: String, _ title: String, _ values: [JSON]) -> [Fact] {
      [Fact(key, .array(values))] + values.map { .text(title, $0.harmlessText) }
    }
    let signers = receipt.replies.map(\.signer).sorted().map { "\($0)" }
    let origin = [
      Fact("block", .unsigned(receipt.sequence.rawValue), "block"),
      Fact("signers", .strings(signers), "signed by", signers.listed(by: "and")),
      Fact("client", .string(receipt.request.client.hex), "client"),
    ]
    let operations = receipt.request.operations
    let claims = operations.compactMap { files?.claim($0) }
    let shown = claims.isEmpty ? [] : [Fact("claims", .array(claims.map(\.facts.json)))]
    if !claims.isEmpty, claims.count == operations.count {
      let summary = "a quorum has accepted each claim below as proved"
      let facts = [Fact("valid", true), .text("proves", summary, .good)] + origin + shown
      return Content(facts: facts, claims: claims)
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
    var facts = [
      Fact("valid", true),
      Fact(
        "succeeded", .bool(hasSucceeded), "proves",
        hasSucceeded ? "the call succeeded" : "the call was REFUSED",
        hasSucceeded ? .good : .bad),
    ]
    let commands = operations.map { JSON(cbor: $0, of: Kind.App.Command.self) }
    facts += origin + list("commands", "command", commands)
    facts += list("replies", "reply", replies) + refusal + shown
    return Content(facts: facts, claims: claims, isRefusal: !hasSucceeded)
  }

  /// Prints whether each claim in the files follows from a proved one.
  private static func report(
    claimsOf paths: [String], among claims: [Claim], _ output: Output
  ) throws -> Bool {
    guard !paths.isEmpty else { return true }
    let proved = ProvedClaims(claims)
    let claims = try paths.flatMap { try GivenClaim.readValid($0, budget: Claim.defaultBudget) }
      .map { (name: $0.name, finding: proved.finding(on: $0.file.claim)) }
    output.line()
    output.show(
      claims.map { name, finding -> [Fact] in
        [
          Fact("claim", .string(name), "your file"),
          Fact(
            "proved", .bool(finding != nil), "the receipts show",
            finding?.harmless ?? "nothing: none has this claim", finding == nil ? .bad : .good),
        ]
      })
    return claims.allSatisfy { $0.finding != nil }
  }
}

extension Claim {
  /// The author chooses the title, so the table also quotes the script.
  fileprivate var facts: [Fact] {
    [
      Fact("title", .string(title), "title", title.harmless),
      Fact("finding", .string(expectation.finding), "shown", expectation.finding.harmless),
      Fact(
        "script", .string(String(decoding: script, as: UTF8.self)), "ends with",
        lastAssertion.harmless),
    ]
  }
}

extension Receipt {
  fileprivate var hasSucceeded: Bool {
    get throws { if case .success? = try results.last { true } else { false } }
  }
}

extension TableView {
  /// What a valid proof shows.
  func facts(of proved: Certified<RowList>, in range: RowRange) -> [Fact] {
    let rows = rows(in: proved.content).map { ["key": $0.key, "value": $0.value] as JSON }
    let cursor = proved.content.nextPageCursor(in: range)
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

extension ValueKind where Value == Digest {
  fileprivate static var digest: ValueKind {
    ValueKind(
      placeholder: "ROOT",
      parse: { (text) throws(WitanError) in
        if let value = Digest(hex: text) { return value }
        throw WitanError(
          "has the wrong length or isn't hexadecimal", remedy: "give 64 hexadecimal digits")
      },
      format: { $0.hex })
  }
}

/// What `witan client verify` must know of an application with claims and proofs of its own.
package struct ApplicationFiles: Sendable {
  /// Returns what a proof shows, or nil if the bytes aren't one. Throws if it is invalid.
  package typealias Check =
    @Sendable (_ bytes: [UInt8], _ chain: Digest, _ root: Digest?, Output) throws -> [Fact]?

  let application: String
  /// Nil for an operation without a claim.
  let claim: @Sendable (_ operation: [UInt8]) -> Claim?
  let facts: Check

  package init(
    of application: String, claim: @escaping @Sendable ([UInt8]) -> Claim?, facts: @escaping Check
  ) {
    self.application = application
    self.claim = claim
    self.facts = facts
  }
}
