import CWitanSystem
import Witan
import WitanProgram
import WitanRollup
import WitanRollupNode
import WitanService

/// The commands for the operators of a rollup's validators and provers, and for its governance.
enum ValidatorCommands {
  private struct Options: Sendable {
    var node = ValidatorNode.Configuration()
    var peers: [Peer]?
    var service = ServiceOptions()
    var adversary: Adversary?
    var state: String?

    var storage: ChainStorage? {
      state.map { path in
        ChainStorage(
          load: { try witan_exists(path) ? TextFile.readBytes(path, limit: 1 << 32) : nil },
          save: { try TextFile.write($0, to: path) })
      }
    }
  }

  private enum Adversary: String, CaseIterable { case invalidBlocks = "invalid-blocks" }

  static let all = [validator, prover] + registry

  private static let state = Parameter<Options>.option(
    "state", \.state, .file, "file in which to save the state, so that a restart resumes from it")

  private static let validator: Command = .client(
    "validator", "run a validator until it is interrupted",
    discussion: [
      "The validator syncs from L1: name that network with --cluster, or with --genesis and --peers. Without --state, it executes all blocks again at each start. It sends the token in --token-file to its provers."
    ],
    options: Options(),
    parameters: [
      .option(
        "listen", \.node.address, .address, "address on which to listen for other validators"),
      .option(
        "advertise", \.node.advertisedAddress, .address,
        "address at which other validators reach this one (default: --listen)"),
      .option(
        "validators", \.peers, .peers,
        "addresses of some other validators, like 0=127.0.0.1:7700; the rest are discovered"),
      .repeatable("prover", \.node.provers, .url, "URL of a prover; further provers are fallbacks"),
      state,
      .option(
        "adversary", \.adversary, .oneOf(), "misbehave in this way, to test the other validators"),
    ] + ServiceOptions.parameters(default: "none").map { $0.lifted(into: \.service) },
    examples: [
      Example(
        "witan rollup validator --cluster net --key v.key --listen 127.0.0.1:7708",
        "runs an additional validator for a local cluster"),
      Example(
        "witan rollup validator --cluster net --key v.key --listen 0.0.0.0:7708",
        "lets other machines reach it"),
    ]
  ) { options, network, output in
    guard network.key != nil else {
      throw WitanError("--key is missing", remedy: "give the validator's key file")
    }
    var signals = Signals()
    var configuration = options.node
    witan_ignore_broken_pipes()
    for peer in options.peers ?? [] { configuration.peers[peer.replica] = peer.address }
    for index in configuration.provers.indices {
      configuration.provers[index].token = try options.service.tokenFile.map(ServiceOptions.token)
    }
    if configuration.provers.isEmpty {
      output.warning("without a --prover, its epochs are left to later coordinators")
    }
    configuration.http = try options.service.http.map(options.service.configuration)
    configuration.makesInvalidBlocks = options.adversary != nil
    configuration.storage = options.storage
    configuration.log = Log.print
    let genesis = try RollupGenesis(in: network.genesisAlone())
    let key = try network.secret()
    let client = try network.client(of: L1.self)
    _ = try network.wait { try await client.ask(key.publicKey) }
    try signals.run(ValidatorNode(genesis, key: key, l1: client, configuration).run)
    return .success
  }

  private static let prover: Command = .client(
    "prover", "run a prover until it is interrupted", options: Options(),
    parameters: [state]
      + ServiceOptions.parameters(default: "8800").map { $0.lifted(into: \.service) },
    examples: [
      Example(
        "witan rollup prover --cluster net --token-file net/token --http 8801",
        "serves the validators on this machine"),
      Example(
        "witan rollup prover --cluster net --token-file net/token --http 0.0.0.0:8801",
        "also serves validators on other machines"),
    ]
  ) { options, network, _ in
    var signals = Signals()
    let http = try options.service.configuration(
      at: options.service.http ?? Address(host: "127.0.0.1", port: 8_800))
    guard http.token != nil else {
      throw WitanError("--token-file is missing", remedy: "give the token that its validators send")
    }
    witan_ignore_broken_pipes()
    let genesis = try RollupGenesis(in: network.genesisAlone())
    let client = try network.client(of: L1.self)
    _ = try network.wait { try await client.read(L1.head) }
    let node = try ProverNode(genesis, l1: client, storage: options.storage, log: Log.print)
    Log.print(.notice, "proves blocks at http://\(http.address)")
    try signals.run { try await node.run(serving: http) }
    return .success
  }

  private static let registry = [
    change("grant", "grant a key 15,000 tokens on L1", isGoverned: true) { key, _ in
      [.allocateRewards(key, RollupGenesis.stake)]
    },
    change("stake", "stake up to 15,000 tokens, and queue to be a validator", isGoverned: false) {
      key, l1 in
      guard let account = try await l1.read(L1.accounts[key]) else {
        throw ContractError.insufficient
      }
      let amount = try min(RollupGenesis.stake, account.balance.plus(account.claimable))
      return (account.claimable > 0 ? [.pullRewards] : []) + [.stake(key, amount)]
    },
    change("add", "admit a staked key from the queue as a validator", isGoverned: true) { key, _ in
      [.addValidator(key)]
    },
    change("remove", "remove a validator without a penalty", isGoverned: true) { key, _ in
      [.removeValidator(key)]
    },
    change("unstake", "stop validating; repeat two epochs later to withdraw", isGoverned: false) {
      key, l1 in
      if case .leaving = try await l1.read(L1.stakes[key])?.state {
        [.withdraw(key)]
      } else {
        [.exitStake(key)]
      }
    },
  ]

  /// A command that changes the registry, in the name of the validator or through the governance.
  private static func change(
    _ name: String, _ summary: String, isGoverned: Bool,
    calls: @escaping @Sendable (PublicKey, ApplicationClient<L1>) async throws -> [ContractCall]
  ) -> Command {
    .client(
      name, summary, options: String?.none,
      parameters: [
        .operand(
          \.self, .text("KEY"), isRequired: true,
          "the validator's key file\(isGoverned ? " or public key; --key is the owner's" : "")")
      ],
      examples: [
        Example("witan rollup \(name) v.key --cluster net", "acts on a cluster on this machine"),
        Example(
          "witan rollup \(name) v.key --cluster net --json",
          "prints the result as JSON"),
      ]
    ) { subject, given, output in
      try given.expect(RollupApplication.self)
      var network = isGoverned ? try given.signing() : given
      if !isGoverned { network.key = subject }
      let key = try PublicKey(argument: subject ?? "", of: "KEY")
      let l1 = try network.client(of: L1.self)
      let stake = try network.wait {
        let (calls, id) = try await (calls(key, l1), l1.read(L1.registry)?.proposals ?? 0)
        try await l1.submit(
          atomically: isGoverned ? [.propose(calls), .approve(id), .execute(id)] : calls)
        return try await l1.read(L1.stakes[key])
      }
      output.show([
        Fact("address", .hex(key.bytes), "address"),
        Fact("validator", .optional(stake) { .count($0.id.rawValue) }, stake.map { _ in "number" }),
        Fact("stake", "\(stake?.amount ?? 0)", "stake"),
        Fact("state", .string(stake?.state.name ?? "not staked"), "state"),
      ])
      return .success
    }
  }
}
