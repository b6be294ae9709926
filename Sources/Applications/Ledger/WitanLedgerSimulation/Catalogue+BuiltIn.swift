import WitanCampaigns
import WitanDraw
import WitanSimulation
import WitanText

extension SimulatedApplication {
  /// Accounts, stakes and claims.
  public static let ledger = Self("ledger", workload: LedgerWorkload())
}

extension Catalogue {
  /// The applications of the `witan` command.
  public static let builtIn = Catalogue(applications: [.store, .ledger, .mixed, .deposits])
}

extension Scenario {
  /// Parses a text that names a built-in application, or none.
  public init(parsing text: String) throws(WitanError) {
    try self.init(parsing: text, in: .builtIn)
  }

  /// Draws a random scenario for a built-in application.
  public init(drawing draw: inout Draw, profile: Profile = .default) {
    self.init(drawing: &draw, profile: profile, in: .builtIn)
  }
}
