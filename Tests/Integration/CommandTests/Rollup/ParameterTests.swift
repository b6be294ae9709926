import Testing
import WitanRollupSimulation
import WitanText

@testable import WitanCommand

/// The parameters of the source documents, by requirement, with the option that sets each.
struct ParameterTests {
  /// The option, and a value that isn't the default.
  private static let rollup: [(requirement: String, option: String)] = [
    ("A20", "mesh 3,2,4,1"), ("A21", "latency fixed:90ms"), ("A21 floor", "min-latency 80ms"),
    ("A21 loss", "loss 0.2"), ("A22", "nat 0.9"), ("A23", "partition 0s..20s:0.5"),
    ("A24 A28", "downtime 0.4"), ("A24 A28 recovery", "recovery 0"), ("A25", "lazy 0.5"),
    ("A25 Byzantine", "byzantine 0.5"), ("A26", "proposal-rate 0"), ("A27", "attestation-rate 0.5"),
    ("A29", "response fixed:2s"), ("A29 floor", "min-response 1s"),
    ("A30", "attestation-time fixed:2s"), ("A30 floor", "min-attestation-time 1s"),
    ("A31 D33", "validators 13"), ("A32 D36", "slot 36s"), ("A32 L1", "l1-interval 6s"),
    ("A33 D37", "slots-per-epoch 2"), ("A34 D38", "committee 6"), ("A35", "attestation-window 1s"),
    ("A35 L1", "submission-deadline 1s"), ("A36", "epochs 2"), ("A37", "block-transactions 7"),
    ("A37 size", "transaction-size 1KiB"), ("D34", "provers 0"), ("D39", "p2p off"),
    ("D40", "proving off"), ("D41", "fees off"), ("D42", "preset local"),
  ]

  private static let fernet: [(requirement: String, option: String)] =
    [
      ("B14", "min-stake 60"), ("B14 ticket", "ticket-stake 24.9"), ("B14 cooldown", "cooldown 5"),
      ("B14 activation", "activation 5"), ("B15", "gas-price 90"), ("B15 blobs", "blob-price 90"),
      ("B15 surges", "gas-pattern waves"), ("B15 fees", "fee 0.1"),
      ("B15 censors", "censorship 0.5"),
      ("B16", "staking profit"), ("B16", "availability profit"), ("B16", "propose profit"),
      ("B16", "post-bond 0.1"), ("B16", "reveal always"), ("B16", "prove 0.1"),
    ]
    + ["proposal", "bond", "reveal", "proof", "race"].flatMap {
      [("B21", "\($0)-min 2"), ("B21", "\($0)-max 1")]
    }

  /// The JSON result of a command whose options the last one replaces or extends.
  private static func result(of command: String, _ options: [String], _ option: String? = nil)
    -> String
  {
    let name = option?.split(separator: " ").first
    let all =
      options.filter { $0.split(separator: " ").first != name } + [option].compactMap(\.self)
    let session = Session(line: "\(command) --json --\(all.joined(separator: " --"))")
    #expect(session.code == .success, "\(session.errors)")
    return session.output.replacing(/"wallMillis":[^}]*/, with: "")
  }

  private static let network = [
    "validators 12", "epochs 1", "l1-finality 2", "tps 0", "downtime 0.1",
  ]
  private static let economy = [
    "timesteps 150", "sequencers 4", "provers 2", "staking 0.95", "cooldown 10", "reveal 0.5",
    "propose 0.9", "prove 0.8",
  ]
  private static let usual = (result(of: "rollup", network), result(of: "rollup fernet", economy))

  @Test(arguments: rollup)
  func `each parameter of validators changes the run`(requirement: String, option: String) {
    #expect(Self.result(of: "rollup", Self.network, option) != Self.usual.0)
  }

  @Test func `D35 the number of users changes the run`() {
    let loaded = Self.network.filter { $0 != "tps 0" }
    #expect(Self.result(of: "rollup", loaded, "users 9") != Self.result(of: "rollup", loaded))
  }

  @Test(arguments: fernet)
  func `each parameter of the economy changes the run`(requirement: String, option: String) {
    #expect(Self.result(of: "rollup fernet", Self.economy, option) != Self.usual.1)
  }

  @Test func `stating a default changes nothing`() throws {
    func check<Root: Equatable>(_ settings: [Setting<Root>], _ initial: Root) throws {
      for setting in settings {
        var stated = initial
        if let text = setting.write(initial) { try setting.read(text, &stated) }
        #expect(stated == initial, "\(setting.name)")
      }
    }
    try check(RollupScenario.settings, RollupScenario())
    try check(FernetScenario.settings, FernetScenario())
    for option in ["attestation-window 6s", "submission-deadline 8s", "honest 0.85"] {
      #expect(Self.result(of: "rollup", Self.network, option) == Self.usual.0)
    }
  }

  @Test(arguments: [
    ("--proof-min 5", "--proof-min 5: the proof phase would expire before its minimum"),
    ("--prover-share 1", "--prover-share 1: the shares add up to more than 1"),
    ("--reveal often", "--reveal often is not a decision"),
    ("--bond -1", "--bond -1 is not a number"),
  ])
  func `an invalid economy is refused`(options: String, complaint: String) {
    let session = Session(line: "rollup fernet \(options)")
    #expect(session.code == .usage && session.errors.hasPrefix("witan rollup fernet: \(complaint)"))
  }

  @Test func `B22 a trace has a line for each phase`() throws {
    let lines = Session(line: "rollup fernet --timesteps 1 --trace --json").output.split(
      separator: "\n")
    let phases = try lines.compactMap { try JSON(parsing: String($0))["phase"]?.string }
    #expect(
      phases == ["staking", "availability", "proposal", "bond", "reveal", "proof", "settlement"])
  }
}
