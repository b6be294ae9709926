import WitanEvents
import WitanProgram
import WitanReport
import WitanText

/// A command that simulates, as experiments and the dashboard use it. Its options are their
/// settings.
package protocol Simulator: Sendable {
  associatedtype Options: Sendable
  /// Settings by the title of their preset. The dashboard opens with the first one.
  typealias Presets = KeyValuePairs<String, KeyValuePairs<String, String>>

  /// The words that call it, after `witan`. The last one is its name.
  var command: [String] { get }
  var title: String { get }
  var presets: Presets { get }
  var initial: Options { get }
  var parameters: [Parameter<Options>] { get }
  /// The settings that the dashboard shows first, and those that it leaves out.
  var mainSettings: [String] { get }
  var hiddenSettings: [String] { get }
  /// Whether an experiment may name slashing models.
  var hasSlashingModels: Bool { get }
  /// Makes the dashboard's report from the command's JSON. Nil if the command records events
  /// instead.
  var reportOfResult: (@Sendable (JSON) -> JSON?)? { get }

  /// Checks the options together, and returns the number of slots or blocks of the run.
  func length(of options: Options) throws -> UInt64

  /// Checks one run of an experiment, and returns the function that performs it.
  func task(_ options: Options, seed: UInt64, of experiment: Experiment) throws -> () throws ->
    RunFigures
}

extension Simulator {
  package var mainSettings: [String] { [] }
  package var hiddenSettings: [String] { [] }
  package var hasSlashingModels: Bool { false }
  package var reportOfResult: (@Sendable (JSON) -> JSON?)? { nil }
  package var name: String { command.last ?? "" }
}
