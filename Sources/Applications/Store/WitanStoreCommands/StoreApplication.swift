import Witan
import WitanProgram
import WitanService
import WitanStore

/// The store on the nodes of `witan`.
package enum StoreApplication: NodeApplication {
  package static let name = KeyValueStore.name
  package static let hooks = ServiceHooks<Deployed<KeyValueStore>>(name: name)

  package static func genesis(from draft: GenesisDraft) throws -> Genesis {
    try draft.genesis(of: Self.self) { _ in try Deployed(KeyValueStore()) }
  }

  package static func firstState(for configuration: inout NodeConfiguration) throws -> Deployed<
    KeyValueStore
  > {
    try firstState(of: configuration.genesis)
  }

  package static func firstState(of genesis: Genesis) throws -> Deployed<KeyValueStore> {
    try Deployed(KeyValueStore())
  }
}
