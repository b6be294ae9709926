import Witan
import WitanNode
import WitanProofs
import WitanText

/// The parts of a new genesis that an operator chooses. An application adds the others.
package struct GenesisDraft: Sendable {
  private let name: String
  private let keys: [PublicKey]
  let administrators: [PublicKey]
  package var clients: [PublicKey]?
  /// The defaults, with `settings` applied.
  package var parameters = Parameters()
  /// The operator's changes to the parameters.
  package let settings: [Parameters.Setting]
  package var timestamp = Timestamp(SystemClock.timeOfDay.rawValue / 1_000_000 * 1_000_000)

  package init(
    name: String, keys: [PublicKey], administrators: [PublicKey], settings: [Parameters.Setting]
  ) {
    self.name = name
    self.keys = keys
    self.administrators = administrators
    self.settings = settings
    parameters.apply(settings)
  }

  /// Completes the genesis. `data` is what the application needs to make its first state again.
  package func genesis<App: NodeApplication>(
    of _: App.Type, data: [UInt8] = [], application: ([Member]) throws -> App.App
  ) throws(WitanError) -> Genesis {
    let members = keys.enumerated().map {
      Member(id: ReplicaID(UInt32($0)), key: $1, power: App.power)
    }
    var parameters = parameters
    parameters.revision = UInt32(clamping: App.App.settings.revision)
    parameters.apply(settings)
    do {
      return try Genesis(
        name: name, members: members, parameters: parameters, applicationName: App.name,
        applicationRoot: Deployment(application(members), revision: Int(parameters.revision)).root,
        applicationData: data,
        timestamp: timestamp,
        administrators: administrators, clients: clients)
    } catch {
      throw WitanError(
        "no network can start with this: \(error)", remedy: "check the keys and --set")
    }
  }
}
