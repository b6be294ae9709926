import Witan
import WitanLedger
import WitanLedgerCommands
import WitanProgram
import WitanRollup
import WitanService

/// `witan rollup send` and `status`: a user of a rollup, who trusts the first validator that
/// answers.
struct RollupClient: Sendable {
  var network = ClientOptions()
  var validators: [RPCClient] = []
  var account: String?
  var amount: Amount?

  static let commands = [send, status]
  private static let chains = ["pending", "proven", "finalised"]

  private static func parameters(_ shared: String...) -> [Parameter<Self>] {
    ClientOptions.parameters.filter { shared.contains($0.syntax.name) }.map {
      $0.lifted(into: \.network)
    }
      + [
        .repeatable(
          "rpc", \.validators, .url, "a validator's JSON-RPC interface, instead of --cluster")
      ]
  }

  private static let send = Command(
    "send", .run, "send a payment, and follow it until it is finalised", options: Self(),
    parameters: [
      .operand(
        \.account, .text("KEY"), isRequired: false,
        "the receiver's key file or public key (default: the sender)"),
      .operand(
        \.amount, .tokens, isRequired: false, "the number of tokens (default: 1); the fee is 0.001"),
    ] + parameters("cluster", "key", "timeout"),
    examples: [
      Example("witan rollup send ada.key 25 --cluster net", "pays as the cluster's owner"),
      Example(
        "witan rollup send ada.key 5 --key net/owner.key --rpc http://127.0.0.1:8700",
        "pays through a validator"),
    ]
  ) { client, output in
    let signer = Signer(try client.network.signing().secret())
    let start = SystemClock.uptime
    let transaction = try RollupTransaction(
      client.amount ?? .tokens(1),
      to: client.account.map { try PublicKey(argument: $0, of: "KEY") } ?? signer.publicKey,
      nonce: client.call("rollup_getAccount", [.hex(signer.publicKey.bytes)])["nonce"]?.unsigned
        ?? 0, by: signer,
      chain: Digest(decoding: client.call("rollup_getStatus")["chain"]?.bytes ?? []))
    let digest = JSON.hex(transaction.digest.bytes)
    var reached = 0
    var isSent = false
    while SystemClock.uptime < start + client.network.timeout, !output.isInterrupted() {
      // Sending it again is harmless, and the validator may have restarted.
      if reached == 0,
        let reason = try? client.call("rollup_sendTransactions", [[.hex(transaction.encoded)]])
          .array?.first?.string, reason != "known" || !isSent
      {
        let problem = reason == "known" ? "an equal one has just used its nonce" : reason.harmless
        throw WitanError(
          "the transaction was refused: \(problem)", remedy: "see witan rollup status KEY")
      }
      isSent = true
      let found = try? client.call("rollup_getTransaction", [digest])
      let time = SystemClock.uptime - start
      while let block = found?["block"], chains[reached...].contains(found?["chain"]?.string ?? "")
      {
        output.line("\(chains[reached]) in block \(block.text) after \(time / 1_000 * 1_000)")
        output.record([
          "transaction": digest, "chain": .string(chains[reached]), "block": block,
          "wallMillis": .millis(time),
        ])
        reached += 1
      }
      if reached == chains.count { return .success }
      SystemClock.sleep(for: .milliseconds(100))
    }
    throw WitanError.environment(
      "transaction \(digest.text) isn't \(chains[reached]) yet, and still may be",
      remedy: "see witan rollup status before you pay again")
  }

  private static let status = Command(
    "status", .run, "print the pending, proven and finalised chains", options: Self(),
    parameters: [
      .operand(\.account, .text("KEY"), isRequired: false, "also print the balance of this key")
    ] + parameters("cluster"),
    examples: [
      Example("witan rollup status --cluster net", "asks a cluster's validators"),
      Example("witan rollup status ada.key --rpc http://127.0.0.1:8700", "also prints a balance"),
    ]
  ) { client, output in
    let status = try client.call("rollup_getStatus")
    let counts =
      chains + [
        "slot", "epoch", "peers", "waitingTransactions", "pendingTransactions",
        "provenTransactions",
      ]
    var facts = counts.map {
      Fact(
        $0, .unsigned(status[$0]?.unsigned ?? 0),
        chains.contains($0) ? "\($0) block" : $0.replacing("T", with: " t"))
    }
    facts.append(
      Fact(
        "committee", status["committee"] ?? nil, "committee",
        "\(status["committee"]?.array?.count ?? 0) seats"))
    if let key = try client.account.map({ try PublicKey(argument: $0, of: "KEY") }) {
      let balance = try client.call("rollup_getAccount", [.hex(key.bytes)])["balance"]?.string
      facts.append(Fact("balance", .string(balance?.harmless ?? ""), "balance"))
    }
    output.show(facts)
    return .success
  }

  private func call(_ method: String, _ parameters: JSON = []) throws -> JSON {
    try network.expect(RollupApplication.self)
    let urls =
      try network.cluster.map {
        try TextFile.read("\($0)/validators", limit: 1 << 16).split(separator: "\n")
      } ?? []
    var failure = WitanError("--cluster is missing", remedy: "give it, or a validator's --rpc")
    for validator in try validators + urls.map({ try RPCClient(url: String($0)) }) {
      do { return try validator.call(method, parameters) } catch {
        failure =
          error as? WitanError
          ?? .environment(
            "\(validator) answered: \("\(error)".harmless)",
            remedy: "give a validator that has synced")
      }
    }
    throw failure
  }
}
