import Witan
import WitanEvents
import WitanNode
import WitanProgram
import WitanRollup
import WitanService
import WitanText

/// `witan slash`: one call of the slasher contract for several validators.
package struct SlashCommand: Sendable {
  var slasher: String?
  var key: String?
  var slashesLeaving = false
  var isDry = false
  var addresses: [String] = []

  package static let command: Command = .client(
    "slash", in: .rollUp, "slash validators with one transaction",
    discussion: [
      "Sends one call of the slasher contract to a rollup's L1. Each validator loses a tenth of its stake, and is in no committee from the next epoch on.",
      #"The payload is CBOR: {"slash": {"_0": [ADDRESS, …]}}, with a byte string for each address."#,
    ],
    options: Self(),
    parameters: [
      .operands(
        \.addresses, .text("ADDRESS"), atLeastOne: true,
        "addresses of validators from node_getSlashable, or key files"),
      .option("private-key", \.key, .file, "key file of the slasher; the same as --key"),
      .option(
        "slasher", \.slasher, .text("ADDRESS"),
        "expected address of the slasher; fails if the key doesn't match"),
      .flag("leaving", \.slashesLeaving, "also slash validators that have left or were removed"),
      .flag("dry-run", \.isDry, "print the payload without sending it"),
    ],
    examples: [
      Example(
        "witan slash --cluster net net/v3/key",
        "slashes a validator of witan cluster --application rollup"),
      Example("witan slash --dry-run a.key b.key", "prints the call that slashes two validators"),
    ]
  ) { options, given, output in
    var network = given
    network.key = options.key ?? given.key
    let addresses = try options.addresses.map(address)
    let slasher = try options.slasher.map(address)
    if let slasher, let file = network.key, case let key = try network.secret().publicKey,
      key != slasher
    {
      throw WitanError(
        "\(file.quotedPath) is the key of 0x\(key.hex)",
        remedy: "give that of --slasher 0x\(slasher.hex)")
    }
    let call = try call(slashing: addresses)
    guard !options.isDry else {
      output.line("0x" + Hex.encode(call))
      output.record([
        "contract": "slasher", "slasher": .optional(slasher) { .hex($0.bytes) },
        "addresses": .list(addresses) { .hex($0.bytes) }, "payload": .hex(call),
      ])
      return .success
    }
    try network.expect(RollupApplication.self)
    let l1 = try network.signing().client(of: L1.self)
    let (before, block, after) = try network.wait {
      let before = try await stakes(of: addresses, on: l1)
      // A script that runs again must not slash a removed validator again.
      let named = zip(addresses, before).filter { $1?.isActive == true || options.slashesLeaving }
        .map(\.0)
      if !named.isEmpty,
        try await l1.read(L1.registry)?.active ?? 0 <= before.count(where: { $0?.isActive == true })
      {
        throw WitanError("no validator would be left", remedy: "leave out one that works")
      }
      return try await (
        before, named.isEmpty ? nil : l1.submit(.slash(named)).block, stakes(of: addresses, on: l1)
      )
    }
    let records = addresses.indices.map {
      facts(addresses[$0], before: before[$0], after: after[$0])
    }
    output.table(TextTable(records: records))
    output.record([
      "block": .optional(block) { .unsigned($0.rawValue) }, "validators": .list(records, \.json),
    ])
    return .success
  }

  private static func stakes(
    of addresses: [PublicKey], on l1: ApplicationClient<L1>
  ) async throws -> [StakeRecord?] {
    var stakes: [StakeRecord?] = []
    for address in addresses { stakes.append(try await l1.read(L1.stakes[address])) }
    return stakes
  }

  private static func facts(
    _ address: PublicKey, before: StakeRecord?, after: StakeRecord?
  ) -> [Fact] {
    let outcome = before.map {
      $0.isActive
        ? "slashed and removed"
        : $0.amount == after?.amount ? "skipped: \($0.state.name)" : "slashed"
    }
    return [
      Fact("address", .hex(address.bytes), "address", "0x\(address.hex.prefix(16))…"),
      Fact("outcome", .string(outcome ?? "no stake"), "outcome"),
      Fact("stakeBefore", .optional(before) { "\($0.amount)" }, "stake before"),
      Fact("stakeAfter", .optional(after) { "\($0.amount)" }, "stake after"),
    ]
  }

  private static func address(_ text: String) throws(WitanError) -> PublicKey {
    let digits = String(text.trimmingPrefix("0x"))
    if let key = try? PublicKey(argument: text) { return key }
    throw WitanError(
      "\(text.quoted) is not an address",
      remedy: text.hasPrefix("0x") && digits.utf8.count < 8
        ? "that is a validator's number: its log has no keys"
        : "give a public key: 0x and 64 hexadecimal digits")
  }

  /// The encoded contract call.
  private static func call(slashing addresses: [PublicKey]) throws(WitanError) -> [UInt8] {
    var named: Set<PublicKey> = []
    for address in addresses where !named.insert(address).inserted {
      throw WitanError(
        "0x\(address.hex) is there twice", remedy: "the contract takes each address once")
    }
    let call = ContractCall.slash(addresses).encoded
    guard Request.footprint(of: [call]) <= Parameters().requestByteLimit else {
      throw WitanError(
        "\(addresses.count) addresses are too many for one call", remedy: "give fewer")
    }
    return call
  }
}
