import Witan
import WitanLedger
import WitanNode
import WitanProgram
import WitanText

/// `witan ledger`
package enum LedgerCommand {
  struct Options: Sendable {
    var subject: String?
    var amount: Amount?
  }

  package static let command: Command = Command(
    "ledger", .run, "pay, stake and prove claims on a ledger",
    examples: [
      Example("witan ledger --cluster net show", "prints the supply and all validators"),
      Example("witan ledger --cluster net prove a.smt2", "has a network check a claim"),
    ],
    subcommands: [
      show, balance, transfer, stake, unstake, ClaimSubmission.command, claims, attribute, report,
      transition,
    ])

  private static let show: Command = .client(
    "show", "print the supply and all validators", options: Options(),
    parameters: [
      .operand(
        \.subject, .text("DATA", .files), isRequired: false,
        "a node's data folder to read, instead of asking the network")
    ],
    examples: [
      Example("witan ledger --cluster net show", "asks the network"),
      Example("witan ledger show net/r0/data", "reads a node's last certified state"),
    ]
  ) { options, network, output in
    try (options.subject.map(LedgerReport.init(folder:)) ?? LedgerReport(network)).printSupply(
      output)
    return .success
  }

  private static let balance: Command = .client(
    "balance", "print an account", options: Options(),
    parameters: [
      .operand(
        \.subject, .text("KEY"), isRequired: false, "key file or public key (default: --key)")
    ],
    examples: [
      Example("witan ledger --cluster net balance", "prints the owner's account"),
      Example("witan ledger --cluster net balance ada.key", "prints Ada's account"),
    ]
  ) { options, network, output in
    let key = try PublicKey(argument: options.subject ?? network.signing().key ?? "", of: "KEY")
    try LedgerReport(network).printAccount(of: key, output)
    return .success
  }

  private static let transfer = transaction(
    "transfer", "pay tokens to a key",
    "If the receiver has no account yet, the sender pays one more token to create it.",
    [
      .operand(\.subject, .text("KEY"), isRequired: true, "the receiver's key file or public key"),
      amount(isRequired: true),
    ], example: "ada.key 2500"
  ) { options, client, own in
    let (receiver, nonce) = try await (
      PublicKey(argument: options.subject ?? "", of: "KEY"), client[.account(own)].account.nonce
    )
    let block = try await client.submit(
      .transfer(to: receiver, amount: options.amount ?? 0, nonce: nonce)
    ).block
    let left = try await client[.account(own)].account.balance
    return [
      Fact("block", .unsigned(block.rawValue), "block"),
      Fact("balance", .unsigned(left.units), "left", "\(left) tokens"),
    ]
  }

  private static let report = transaction(
    "report", "submit evidence against a validator",
    "Nodes report what they see by themselves. This is for evidence from an audit, or from elsewhere.",
    [
      .operand(
        \.subject, .file, isRequired: true,
        "the evidence, as bytes or as the text from node_getEvidence")
    ], example: "evidence"
  ) { options, client, _ in
    let bytes = try TextFile.readBytes(options.subject ?? "", limit: 1 << 24)
    let text = String(decoding: bytes, as: UTF8.self).filter { !$0.isWhitespace }
    let encoded = Hex.decode(text.trimmingPrefix("0x")) ?? bytes
    if let vote = try? FalseVote(decoding: encoded) {
      try await client.submit(.denounce(vote))
      return try await client.facts(of: vote.culprit)
    }
    guard let evidence = try? Evidence(decoding: encoded) else {
      throw WitanError(
        "it isn't evidence", remedy: "give that of node_getEvidence", in: options.subject ?? ""
      )
    }
    try await client.submit(.convict(evidence))
    return try await client.facts(of: evidence.culprit)
  }

  static func amount(isRequired: Bool) -> Parameter<Options> {
    .operand(\.amount, .tokens, isRequired: isRequired, "the number of tokens")
  }

  /// A subcommand that acts for the account of --key.
  static func transaction(
    _ name: String, _ summary: String, _ discussion: String, _ parameters: [Parameter<Options>],
    example: String,
    run:
      @escaping @Sendable (Options, ApplicationClient<Ledger.Rules>, PublicKey) async throws ->
      [Fact]
  ) -> Command {
    let line = "witan ledger --cluster net \(name) \(example)"
    return .client(
      name, summary, discussion: [discussion], options: Options(), parameters: parameters,
      examples: [
        Example(line, "acts as the cluster's owner"),
        Example(line + " --key net/owner.key", "acts for the account of the given key"),
      ]
    ) { options, given, output in
      try given.expect(LedgerApplication.self)
      let network = try given.signing()
      let client = try network.client(of: Ledger.Rules.self)
      let own = try network.secret().publicKey
      let facts = try network.wait {
        try await client.requireAccount(of: own)
        return try await run(
          Options(subject: options.subject ?? network.key, amount: options.amount), client, own)
      }
      output.show(facts)
      return .success
    }
  }
}

extension ApplicationClient<Ledger.Rules> {
  package subscript(key: StateKey) -> Record? { get async throws { try await read(key.row) } }

  func requireAccount(of key: PublicKey) async throws {
    guard try await self[.account(key)] == nil else { return }
    throw WitanError(
      "the key \(key.hex) has no tokens", remedy: "send it some with witan ledger transfer")
  }

  @discardableResult
  func wait(for key: StateKey, until isReady: (Record?) -> Bool) async throws -> Record? {
    while true {
      if case let record = try await self[key], isReady(record) { return record }
      try await Task.sleep(for: .milliseconds(100))
    }
  }

  func facts(of id: ReplicaID) async throws -> [Fact] {
    let validator =
      try await self[.validator(id)].validator.map { ValidatorList([$0]).records[0] } ?? []
    let isMember = try await self[.epochMembers].epochMembers?.seats.contains { $0.id == id }
    return validator.filter { $0.title != "" } + [Fact("member", .bool(isMember == true), "member")]
  }
}

extension ValueKind where Value == Amount {
  package static let tokens = ValueKind(
    placeholder: "TOKENS",
    parse: { (text) throws(WitanError) in
      guard let amount = Amount(text), amount > 0 else {
        throw WitanError(
          "isn't an amount", remedy: "give a positive one with up to six decimals, like 2.5")
      }
      return amount
    }, format: \.description)
}
