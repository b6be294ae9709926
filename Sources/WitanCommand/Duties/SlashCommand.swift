import Witan
import WitanEvents
import WitanNode
import WitanRollup
import WitanService
import WitanText

/// `witan slash`: one call of the slasher contract for several validators.
enum SlashCommand {
  struct Options: Sendable {
    var node: RPCClient?
    var tokenFile: String?
    var slasher: String?
    var key: String?
    var slashesLeaving = false
    var isDry = false
    var addresses: [String] = []
  }

  static let command: Command = Command(
    "slash", .rollUp, "slash validators with one transaction",
    discussion: [
      "Signs one call of the slasher contract, sends it to a node that runs the application rollup, waits "
        + "for its block, and prints the outcome for each address. Exits with 1 if the call was refused.",
      #"The payload is CBOR: {"slash": {"_0": [ADDRESS, …]}}, with a byte string for each address."#,
    ],
    options: Options(),
    parameters: [
      .operands(
        \.addresses, .text("ADDRESS"), atLeastOne: true,
        "addresses of validators, from node_getSlashable"),
      .option("rpc", \.node, .url, "a node's JSON-RPC interface"),
      .option("token-file", \.tokenFile, .file, "file with that node's bearer token"),
      .option("private-key", \.key, .file, "key file of the slasher, from witan keygen"),
      .option("slasher", \.slasher, .text("ADDRESS"), "the slasher's address, to check the key"),
      .flag("leaving", \.slashesLeaving, "also slash validators that have left or were removed"),
      .flag("dry-run", \.isDry, "print the payload without sending it"),
    ],
    examples: [
      Example(
        "witan slash --rpc URL --token-file net/token --private-key net/owner.key KEY",
        "slashes a validator of witan cluster --application rollup"),
      Example("witan slash --dry-run KEY KEY", "prints the call that slashes two validators"),
    ]
  ) { options, output in
    let addresses = try options.addresses.map(address)
    let slasher = try options.slasher.map(address)
    let key = try key(options.key, of: slasher)
    let call = try call(slashing: addresses)
    guard !options.isDry else {
      output.line("0x" + Hex.encode(call))
      output.record([
        "contract": "slasher", "slasher": .optional(slasher) { .hex($0.bytes) },
        "addresses": .list(addresses) { .hex($0.bytes) }, "payload": .hex(call),
      ])
      return .success
    }
    guard var node = options.node, let key else {
      throw Diagnostic(
        "\(options.node == nil ? "--rpc" : "--private-key") is missing",
        remedy: "give it, or --dry-run to print the payload")
    }
    node.token = try options.tokenFile.map(ServiceOptions.token)
    do {
      return try slash(addresses, as: key, at: node, options, output)
    } catch let failure as RPCFailure {
      guard failure.code == RPCFailure.unauthorisedCode else {
        throw Diagnostic.environment(
          "\(node) answered: \(failure.detail.harmless)", remedy: "try another node")
      }
      throw Diagnostic(
        "\(node) takes transactions only with its token", remedy: "give the node's --token-file")
    }
  }

  private static func slash(
    _ addresses: [PublicKey], as key: Ed25519.SecretKey, at node: RPCClient, _ options: Options,
    _ output: Output
  ) throws -> ExitCode {
    let status = try node.call("node_getStatus")
    guard status["application"] == "rollup", let chain = Digest(bytes: status["chain"]?.bytes ?? [])
    else {
      throw Diagnostic(
        "\(node) has no slasher contract",
        remedy: "give a node of a network with --application rollup")
    }
    func stakes() throws -> [JSON] {
      try node.call("rollup_getStakes", [.list(addresses) { .hex($0.bytes) }]).array ?? []
    }
    let before = try stakes()
    // A removed validator stays inactive, and a script would slash it again with each run.
    let named = zip(addresses, before).filter { options.slashesLeaving || $1["state"] != "leaving" }
      .map(\.0)
    let lifetime = (status["requestLifetime"]?.unsigned ?? 0) / 2
    let request = Request(
      number: SystemClock.timeOfDay.rawValue,
      expiry: SequenceNumber(status["executed"]?.unsigned ?? 0).advanced(by: lifetime),
      operations: [try call(slashing: named)], signer: Signer(key), chain: chain)
    let outcome: JSON? = named.isEmpty ? .none : try send(request, to: node)
    let refusal =
      outcome?["reason"]?.string?.harmless
      ?? outcome?["result"]?.bytes.flatMap(ContractRefusal.init(reply:))?.description
    let records = zip(addresses, zip(before, try stakes())).map { address, stakes in
      let skipped = !named.contains(address) ? "skipped: leaving" : refusal.map { _ in "unchanged" }
      return facts(address, before: stakes.0, after: stakes.1, skipped: skipped)
    }
    let executed = outcome?["block"]?.unsigned.map {
      "Block \($0) executed transaction 0x\(request.digest.hex)."
    }
    output.table(TextTable(records: records))
    output.line()
    output.line(
      refusal.map { "The transaction was refused: \($0)." } ?? executed ?? "Nothing was sent.")
    output.record([
      "transaction": named.isEmpty ? nil : .hex(request.digest.bytes),
      "block": outcome?["block"] ?? nil,
      "refusal": .optional(refusal, JSON.string), "validators": .list(records, \.json),
    ])
    return refusal == nil ? .success : .bad
  }

