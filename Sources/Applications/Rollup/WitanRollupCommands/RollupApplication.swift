import Witan
import WitanProgram
import WitanRollup
import WitanRollupNode
import WitanService

/// The L1 contracts of a rollup on the nodes of `witan`. The owner governs and slashes.
package enum RollupApplication: NodeApplication {
  package static let hooks = ServiceHooks<L1>.rollup

  package static func founding(of genesis: Genesis) throws -> JSON {
    try JSON(encoding: CBOR.decode(RollupGenesis.self, from: genesis.applicationData))
  }

  package static func application(of genesis: Genesis) throws -> L1 {
    try RollupGenesis(in: genesis).contracts().application
  }
}

extension RollupGenesis {
  /// The rollup whose L1 has this genesis.
  package init(in genesis: Genesis) throws {
    guard genesis.applicationName == L1.settings.name else {
      throw WitanError(
        "the network isn't the L1 of a rollup", remedy: "create one with --application rollup")
    }
    self = try CBOR.decode(Self.self, from: genesis.applicationData)
  }
}

extension ContractError: ApplicationRefusal {}
