import Witan
import WitanClient
import WitanSystem
import WitanText

/// Approvals by a key that stays on a machine without a network: `--prepare`, `network sign` and
/// `network submit`.
enum OfflineCommands {
  private struct Options: Sendable {
    var file: String?
    var genesis: String?
    var key: String?
    var out: String?
    var number: UInt64?
  }

  /// The content of a prepared file. It lacks the request's number: a forger could use up all
  /// numbers of the key.
  private struct PreparedChange: Codable {
    let network: Digest
    let change: NetworkChange
    let expiry: SequenceNumber
  }

  static let all = [sign, submit]

  static func prepare(
    _ change: NetworkChange, in file: String, with client: ApplicationClient<NoApplication>,
    _ options: ClientOptions,
    _ output: Output
  ) throws {
    let outcome = try options.wait { try await client.perform(.governance) }
    let governance: Governance = try outcome.value(or: Never.self)
    // It may also withdraw the signer's own approvals.
    if change != .cancel, let reason = governance.objection(to: change) {
      throw WitanError("the change would be refused: \(reason)", remedy: "see witan network show")
    }
    let prepared = PreparedChange(
      network: client.genesis.digest, change: change,
      expiry: outcome.block.advanced(by: governance.parameters.requestLifetime))
    try TextFile.create(file)
    try TextFile.write(CBOR.encode(prepared), to: file)
    output.show([
      Fact("change", .string(change.words(among: governance.members.members)), "change"),
      Fact("file", .string(file), "prepared", "\(file), for \(output.program) network sign"),
    ])
  }

  private static let sign: Command = Command(
    "sign", .run, "read a prepared change and sign it, without a network",
    discussion: [
      "Any change takes --prepare FILE. This prints the change in that file, and signs it once you have typed yes. "
        + "A key's approvals must be submitted in the order in which it has signed them."
    ], options: Options(),
    parameters: [
      .operand(\.file, .file, isRequired: true, "the prepared change"),
      .option("genesis", \.genesis, .file, "your own copy of the network's genesis; required"),
      .option(
        "key", \.key, .file,
        "the key file of an administrator or a member (default: only print the change)"),
      .option("out", \.out, .file, "new file for the approval; required with --key"),
      .option(
        "number", \.number, .integer(1...Request.largestSerial),
        "request number of the approval (default: the current time in microseconds)"),
    ],
    examples: [
      Example("witan network sign change --genesis net/genesis", "only prints the change"),
      Example(
        "witan network sign change --genesis net/genesis --key net/admin.key --out ok",
        "asks for confirmation, and signs the change"
      ),
    ]
  ) { options, output in
    guard let file = options.file, let path = options.genesis,
      (options.key == nil) == (options.out == nil)
    else {
      throw WitanError(
        "an option is missing", remedy: "give --genesis, and both or none of --key and --out")
    }
    let genesis = try Genesis(file: path)
    let bytes = try TextFile.readBytes(file, limit: Bounds.blockBytes)
    guard let prepared = try? CBOR.decodeStrictly(PreparedChange.self, from: bytes) else {
      throw WitanError("it isn't a prepared change", remedy: "create one with --prepare", in: file)
    }
    guard prepared.network == genesis.digest else {
      throw WitanError(
        "it is for another network", remedy: "don't sign it, or check --genesis", in: file)
    }
    let key = try options.key.map {
      try KeyFile.read($0, remedy: "give the key file of an administrator or a member")
    }
    ShowCommand.show(
      [
        Fact(
          "network", .string(genesis.digest.hex), "network",
          "\(genesis.name.quoted), \(genesis.digest.hex)"),
        Fact("change", .string(prepared.change.words(among: genesis.members.members)), "change"),
        Fact(
          "expiry", .unsigned(prepared.expiry.rawValue), "valid until",
          "block \(prepared.expiry), or until a later request of the key has run"),
      ], to: output)
    guard let key, let out = options.out else { return .success }
    output.flush()
    output.note("type yes to sign this change")
    guard readLine() == "yes" else {
      throw WitanError("nothing was signed", remedy: "type yes if you approve the change")
    }
    let request = Request(
      number: options.number ?? SystemClock.timeOfDay.rawValue, expiry: prepared.expiry,
      operations: [prepared.change.operation], signer: Signer(key), chain: genesis.digest)
    try TextFile.create(out)
    try TextFile.write(Call.request(request).encoded, to: out)
    output.line(
      "Signed. Take \(out.quotedPath) to a machine with a network, for \(output.program) network submit."
    )
    return .success
  }

  private static let submit: Command = .client(
    "submit", "send an approval that was signed offline",
    discussion: ["Submitting needs no key, and is safe to repeat."],
    options: Options(),
    parameters: [.operand(\.file, .file, isRequired: true, "the signed approval")],
    examples: [
      Example("witan network --cluster net submit ok", "sends it to a cluster on this machine"),
      Example("witan network --cluster net submit ok --json", "prints the result as JSON"),
    ]
  ) { own, options, output in
    let file = own.file ?? ""
    let (genesis, peers) = try options.network()
    let bytes = try TextFile.readBytes(file, limit: Bounds.blockBytes)
    guard case .request(let request)? = try? Call(decoding: bytes),
      case .approve(let change)? = request.directive,
      request.isSigned(chain: genesis.digest, scheme: .ed25519)
    else {
      throw WitanError(
        "it isn't a signed approval for this network",
        remedy: "give the --out of witan network sign", in: file)
    }
    let relay = try RequestRelay(
      genesis: genesis, from: options.checkpoint.map { try TrustedCheckpoint(file: $0) },
      over: options.route(to: peers, as: options.secret()), log: ClientOptions.log)
    let end = SystemClock.uptime + options.timeout
    while SystemClock.uptime < end, !output.isInterrupted() {
      switch relay.relay(request, within: min(options.timeout, .seconds(5))) {
      case .receipt(let receipt):
        guard case .result(let result) = receipt.outcome else { throw ClientError.unknown }
        try NetworkCommand.show(CBOR.decode(from: result), of: change, to: output)
        return .success
      case .replies(let replies, let lineage):
        var light = try options.lightClient()
        try light.follow(lineage)
        if let refusal = refusal(
          in: replies, among: light.verifier.members(of: light.epoch) ?? genesis.members)
        {
          throw refusal
        }
        SystemClock.sleep(for: .milliseconds(250))
      }
    }
    throw WitanError.environment(
      "no quorum has confirmed the approval", remedy: "see witan client status, and submit it again"
    )
  }

  /// The refusal on which a quorum agrees, unless it may pass.
  private static func refusal(in replies: [Reply], among members: Membership) -> WitanError? {
    let agreed = replies.map(\.body).first { body in
      members.quorum.isReached(
        by: members.power(of: replies.filter { $0.body == body }.map(\.signer)))
    }
    guard let agreed, case .refused(let refusal) = agreed.outcome else { return nil }
    switch refusal {
    case .busy, .solverBusy, .notServing: return nil
    case .stale:
      return WitanError(
        "a later request of this key has run, with the number \(agreed.lastNumber)",
        remedy: "sign the change again; if that machine's clock is behind, give a higher --number")
    case .forbidden:
      return WitanError(
        "the key is neither an administrator nor a member", remedy: "see witan network show")
    default:
      return WitanError(
        "the approval is refused: \(refusal)", remedy: "prepare and sign the change again")
    }
  }
}