  /// Returns the transaction's final status.
  private static func send(_ request: Request, to node: RPCClient) throws -> JSON {
    _ = try node.call("node_sendTransaction", [.hex(request.encoded)])
    let deadline = SystemClock.uptime + .seconds(30)
    while SystemClock.uptime < deadline {
      let outcome = try node.call("node_getTransaction", [.hex(request.digest.bytes)])
      if outcome["status"] == "executed" || outcome["status"] == "refused" { return outcome }
      SystemClock.sleep(for: .milliseconds(50))
    }
    throw Diagnostic.environment(
      "transaction 0x\(request.digest.hex) isn't executed after 30 s, and still may be",
      remedy: "ask node_getTransaction before you slash again")
  }

  private static func facts(_ address: PublicKey, before: JSON, after: JSON, skipped: String?)
    -> [Fact]
  {
    let isRemoved = before["state"] == "active" && after["state"] == "leaving"
    let outcome =
      before == .null ? "no stake" : skipped ?? (isRemoved ? "slashed and removed" : "slashed")
    func stake(_ key: String, _ title: String, _ record: JSON) -> Fact {
      Fact(key, record["stake"] ?? nil, title, record["stake"]?.string?.harmless ?? "-")
    }
    return [
      Fact("address", .hex(address.bytes), "address", "0x\(address.hex.prefix(16))…"),
      Fact("outcome", .string(outcome), "outcome"), stake("stakeBefore", "stake before", before),
      stake("stakeAfter", "stake after", after),
    ]
  }

  private static func address(_ text: String) throws(Diagnostic) -> PublicKey {
    let digits = text.hasPrefix("0x") ? String(text.dropFirst(2)) : text
    if let key = PublicKey(hex: digits) { return key }
    throw Diagnostic(
      "\(text.quoted) is not an address",
      remedy: text.hasPrefix("0x") && digits.utf8.count < 8
        ? "that is a validator's number: its log has no keys"
        : "give a public key: 0x and 64 hexadecimal digits")
  }

  private static func key(_ file: String?, of slasher: PublicKey?) throws(Diagnostic) -> Ed25519
    .SecretKey?
  {
    guard let file else { return nil }
    let secret: Ed25519.SecretKey
    do throws(KeyFile.Failure) { secret = try KeyFile.read(from: file) } catch {
      throw Diagnostic("\(error)", remedy: "give a key that witan keygen wrote")
    }
    guard let slasher, slasher != secret.publicKey else { return secret }
    throw Diagnostic(
      "--private-key \(file.quotedPath) is the key of 0x\(secret.publicKey.hex)",
      remedy: "give that of --slasher 0x\(slasher.hex)")
  }

  /// The encoded contract call.
  private static func call(slashing addresses: [PublicKey]) throws(Diagnostic) -> [UInt8] {
    var named: Set<PublicKey> = []
    for address in addresses where !named.insert(address).inserted {
      throw Diagnostic(
        "0x\(address.hex) is there twice", remedy: "the contract takes each address once")
    }
    let call = ContractCall.slash(addresses).encoded
    guard Request.footprint(of: [call]) <= Parameters().requestByteLimit else {
      throw Diagnostic(
        "\(addresses.count) addresses are too many for one call", remedy: "give fewer")
    }
    return call
  }
}
