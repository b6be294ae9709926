import WitanEvents
import WitanProgram
import WitanReport
import WitanSimulation
import WitanText

/// What a program adds to the commands that simulate and study runs. They know no application
/// themselves.
package struct Laboratory: Sendable {
  /// The application of `witan simulate` unless another is named. Its requests contain claims.
  package struct ClaimApplication: Sendable {
    let simulated: SimulatedApplication
    /// A row for each member with what it has earned and lost; nil for a run of another
    /// application.
    package let rewards: @Sendable (Run) -> [[Fact]]?

    package init(
      _ simulated: SimulatedApplication, rewards: @escaping @Sendable (Run) -> [[Fact]]?
    ) {
      self.simulated = simulated
      self.rewards = rewards
    }
  }

  /// The applications that scenarios can name.
  let catalogue: Catalogue
  package let application: ClaimApplication
  package let study: any Study

  package init(catalogue: Catalogue, application: ClaimApplication, study: any Study) {
    self.catalogue = catalogue
    self.application = application
    self.study = study
  }

  var simulators: [any Simulator] { [ClusterSimulator(laboratory: self)] + study.simulators }

  /// An empty report for a recording that begins with these events.
  package func report(for events: [Event]) -> any EventReport {
    events.contains(where: \.kind.isOfReplicas) ? ClusterReport() : study.report
  }
}

/// Simulators of something other than a PBFT cluster, with the views of their recordings.
package protocol Study: Sendable {
  /// The first is the subject of an experiment that names none.
  var simulators: [any Simulator] { get }
  /// The kinds of its events, and those of replicas.
  var events: EventCatalogue { get }
  /// An empty report.
  var report: any EventReport { get }

  /// Prints the state of one node at an instant.
  func printView(_ query: EventsQuery) throws

  /// The name of the value in an event's `detail`, if it has one.
  func meaning(of event: Event) -> String?

  /// The style in which one of its events is printed.
  func style(of event: Event) -> TextStyle?

  /// The slot that an event ends, and the number of the block that it adds; 0 for none.
  func progress(of event: Event) -> (slot: UInt64, block: UInt64)
}
