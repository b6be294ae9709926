import Witan
import WitanEventFiles
import WitanEvents
import WitanProgram
import WitanText

/// A call of `witan events`. Each subcommand is an extension.
package struct EventsQuery {
  package let file: String
  package let options: EventsOptions
  package let output: Output
  package let study: any Study

  package init(file: String, options: EventsOptions, output: Output, study: any Study) {
    self.file = file
    self.options = options
    self.output = output
    self.study = study
  }

  /// Prints the state of one node of the study.
  package func printView() throws {
    guard try !Self.isOfReplicas(file) else {
      throw WitanError(
        "events don't contain the state of replicas",
        remedy: "run the scenario again, with witan replay SCENARIO --at 1s", in: file)
    }
    try study.printView(self)
  }

  /// Passes matching events to `body`. Warns if some are missing.
  package func readEvents(_ filters: [EventFilter], _ body: (Event) -> Void) throws {
    let reader = try EventReader(path: file, matching: filters)
    while case let events = try reader.next(), !events.isEmpty {
      for event in events { body(event) }
    }
    if let shortfall = reader.shortfall { output.warning(shortfall) }
  }

  package static func printVerdict(in file: String, _ output: Output) throws {
    guard try isOfReplicas(file) else { return }
    let reader = try EventReader(path: file, matching: [EventFilter(RecordedJudgement.sources)])
    var verdict = RecordedJudgement()
    while case let events = try reader.next(), !events.isEmpty { verdict.add(contentsOf: events) }
    output.headline(verdict.headline)
    if output.printsJSON, let text = verdict.headline { output.warning(text.onOneLine) }
  }

  /// Whether the file is of a PBFT cluster, and not of a network of validators.
  package static func isOfReplicas(_ file: String) throws -> Bool {
    try EventReader(path: file).next().contains { $0.kind.isOfReplicas }
  }
}

extension NodeID {
  package var json: JSON { self == .noNode ? nil : .count(rawValue) }
}
