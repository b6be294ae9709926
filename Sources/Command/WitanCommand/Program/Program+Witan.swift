extension Program {
  /// `witan` with all its commands.
  static let witan: Program = Program(
    name: "witan",
    summary: "Byzantine-fault-tolerant agreement on proof blocks",
    version: "0.1.0",
    commands: [
      SimulateCommand.command,
      CampaignCommand.command,
      ReplayCommand.command,
      ExperimentCommand.command,
      ReportCommand.command,
      DashboardCommand.command,
      EventsCommand.command,
      JudgeCommand.command,
      ProveCommand.command,
      KeygenCommand.command,
      NetworkCommand.command,
      NodeCommand.command,
      ClusterCommand.command,
      ClientCommand.command,
      LedgerCommand.command,
      RollupCommand.command,
      SlashCommand.command,
      HelpCommand.command,
      CompletionsCommand.command,
    ])
}
