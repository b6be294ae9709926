import WitanNode
import WitanText

/// The benchmark that another system has published. `witan bench node --like` leaves out the same
/// duties.
enum PublishedBenchmark: String, CaseIterable, Sendable {
  case bftSmart = "bft-smart"
  case autobahn
  case resilientdb

  /// BFT-SMaRt authenticates votes by their connection alone. None of them syncs or checks the
  /// signatures of clients.
  private var checksVotes: Bool { self != .bftSmart }

  var switchedOff: [String] {
    ["syncs (the data is in main memory)", "checking the signatures of clients"]
      + (checksVotes ? [] : ["checking the signatures of replicas"])
  }

  /// The duties that the other system leaves out, but that a node of Witan can't.
  var stillOn: [String] {
    switch self {
    case .bftSmart: ["creating signatures"]
    case .autobahn: ["signing requests", "encryption", "execution and replies"]
    case .resilientdb: ["signing requests", "encryption", "a connection for each client"]
    }
  }

  func show(_ output: Output) {
    output.show([
      Fact("like", .string(rawValue), "like"),
      Fact("switchedOff", .strings(switchedOff), "switched off", switchedOff.listed(by: "and")),
      Fact("stillOn", .strings(stillOn), "on here, but not there", stillOn.listed(by: "and")),
    ])
    output.line()
  }

  /// Switches off a node's signature checks. Throws if other machines could reach it.
  func apply(to configuration: inout NodeConfiguration) throws(Diagnostic) {
    let addresses = [configuration.address] + configuration.peers.values
    guard addresses.allSatisfy({ $0.host == "127.0.0.1" }) else {
      throw Diagnostic(
        "--like makes a node accept forged messages",
        remedy: "leave it out, or use only 127.0.0.1 in --listen and --peers")
    }
    let checked = Set(checksVotes ? configuration.genesis.members.members.map(\.key) : [])
    configuration.verified = VerificationCache(capacity: 1 << 16) { !checked.contains($0) }
  }
}
