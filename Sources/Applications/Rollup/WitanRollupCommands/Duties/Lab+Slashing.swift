import WitanEventFiles
import WitanEvents
import WitanLaboratory
import WitanRollupEvents
import WitanRollupSimulation
import WitanService
import WitanText

/// The dashboard's methods for slashing.
extension Lab {
  package static let slashingSettings: JSON = [
    "slashing": .list(NamedModel.all) { SlashingCommand.facts(of: $0).json }
  ]

  package var slashingMethods: [RPCMethod] {
    [
      RPCMethod(
        "lab_getSlashing", "Applies the slashing models to a rollup's events again.",
        [
          Self.id, .init("node", .count, "the trusted validator"),
          .init("numbers", .any, "each model's parameter, by its name"),
        ],
        returns: [.any], cost: .high
      ) { [self] arguments in
        let log = try EventLog(contentsOf: run(arguments).events)
        let node = try InactivityCommand.trustedNode(
          arguments.count("node"), among: log.listeners, of: "the run")
        var section = SlashingSection(trusting: node) {
          arguments["numbers"][$0]?.unsigned.map(Int.init(clamping:))
        }
        section.add(contentsOf: log)
        return .list(section.blocks, \.json)
      },
      RPCMethod(
        "lab_getSlashable", "The result of node_getSlashable at the end of a rollup's run.",
        [Self.id],
        returns: .any, cost: .high
      ) { [self] arguments in try ask(["events", run(arguments).events, "inactivity"]) },
    ]
  }
}
