import Witan

/// The settings that all replicas of a network share.
public typealias NetworkParameters = Parameters

extension Genesis {
  /// A network that starts now. Its members have equal voting power, and the IDs 0, 1, 2, ….
  ///
  /// Create it once, and give `encoded` to all nodes and clients. 3f + 1 members tolerate f faulty
  /// ones. It begins with the application's latest revision.
  public init<App: ReplicatedApplication>(
    name: String, members keys: [PublicKey], running application: App,
    administrators: [PublicKey] = [], clients: [PublicKey]? = nil,
    parameters: NetworkParameters = NetworkParameters()
  ) throws {
    let first = try Deployment(application)
    var parameters = parameters
    parameters.revision = UInt32(clamping: App.settings.revision)
    try self.init(
      name: name, members: keys.enumerated().map { Member(id: ReplicaID(UInt32($0)), key: $1) },
      parameters: parameters, applicationName: App.settings.name,
      applicationRoot: first.root,
      timestamp: SystemClock.timeOfDay, administrators: administrators, clients: clients)
  }

  /// Throws an error for an operator unless the network runs the application with this name.
  package func require(application name: String) throws(WitanError) {
    do { try expect(application: name) } catch {
      throw WitanError("\(error)", remedy: "use the network's own program, or another genesis")
    }
  }
}
