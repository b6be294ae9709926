import Witan
import WitanLedgerCommands
import WitanProgram
import WitanRollupCommands
import WitanStoreCommands
import WitanText

/// A new network of the store, the ledger or the rollup.
struct BuiltInNetwork: NetworkOptions {
  static let hasAdversaries = true
  private enum Application: String, CaseIterable { case store, ledger, rollup }

  private var application: Application?
  private var owner: String?
  private var validatorKeys: [String]?
  private var validators: Int?
  private var provers: Int?
  private var rollup = RollupSettings()
  private var term: Micros?

  static let applications: [any NodeApplication.Type] = [
    StoreApplication.self, LedgerApplication.self, RollupApplication.self,
  ]

  static let genesisParameters = parameters(with: [
    .option(
      "owner", \.owner, .text("KEY"),
      "key file or public key of the owner, who holds a ledger's first tokens or governs a rollup; required for both"
    ),
    .option(
      "validators", \.validatorKeys, .keys,
      "the keys of a rollup's first validators, numbered from 0"),
  ])

  static let clusterParameters = parameters(with: [
    .option(
      "validators", \.validators, .integer(1...64),
      "number of a new rollup's validators (default: 4)"),
    .option(
      "provers", \.provers, .integer(0...64), "number of a new rollup's provers (default: 1)"),
  ])

  private static func parameters(with own: [Parameter<Self>]) -> [Parameter<Self>] {
    let application = Parameter<Self>.option(
      "application", \.application, .oneOf(),
      "a key-value store, a ledger with claims and rewards, or the L1 of a rollup (default: store)")
    let rollup: [Parameter<Self>] = RollupSettings.parameters.map { $0.lifted(into: \.rollup) }
    return [application] + own + [LedgerApplication.term.lifted(into: \.term)] + rollup
  }

  func check(_ cluster: ClusterFolder?) throws {
    if let cluster {
      guard let application, application.rawValue != cluster.genesis.applicationName else { return }
      throw WitanError(
        "--application \(application) differs from the one in \(cluster.path.quotedPath)",
        remedy: "leave it out, or give another folder")
    }
    let hasRollupOptions =
      validatorKeys != nil || validators ?? provers != nil || rollup != RollupSettings()
    guard application == .rollup || !hasRollupOptions else {
      throw WitanError(
        "only a rollup has validators, provers and slots", remedy: "give --application rollup")
    }
    guard application == .ledger || term == nil else {
      throw WitanError("only a ledger has a --term", remedy: "give --application ledger")
    }
  }

  func genesis(from draft: GenesisDraft) throws -> Genesis {
    try check(nil)
    switch (application ?? .store, try owner.map { try PublicKey(argument: $0, of: "--owner") }) {
    case (.store, nil): return try StoreApplication.genesis(from: draft)
    case (.ledger, let owner?):
      return try LedgerApplication.genesis(from: draft, owner: owner, term: term)
    case (.rollup, let owner?):
      let keys = try (validatorKeys ?? []).map { try PublicKey(argument: $0, of: "--validators") }
      return try rollup.genesis(from: draft, owner: owner, validators: keys)
    case (.store, _?):
      throw WitanError(
        "a store has no --owner", remedy: "leave it out, or give another --application")
    case (_, nil): throw WitanError("--owner is missing", remedy: "give a key from witan keygen")
    }
  }

  func genesis(from draft: GenesisDraft, ofClusterIn path: String) throws -> Genesis {
    var network = self
    if application ?? .store != .store {
      network.owner = try ClusterFolder.makeKey("\(path)/owner.key").hex
    }
    if application == .rollup {
      let keys = try ClusterFolder.create(
        validators: validators ?? 4, provers: provers ?? 1, in: path)
      network.validatorKeys = keys.map(\.hex)
    }
    return try network.genesis(from: draft)
  }

  static func furtherPrograms(
    in cluster: ClusterFolder, httpBase: UInt16?
  ) throws -> [ClusterFolder.Program] {
    try cluster.validatorsAndProvers(httpBase: httpBase)
  }

  static func suggestion(for cluster: ClusterFolder) -> String {
    let option = "--cluster \(cluster.path.quotedPath)"
    return switch Application(rawValue: cluster.genesis.applicationName) ?? .store {
    case .store: "client \(option) submit colour blue"
    case .ledger: "ledger \(option) prove CLAIM.smt2"
    case .rollup: "rollup send \(option)"
    }
  }
}
