import Witan
import WitanText

/// A program's own options for a new network. With them it gets all commands for nodes, networks
/// and clients.
package protocol NetworkOptions: Sendable {
  /// The first one is the default.
  static var applications: [any NodeApplication.Type] { get }
  /// The further options of `network create`, and of `cluster`.
  static var genesisParameters: [Parameter<Self>] { get }
  static var clusterParameters: [Parameter<Self>] { get }
  /// Whether nodes have the option `--adversary`. It signs conflicting votes with a member's real
  /// key, so no application's own program has it.
  static var hasAdversaries: Bool { get }

  init()

  func genesis(from draft: GenesisDraft) throws -> Genesis

  /// Also creates the keys that the application needs in the cluster's folder.
  func genesis(from draft: GenesisDraft, ofClusterIn path: String) throws -> Genesis

  /// Throws if the options don't fit a cluster, which is nil before it is created.
  func check(_ cluster: ClusterFolder?) throws

  /// The processes of a cluster besides its nodes.
  static func furtherPrograms(in cluster: ClusterFolder, httpBase: UInt16?) throws -> [ClusterFolder
    .Program]

  /// A first command to try with a cluster, without the program's name.
  static func suggestion(for cluster: ClusterFolder) -> String
}

extension NetworkOptions {
  package static var clusterParameters: [Parameter<Self>] { [] }
  package static var hasAdversaries: Bool { false }

  package func check(_ cluster: ClusterFolder?) {}

  package static func furtherPrograms(in cluster: ClusterFolder, httpBase: UInt16?)
    -> [ClusterFolder.Program]
  { [] }

  package static func suggestion(for cluster: ClusterFolder) -> String {
    "client --cluster \(cluster.path.quotedPath) status"
  }

  package static func commands(
    addingToClient own: [Command] = [], files: ApplicationFiles? = nil
  ) -> [Command] {
    [
      KeygenCommand.command,
      NetworkCommand.command(of: applications, creatingWith: GenesisCommand<Self>.command),
      NodeCommand.command(of: applications, hasAdversaries: hasAdversaries),
      ClusterCommand<Self>.command,
      ClientCommand.command(of: applications, adding: own, files: files),
      HistoryCommand(applications: applications).command,
    ]
  }
}
