import Witan
import WitanProgram
import WitanService
import WitanStore

/// The store on the nodes of `witan`.
package enum StoreApplication: NodeApplication {
  package static let hooks = ServiceHooks<KeyValueStore>()
  package static let isPlainText = true

  package static func genesis(from draft: GenesisDraft) throws -> Genesis {
    try draft.genesis(of: Self.self) { _ in KeyValueStore() }
  }

  package static func application(of genesis: Genesis) -> KeyValueStore { KeyValueStore() }
}
