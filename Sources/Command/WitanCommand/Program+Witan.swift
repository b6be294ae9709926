import WitanLaboratory
import WitanLedgerCommands
import WitanLedgerSimulation
import WitanProgram
import WitanRollupCommands
import WitanStoreCommands
import WitanText

extension Program {
  /// `witan` with all its commands.
  package static let witan: Program = Program(
    name: "witan",
    summary: "Byzantine-fault-tolerant agreement on proof blocks",
    version: witanVersion,
    preparations: Preparation.all,
    commands: [
      SimulateCommand.command(in: .witan),
      CampaignCommand.command(in: .witan, adding: [RollupCampaign.command]),
      ReplayCommand.command(in: .witan),
      ExperimentCommand.command(in: .witan),
      ReportCommand.command(in: .witan),
      DashboardCommand.command,
      EventsCommand.command,
      ProveClaimsCommand.command,
      ProveProtocolCommand.command,
      NewCommand.command,
    ]
      + BuiltInNetwork.commands(
        addingToClient: StoreCommands.all, files: LedgerApplication.files) + [
        LedgerCommand.command,
        RollupCommand.command,
        SlashCommand.command,
        HelpCommand.command(
          of: { .witan }, topics: ["scenario": { ScenarioLanguage.print(to: $0, in: .witan) }]),
        CompletionsCommand.command(of: { .witan }),
      ])
}

extension Laboratory {
  package static let witan = Laboratory(
    catalogue: .builtIn, application: .ledger, study: RollupStudy())
}
